package lock

import (
	"fmt"
	"testing"
	"time"
)

// inTime is the release of a run of "a" that began at 01:00 and took half a second. It is sent a minute later.
func inTime(token uint64, e Ending) Command {
	return Command{
		Kind: KindFinishInTime, Key: "a", Token: token, Report: Report{Ending: e}, Cooldown: time.Hour,
		Wall: time.Hour + time.Minute, Notice: &Notice{Ago: time.Minute - time.Second/2},
	}
}

// withLostRun returns a table whose only run has the token 1, and is lost.
func withLostRun(t *testing.T) *Machine {
	m := machineAt(t, ReserveLevel)
	m.Hash()
	statuses(m, hourly("a", 1))
	passTo(m, time.Minute)
	return m
}

func TestALateSuccessReplacesTheLossAndNothingElse(t *testing.T) {
	m := withLostRun(t)
	plain := Command{Kind: KindGrant, Key: "a", Lease: time.Second}
	out := passTo(m, time.Minute, plain, inTime(1, Succeeded), inTime(1, Succeeded), inTime(1, CutShort))
	if r := out.Results; r[1].Status != RecordedLate || r[2].Status != Cooling || r[3].Status != NotCurrent {
		t.Fatalf("got %+v", r)
	}

	m = viaSnapshot(t, m)
	j := m.Job("a")
	wantEndings(t, j, Succeeded)
	run := j.LastSuccess
	if !run.Late || run.End-run.Start != time.Second/2 || len(out.Runs) != 1 || out.Runs[0].Run != run {
		t.Errorf("got %+v, and the events %+v", run, out.Runs)
	}
	if j.Failing() || j.FailedPeriods != 0 || j.LastFailure != (Run{}) {
		t.Errorf("the job still fails: %+v", j)
	}
	wantStatus(t, m, Released, Command{Kind: KindRelease, Key: "a", Token: 2})
	wantStatus(t, m, Skipped, hourly("a", 1))
	wantStatus(t, m, Granted, hourly("a", 2)) // so no cooldown has started
}

func TestASuccessInTimeIsAnOrdinaryReleaseWithinTheLease(t *testing.T) {
	m := machineAt(t, ReserveLevel)
	wantStatus(t, m, Released, hourly("a", 1), inTime(1, Succeeded))
	wantStatus(t, m, Cooling, inTime(1, Succeeded))
	if g, _ := m.Current("a"); !g.Cooling || m.Job("a").LastSuccess.Late {
		t.Errorf("got %+v and %+v", g, m.Job("a"))
	}
}

func TestALateSuccessNeedsTheLatestRunToBeLost(t *testing.T) {
	watched := func(start time.Duration) Command {
		c := reportOf("a", someDay, Failed)
		c.Wall, c.Notice.Ran, c.Notice.Ago = 2*time.Hour, 0, 2*time.Hour-start
		return c
	}
	again := hourly("a", 1)
	again.Kind, again.Options.Again = KindRun, true
	claimed := hourly("a", 1)
	claimed.Claim, claimed.Attempt = Claim{1}, 1
	undelivered := Command{Kind: KindRevoke, Key: "a", Token: 2, Attempt: 1}
	crash := Command{Kind: KindRecover, Recovery: new(CrashRecovery(time.Minute))}
	for name, c := range map[string]struct {
		before []Command
		want   Status
	}{
		"a takeover":             {[]Command{hourly("a", 1)}, NotCurrent},
		"a takeover that failed": {[]Command{hourly("a", 1), finish("a", 2, Failed)}, NotCurrent},
		"the next period":        {[]Command{hourly("a", 2), finish("a", 2, Succeeded)}, NotCurrent},
		"a run with again":       {[]Command{again}, NotCurrent},
		"a later watched run":    {[]Command{watched(time.Hour + time.Minute)}, NotCurrent},
		"a forgotten job":        {[]Command{{Kind: KindRemove, Key: "a"}}, NotCurrent},
		"an earlier watched run": {[]Command{watched(time.Minute)}, RecordedLate},
		"an undelivered grant":   {[]Command{claimed, undelivered}, RecordedLate},
		"a waiter":               {[]Command{awaiting("a", 2)}, RecordedLate},
		"a reset":                {[]Command{{Kind: KindReset, Key: "a"}}, RecordedLate},
		"a grace period":         {[]Command{crash}, RecordedLate},
	} {
		t.Run(name, func(t *testing.T) {
			wantStatus(t, withLostRun(t), c.want, append(c.before, inTime(1, Succeeded))...)
		})
	}
	revoke := Command{Kind: KindRevoke, Key: "a", Token: 1}
	wantStatus(t, machineAt(t, Level), NotCurrent, hourly("a", 1), revoke, inTime(1, Succeeded))
}

func TestALateSuccessFindsAGrantThatTheSweepHasNotReached(t *testing.T) {
	m := machineAt(t, ReserveLevel)
	for i := range MaxEnded {
		statuses(m, Command{Kind: KindGrant, Key: fmt.Sprint(i), Lease: 1})
	}
	statuses(m, hourly("a", 1))
	out := passTo(m, time.Minute, inTime(MaxEnded+1, Succeeded))
	if out.Results[0].Status != RecordedLate || len(out.Ended) != MaxEnded+1 || len(out.Runs) != 2 {
		t.Errorf("got %+v and %+v", out.Results, out.Runs)
	}
}

func TestALateFailureCountsOnceAndKeepsEarlierOnes(t *testing.T) {
	m := machineAt(t, ReserveLevel)
	statuses(m, hourly("a", 0), finish("a", 1, Failed), hourly("a", 1))
	passTo(m, time.Minute, inTime(2, TimedOut))
	j := m.Job("a")
	wantEndings(t, j, Failed, TimedOut)
	if j.FailedPeriods != 2 || j.LastFailure.Ending != TimedOut {
		t.Errorf("got %+v", j)
	}
}

func TestALateRunThatMakesUpLeavesTheSeriesOfFailures(t *testing.T) {
	m, earlier := machineAt(t, ReserveLevel), hourly("a", 1)
	earlier.Kind, earlier.Options.Chosen = KindRun, true
	statuses(m, hourly("a", 5), finish("a", 1, Failed), earlier)
	passTo(m, time.Minute, inTime(2, Succeeded))
	if j := m.Job("a"); j.FailedPeriods != 1 || j.LastSuccess.Token != 2 {
		t.Errorf("got %+v", j)
	}
}
