package runcmd

import (
	"context"
	"errors"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/label"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/runcmd/supervisor"
	"github.com/ticketing-io/ticketing/core/wire"
)

// leavesRemoteWork reports whether a command was ended in a way that doesn't reach its work.
func (r *runner) leavesRemoteWork(end supervisor.End) bool {
	hasSucceeded := isSuccess(reportOf(end)) || end.ChildrenOverran
	return end.Started && end.Disturbed && !hasSucceeded && label.IsRemote(r.argv)
}

// withRemoteWork returns a report that says that the work may still be running.
func withRemoteWork(report client.ReleaseOptions) client.ReleaseOptions {
	if report.Outcome == client.Failed { // ssh answers some signals with an exit code
		report.Outcome, report.Code = client.Interrupted, 0
	}
	report.Code += wire.ExitRemoteWork
	return report
}

// finishWithoutTakeover is finish for a failed run that no other host may repeat. It returns run's result.
func (r *runner) finishWithoutTakeover(lock *client.Ticket, end supervisor.End, report client.ReleaseOptions) error {
	lost := context.Cause(lock.Context())
	err := r.deliver(lock, report)
	lock.Detach()

	a := cli.Advice{
		Means: "No other host takes over this run, unless the server is older than version 0.11.0.",
		Todo:  "Check the work. To repeat the run after that, add --again.",
	}
	switch {
	case !r.flags.Periodic() && err == nil:
		a = cli.Advice{Means: "The cooldown has begun."}
	case errors.Is(err, errHandedOver):
		a.Means = "No server has confirmed the result yet. " +
			"If the lease expires before it arrives, another host takes over."
		a.Todo = r.handedOverTodo()
	case err != nil:
		a.Means = "No server has confirmed the result, so another host may take over."
		a.Todo = r.withKey("To see whether one has: ticketing jobs KEY")
	}
	if end.ChildrenOverran {
		f := r.childrenFault(end)
		f.Means += " " + a.Means
		return f
	}

	r.warnOfRemoteWork(a)
	if end.Cause != supervisor.Exited {
		return r.endedByRun(end, lost)
	}
	return &cli.ExitCodeError{Code: end.Exit}
}

func (r *runner) warnOfRemoteWork(a cli.Advice) {
	err := errors.New("the command was stopped, but its work may still be running on another host or in a container")
	r.warn(err, a)
}
