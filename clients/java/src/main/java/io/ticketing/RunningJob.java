package io.ticketing;

/** Warns if the program exits during a job. The lock is left to expire, because threads run until the JVM halts. */
record RunningJob(Hold hold) implements Exit.Duty {
    @Override
    public void beginExit(boolean isSignalled) {
        boolean isExpected = isSignalled || hold.terms.isElection(); // a leader hands over
        if (!isExpected || hold.owner.isExiting()) {
            Exit.warn("job \"" + hold.terms.keys().get(0) + "\": the program is exiting inside the job. An unfinished "
                    + "run is not a success, so another host may repeat it when its lease has ended: "
                    + "let the job return before you call System.exit");
        }
    }

    @Override
    public boolean delaysExit(boolean isSignalled) {
        return false;
    }
}
