package runcmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// outageLimit is how long a job with a period and without --wait tries while no server takes its acquire.
// Cron sends its mail only at the exit, and the end of the period can be a week away.
const outageLimit = 15 * time.Minute

// hold calls work under the lock, and explains a long wait. It returns nil for a skipped job too.
func (r *runner) hold(ctx context.Context, work func(context.Context, *client.Ticket) error) error {
	waiting, giveUp := context.WithCancel(ctx)
	defer giveUp()
	o := r.holdOptions()
	periodic := r.flags.Periodic() && !o.Try
	verbose := cli.IsTerminalStream(r.p.Stderr) || !o.Try && !r.flags.WaitsSilently()
	began := time.Now()
	outageBegan, warned := began, false // zero while the acquire is in a queue
	var outage *cli.Fault
	o.OnWait = func(status client.WaitStatus) {
		warn := false
		switch {
		case !periodic:
		case status.Queued:
			outageBegan, warned = time.Time{}, false
		case outageBegan.IsZero(): // perhaps only a change of leader
			outageBegan = time.Now()
		case time.Since(outageBegan) >= outageLimit && !r.flags.WaitGiven:
			outage = cli.NewFault(exitcode.RunUnavailable, fmt.Errorf("no server accepted the request for %q for %s: %s", r.key, outageLimit, status.Reason),
				"The command was not started, and it may not be running on any other host either.",
				"Check the servers and --addr. To keep trying until the job's next run is due, use --wait forever.")
			giveUp()
		default:
			warn, warned = !warned, true
		}
		if verbose || warn {
			waited := time.Since(began).Round(time.Second)
			printLine(r.p, fmt.Sprintf("still waiting for %q after %s: %s", r.key, waited, r.waitReason(waiting, status)))
		}
	}
	r.start.Unattended, r.start.Label, r.start.Span = r.isUnattended(), r.label(), r.span.id
	waiting = clienthook.WithStart(waiting, &r.start)
	withLock := func(ctx context.Context, locks []*client.Ticket) error { return work(ctx, locks[0]) }
	err := r.broker.Hold(waiting, []string{r.key}, o, withLock)
	for r.triesAgain(err, began) {
		err = r.broker.Hold(waiting, []string{r.key}, o, withLock)
	}
	if err == nil {
		return nil
	}
	if pause, ok := errors.AsType[client.PausedError](err); ok {
		return r.skipPaused(pause)
	}
	f := lockcli.RunFault(ctx, err)
	f.Todo = r.withKey(f.Todo)
	periodOver := r.waitEndsAtTick() && r.periodIsOver()
	switch {
	case errors.Is(err, client.ErrDone):
		r.adoptTick()
		r.reportSkip(err)
		return nil
	case f.Exit == exitcode.RunHeld && r.flags.SkipsIfHeld():
		return nil // another machine runs the job, or has just finished it
	case f.Exit == exitcode.RunHeld && r.start.Answer.BehindRun && !r.p.OnTerminal():
		return &cli.ExitCodeError{Code: exitcode.RunHeld} // as quiet as flock -n: the server alerts if that run is slow
	case r.nested && f.Exit == exitcode.RunHeld:
		return r.notSharedAtOnce(ctx)
	case outage != nil:
		return outage
	case f.Exit == exitcode.RunUnavailable && periodOver:
		f.Err = fmt.Errorf("it is too late to start the run scheduled for %s: %w", r.tick(), f.Err)
	}
	return f
}

// triesAgain reports whether a job with --try goes on after err, which it does during a grace period. That flag is
// about a lock that is held, and the run would be lost on every host. It goes on until its period ends, and at most
// for outageLimit from began.
func (r *runner) triesAgain(err error, began time.Time) bool {
	_, inGracePeriod := errors.AsType[clienthook.GracePeriodError](err)
	triesJob := r.flags.Wait == 0 && r.flags.HasAlerts()
	return inGracePeriod && triesJob && time.Since(began) < outageLimit && !r.periodIsOver()
}
