package runcmd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/runcmd/supervisor"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// finish releases the lock after the job, and returns run's result. A non-nil err means that the
// command was not started.
func (r *runner) finish(lock *client.Ticket, end supervisor.End, err error) error {
	if err != nil {
		_ = lock.ReleaseWith(context.Background(), client.ReleaseOptions{Outcome: client.Failed, Output: r.keptOutput(nil, err)}) // Close tries again
		return cli.NewFault(exitcode.RunError, err, "The command was not started.", "Try again.")
	}
	if !end.Gone {
		lock.Detach() // keep the lock until its lease expires, because processes are still running
		return unkillableFault(end.Left, cli.Advice{Means: "They may continue while another client holds the lock.", Todo: "Check these processes: they may be blocked on a disk or network, or belong to another user."})
	}
	if isStoppedForLease(end) {
		r.loss = clienthook.GiveUp(lock)
	}
	isRemote := r.leavesRemoteWork(end)
	if !isRemote { // otherwise the work may outlast the command
		end.Late = !clienthook.EndWork(lock, end.GoneAt)
	}
	if end.Complete && !end.Late && r.flags.IsJob() { // run was paused, or its lease was ending, when the job ended
		end.Cause = supervisor.Exited
	}
	r.end = end
	report := r.reportOf(end)
	if isSuccess(report) && r.flags.IsJob() {
		return r.recordSuccess(lock, report, end.Exit)
	}
	if !isSuccess(report) {
		report.Output = r.keptOutput(end.Output, lostOutput(end))
	}
	barsTakeover := report.Code&(wire.ExitRemoteWork|wire.ExitStoppedChildren) != 0
	if r.flags.Periodic() && barsTakeover || report.Cooldown > 0 {
		return r.finishWithoutTakeover(lock, end, report)
	}
	held := lock.Remaining() > 0
	release := lock.ReleaseWith(context.Background(), report) // takes at most 5 s
	lock.Detach()                                             // the broker must not try the release again
	if isRemote {
		r.warnOfRemoteWork(cli.Advice{Means: "Another client can get the lock meanwhile."})
	}
	if f := r.faultOf(end, context.Cause(lock.Context())); f != nil {
		return f
	}
	if end.Interrupt != 0 && r.flags.IsJob() {
		r.reportInterrupt(end)
	}
	return r.ended(held, end.Exit, release)
}

// faultOf returns nil if run exits with End.Exit. cause is why the ticket has ended.
func (r *runner) faultOf(end supervisor.End, cause error) *cli.Fault {
	switch {
	case end.ChildrenOverran:
		return r.overranFault(end)
	case end.Cause != supervisor.Exited:
		return r.endedByRun(end, cause)
	case r.failsByChild(end):
		return failedChildFault(end.FailedChild)
	}
	return nil
}

func isSuccess(report client.ReleaseOptions) bool {
	return report.Outcome == client.Succeeded || report.Outcome == client.CutShort
}

func isStoppedForLease(end supervisor.End) bool {
	return end.Cause == supervisor.NotRenewed || end.Cause == supervisor.Forgotten || end.Cause == supervisor.Suspended
}

// reportInterrupt says that the run of a job doesn't count, which its exit code may not show.
func (r *runner) reportInterrupt(end supervisor.End) {
	a := cli.Advice{Means: "The run is not a success. If another host is waiting, it takes over. Otherwise, start the job again."}
	if end.Interrupt == syscall.SIGTERM && end.GoodExit {
		a.Todo = "If the command always finishes its work after SIGTERM, add --finishes-on-term."
	}
	r.warn(fmt.Errorf("%q was interrupted by signal %d (%s) before the command exited with %d", r.key, end.Interrupt, end.Interrupt, end.Exit), a)
}

// outcomeOf returns the outcome of a command.
func outcomeOf(end supervisor.End) client.ReleaseOptions {
	switch {
	case end.ChildrenOverran, end.Cause == supervisor.TimedOut:
		return client.ReleaseOptions{Outcome: client.TimedOut}
	case end.Interrupt != 0 || end.Cause != supervisor.Exited:
		return client.ReleaseOptions{Outcome: client.Interrupted, Code: uint32(end.Interrupt)}
	case end.Signal != 0:
		return client.ReleaseOptions{Outcome: client.Signalled, Code: uint32(end.Signal)}
	case !end.GoodExit:
		return client.ReleaseOptions{Outcome: client.Failed, Code: uint32(end.Exit)}
	case end.CutShort:
		return client.ReleaseOptions{Outcome: client.CutShort}
	}
	return client.ReleaseOptions{Outcome: client.Succeeded, Code: uint32(end.Exit)}
}

// recordedLate explains client.ErrNoCooldown.
const recordedLate = "The result is recorded, but the lock is free, because it was too late for the cooldown."

