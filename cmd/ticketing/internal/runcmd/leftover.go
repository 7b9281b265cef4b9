package runcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"syscall"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/label"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/runcmd/supervisor"
	"github.com/ticketing-io/ticketing/core/wire"
)

// leavesRemoteWork reports whether an unfinished command was ended in a way that doesn't reach its work. The command
// line counts too, because a signal to all processes can end ssh before run looks for it.
func (r *runner) leavesRemoteWork(end supervisor.End) bool {
	isRemote := end.Remote || end.Disturbed && label.IsRemote(r.argv)
	return end.Started && !end.Succeeded && isRemote
}

// reportOf returns the release for the end of a command. Once the command itself has succeeded, no other host may
// repeat it, even if its children make the run a failure.
func (r *runner) reportOf(end supervisor.End) client.ReleaseOptions {
	report := outcomeOf(end)
	switch {
	case r.leavesRemoteWork(end):
		return withRemoteWork(report)
	case r.failsByChild(end):
		report.Outcome, report.Code = client.Signalled, wire.ExitFailedChild+uint32(end.FailedChild.Exit)
		report.Code += wire.ExitStoppedChildren
	case end.ChildrenStopped:
		report.Code += wire.ExitStoppedChildren
	case !isSuccess(report):
		return report
	}
	report.Cooldown = r.flags.Cooldown
	if report.Outcome == client.Interrupted && report.Cooldown > 0 { // the server starts none after that outcome
		report.Outcome = client.Signalled
	}
	return report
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
	case errors.Is(err, client.ErrNoCooldown):
		a.Means = recordedLate
	case errors.Is(err, errHandedOver):
		a.Means = "No server has confirmed the result yet. If it arrives too late, another host takes over."
		a.Todo = r.handedOverTodo()
	case err != nil:
		a.Means = "No server has confirmed the result, so another host may take over."
		a.Todo = r.withKey("To see whether one has: ticketing jobs KEY")
	}

	f := r.faultOf(end, lost)
	if end.Succeeded {
		f = cmp.Or(f, signalFault(end))
		f.Means, f.Todo = f.Means+" "+a.Means, cmp.Or(f.Todo, a.Todo)
		return f
	}
	r.warnOfRemoteWork(a)
	if f != nil {
		return f
	}
	return &cli.ExitCodeError{Code: end.Exit}
}

// signalFault returns the fault for a signal that has ended the wait for the children of a command.
func signalFault(end supervisor.End) *cli.Fault {
	err := fmt.Errorf("signal %d (%s) ended the wait for the command's child processes",
		end.Signal, syscall.Signal(end.Signal))
	return cli.NewFault(end.Exit, err, incompleteChildren, "")
}

func (r *runner) warnOfRemoteWork(a cli.Advice) {
	err := errors.New("the command was stopped, but its work may still be running on another host or in a container")
	r.warn(err, a)
}
