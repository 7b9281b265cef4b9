package runcmd

import (
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/runcmd/supervisor"
	"github.com/ticketing-io/ticketing/core/lock"
)

const (
	// childrenTime is how long the children of a finished command may work if it has no schedule.
	childrenTime = time.Hour
	// releaseMargin is the time for the release after the children were killed, and for a host whose clock is ahead.
	releaseMargin = 5 * time.Second
)

// setChildren tells a job how long to wait for the children of its finished command.
func (r *runner) setChildren(j *supervisor.Job) {
	isService := !r.flags.Scheduled() && r.flags.WarnAfter > lock.ServiceAfter // its standby must take over soon
	switch {
	case r.flags.WaitChildren:
		j.Children = supervisor.AwaitAll
	case r.flags.KillAfterGiven, isService:
		j.Children = supervisor.CleanUp
	default:
		j.Children = supervisor.AwaitWork
		j.ChildrenTime = func() time.Duration { return r.timeForChildren(time.Now()) }
	}
}

// timeForChildren returns how long the children of a command that has just succeeded may work. A command that ends
// right before a scheduled time still leaves them --kill-after.
func (r *runner) timeForChildren(now time.Time) time.Duration {
	if r.ticks == nil {
		return childrenTime
	}
	from := now
	if r.period.Tick.After(now) { // the run has started early
		from = r.period.Tick
	}
	// The next run must get the lock before its own wait is over, which with --try is at once.
	early := max(r.flags.KillAfter+releaseMargin-r.flags.Wait, 0)
	left := r.ticks.Next(from).Sub(now) - early
	return max(left, r.flags.KillAfter)
}

// incompleteChildren explains a failed run whose command has succeeded.
const incompleteChildren = "The command had succeeded, but the work of its child processes may be incomplete, " +
	"so the run is not a success."

// failsByChild reports whether only the exit code of a child process keeps the run from being a success.
func (r *runner) failsByChild(end supervisor.End) bool {
	return end.FailedChild != nil && r.flags.HasAlerts() && isSuccess(outcomeOf(end))
}

// failedChildFault returns the fault for End.FailedChild.
func failedChildFault(child *supervisor.ChildFailure) *cli.Fault {
	err := fmt.Errorf("a process that the command left running has failed: %s exited with %d", child.Name, child.Exit)
	return cli.NewFault(child.Exit, err, incompleteChildren,
		`Check its work. If its result doesn't matter, start it as "{ PROGRAM || true; } &".`)
}

// overranFault returns the fault for a command that has succeeded, but whose children didn't end in time.
func (r *runner) overranFault(end supervisor.End) *cli.Fault {
	limit := "within an hour"
	switch {
	case end.Cause == supervisor.TimedOut:
		limit = fmt.Sprintf("within --timeout %s", r.flags.Timeout)
	case r.ticks != nil:
		limit = "in time for the next scheduled run"
	}
	err := fmt.Errorf("stopped processes that the command left running, because they didn't end %s: %s",
		limit, supervisor.List(end.Stopped))
	return cli.NewFault(exitcode.RunTooLong, err, incompleteChildren,
		"If they need more time, use --wait-children. "+
			"Otherwise, end them in the script, or start a daemon with setsid.")
}

// reportChildren names the processes that outlived the command and did not finish, unless run's fault does.
func (r *runner) reportChildren(end supervisor.End) {
	if end.FailedChild != nil && !r.failsByChild(end) {
		r.warn(failedChildFault(end.FailedChild).Err, cli.Advice{})
	}
	if end.Remote && (end.ChildrenStopped || end.Succeeded && end.CutShort) {
		r.warnOfRemoteWork(cli.Advice{})
	}
	if end.CutShort && !end.ChildrenOverran {
		a := cli.Advice{Means: "Their work may be incomplete."}
		if r.flags.Periodic() && isSuccess(r.reportOf(end)) {
			a.Means += " The run counts as a success that was cut short, and is not repeated."
		}
		switch {
		case end.ChildrenStopped:
		case os.Getpid() == 1:
			a.Todo = "Even daemons end with the container. " +
				"Make the script wait for its work, and end agents such as ssh-agent."
		case r.flags.WaitChildren:
		case r.flags.KillAfterGiven && end.GoodExit:
			a.Todo = "To let them finish, remove --kill-after, or add --wait-children. Start a daemon with setsid."
		case !end.Disturbed:
			a.Todo = "To let them finish, add --wait-children. Start a daemon with setsid."
		}
		r.warn(fmt.Errorf("stopped processes that the command left running: %s", supervisor.List(end.Stopped)), a)
	}
	if len(end.Killed) > 0 {
		killed := supervisor.List(end.Killed)
		r.warn(fmt.Errorf("killed processes that did not stop within %s: %s", r.flags.KillAfter, killed),
			cli.Advice{Means: "Their clean-up may be incomplete.", Todo: "Use a longer --kill-after."})
	}
	if len(end.Spared) == 0 || end.Cause != supervisor.Exited {
		return
	}
	todo := `To let them finish, end the script with "wait", or use --wait-children. Redirect the output of a daemon.`
	r.warn(errors.New("processes continue without the lock: "+supervisor.List(end.Spared)),
		cli.Advice{Means: "They started their own session, so they may be daemons.", Todo: todo})
}