// recordSuccess releases the lock with the outcome and the cooldown. exit is the code of the command.
func (r *runner) recordSuccess(lock *client.Ticket, with client.ReleaseOptions, exit int) error {
	err := r.deliver(lock, with)
	lock.Detach()
	switch {
	case err == nil:
		return &cli.ExitCodeError{Code: exit}
	case errors.Is(err, client.ErrNotCurrent) && !errors.Is(err, client.ErrIndeterminate):
		return r.lostWhileRunning(err)
	case errors.Is(err, client.ErrNoCooldown):
		return &cli.ExitCodeError{Code: exit, Warning: cli.NewFault(exit, err, recordedLate, "")}
	case errors.Is(err, errHandedOver):
		return &cli.ExitCodeError{Code: exit, Warning: cli.NewFault(exit, fmt.Errorf("no server has confirmed the success yet, so %w", err),
			"The command succeeded. The job can run again only if the result arrives too late.", r.handedOverTodo())}
	case r.flags.Scheduled():
		return &cli.ExitCodeError{Code: exit, Warning: &cli.Fault{Exit: exit, Err: fmt.Errorf("no server confirmed the success: %w", err),
			Advice: lockcli.OutcomeOf(client.ErrNotRecorded).Acquire}}
	}
	return &cli.ExitCodeError{Code: exit, Warning: cli.NewFault(exit, fmt.Errorf("cooldown: %w", err),
		"The command succeeded, but the lock may become free before the cooldown is over.",
		fmt.Sprintf("A host that starts this job more than %s later may run it again.", r.flags.Lease))}
}

// ended returns the result for a command that ended by itself. held reports whether the lease had not
// expired by then. release is the error of the lock's release.
func (r *runner) ended(held bool, exit int, release error) error {
	e := &cli.ExitCodeError{Code: exit}
	switch {
	case release == nil:
	case errors.Is(release, client.ErrNotCurrent) && errors.Is(release, client.ErrIndeterminate):
		e.Warning = cli.NewFault(exit, release,
			"The command finished while it held the lock, and the lock is no longer held. The first attempt to release it got no response.", "No action is needed.")
	case held && errors.Is(release, client.ErrNotCurrent):
		return r.lostWhileRunning(release)
	default:
		e.Warning = cli.NewFault(exit, release,
			"The command finished while it held the lock, but the lock may still be held.", fmt.Sprintf("No action is needed: the lease expires within %s.", r.flags.Lease))
	}
	return e
}

// whyForgotten returns what the server has said about a lock that it no longer has.
func (r *runner) whyForgotten(cause error) error {
	switch {
	case errors.Is(cause, client.ErrDataLost) && r.domain == client.DomainCluster:
		return client.ErrDataLost
	case errors.Is(cause, clienthook.ErrForced):
		return clienthook.ErrForced
	case errors.Is(cause, client.ErrGracePeriod):
		return client.ErrGracePeriod
	}
	return errors.New("the server no longer has it")
}

// forgottenAdvice returns the advice for a lock that the server no longer has. cause is how the client learned that.
func (r *runner) forgottenAdvice(cause error) string {
	if errors.Is(cause, client.ErrDataLost) && r.domain == client.DomainCluster {
		return lockcli.DataLostTodo
	}
	if errors.Is(cause, client.ErrDataLost) {
		return `The server has restarted, and has lost its data. ` +
			`A server with --in-memory forgets its locks when it restarts.`
	}
	if errors.Is(cause, clienthook.ErrForced) {
		return r.withKey("To see who released it, and why: ticketing history KEY")
	}
	if errors.Is(cause, client.ErrGracePeriod) {
		return `Start the command again. It gets the lock after the grace period, whose end "ticketing status" shows.`
	}
	todo := r.withKey("To see how the lock ended: ticketing history KEY")
	if r.domain != client.DomainCluster {
		return "A server with --in-memory forgets its locks when it restarts. " + todo
	}
	return todo
}

// lostWhileRunning returns the fault for a lock that turned out to be lost only after the command had
// ended.
func (r *runner) lostWhileRunning(err error) *cli.Fault {
	f := cli.NewFault(exitcode.RunLost, fmt.Errorf("lock %q was lost before the command finished: %w", r.key, err),
		"Another client may have held the lock at the same time. Check the work.", r.forgottenAdvice(err))
	if r.flags.Periodic() {
		f.Todo = r.withKey("No success was recorded, so the job may run again. To see why: ticketing jobs KEY")
	}
	return f
}

// endedByRun returns the fault for a command that run stopped or did not start. cause is why its ticket has ended.
func (r *runner) endedByRun(end supervisor.End, cause error) *cli.Fault {
	f := &cli.Fault{Exit: exitcode.RunLost, Advice: cli.Advice{Means: "The command was stopped. Its work may be incomplete."}}
	switch end.Cause {
	case supervisor.TimedOut:
		f.Exit = exitcode.RunTooLong
		f.Err = fmt.Errorf("command timed out after %s", r.flags.Timeout)
		f.Todo = "Find out why it took so long, or use a longer --timeout."
	case supervisor.Stopped:
		f.Exit = exitcode.RunTooLong
		f.Err = fmt.Errorf("%q was stopped by an admin", r.key)
		f.Means = "The command has ended, and the run is not a success. Its work may be incomplete."
	case supervisor.Forgotten:
		f.Err = fmt.Errorf("lock %q was lost: %w", r.key, r.whyForgotten(cause))
		if !errors.Is(cause, client.ErrGracePeriod) { // in which nobody gets the lock
			f.Means = "The command was stopped. Another client may have held the lock at the same time. Check the work."
		}
		f.Todo = r.forgottenAdvice(cause)
	case supervisor.GuardKilled:
		f.Exit = end.Exit
		f.Err = errors.New("the guard process of run was killed")
		f.Todo = "Check whether the host ran out of memory, and run it again."
	default:
		f.Todo, f.Err = r.whyNotRenewed(end)
		f.Err = fmt.Errorf("lock %q was lost: %w", r.key, f.Err)
	}
	switch {
	case !end.Started:
		f.Means = "The command was not started."
	case end.Late && end.Cause != supervisor.Forgotten:
		f.Means = "The command was stopped, but it may still have been running after the lock was lost. Check the work."
	case end.ChildrenStopped && end.Cause != supervisor.Forgotten:
		f.Means = incompleteChildren
	}
	return f
}

// whyNotRenewed returns the advice and the reason for a lease that has run out.
func (r *runner) whyNotRenewed(end supervisor.End) (todo string, reason error) {
	const suspended = "ticketing run or its host was suspended or overloaded"
	lasted := r.loss.Lasted.Round(lossPrecision)
	denial, dialErr := r.denial.Load(), r.dials.err()
	switch {
	case r.loss.Reason == wire.LossStalled:
		return "Run it again.", fmt.Errorf("%s for at least %s", suspended, lasted)
	case denial != nil:
		return "The namespaces or the client token changed while the command ran.", *denial
	case r.loss.Reason == wire.LossRefused, errors.Is(dialErr, client.ErrAuthFailed):
		reason = errors.New("the server no longer accepts the client token")
		return "The token was revoked or replaced. " + lockcli.TokenTodo, errors.Join(reason, dialErr)
	case r.loss.Reason == wire.LossNoAnswer:
		reason = fmt.Errorf("no server renewed it within its lease of %s: none answered for %s", r.flags.Lease, lasted)
	case end.Cause == supervisor.Suspended:
		return "Run it again.", errors.New(suspended)
	default:
		reason = fmt.Errorf("no server renewed it within its lease of %s", r.flags.Lease)
	}
	return "Check the servers and the network. A longer --lease tolerates longer outages.", errors.Join(reason, dialErr)
}

// lossPrecision is how exactly a message gives the length of a pause or an outage.
const lossPrecision = 100 * time.Millisecond

// record keeps the events that can explain a lost lock.
func (r *runner) record(e client.Event) {
	switch {
	case e.Kind != client.EventRenew:
		r.dials.record(e)
	case e.Err == nil:
		r.denial.Store(nil)
	case errors.Is(e.Err, client.ErrDenied):
		r.denial.Store(&e.Err)
	}
}

// dialErrors has the error of the last connection attempt to each node.
type dialErrors struct {
	mu     sync.Mutex
	byNode map[string]error
}

func (d *dialErrors) record(e client.Event) {
	if e.Kind != client.EventDial {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.byNode == nil {
		d.byNode = map[string]error{}
	}
	d.byNode[e.Node] = e.Err
}

// err returns the errors, one per line, or nil.
func (d *dialErrors) err() (all error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, node := range slices.Sorted(maps.Keys(d.byNode)) {
		if err := d.byNode[node]; err != nil {
			all = errors.Join(all, fmt.Errorf("%s: %w", node, err))
		}
	}
	return all
}

func (r *runner) warn(err error, a cli.Advice) {
	(&cli.Fault{Err: err, Advice: a}).Print(r.p.Stderr, "ticketing run")
}

// unkillableFault returns the fault for processes that can't be killed.
func unkillableFault(pids []int, a cli.Advice) *cli.Fault {
	which := fmt.Sprintf("cannot kill processes of the command: %v", pids)
	if more := len(pids) - supervisor.MaxListed; more > 0 {
		which = fmt.Sprintf("cannot kill processes of the command: %v and %d more", pids[:supervisor.MaxListed], more)
	}
	if len(pids) == 0 {
		which = "some processes of the command may still be running"
	}
	return &cli.Fault{Exit: exitcode.RunLost, Err: errors.New(which), Advice: a}
}
