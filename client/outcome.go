package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// Outcome is how the work under a lock ended. The zero value reports nothing.
type Outcome uint8

// Outcomes for ReleaseOptions. Only Succeeded and CutShort count as a success, which makes other hosts skip the same
// scheduled time or period.
const (
	Succeeded Outcome = wire.OutcomeSucceeded
	Failed    Outcome = wire.OutcomeFailed
	Signalled Outcome = wire.OutcomeSignalled // a signal ended the command
	TimedOut  Outcome = wire.OutcomeTimedOut
	CutShort  Outcome = wire.OutcomeCutShort // the command succeeded, but its children had to be stopped
	// Interrupted means that the work was told to stop before it ended, whatever it returned.
	Interrupted Outcome = wire.OutcomeInterrupted
)

// ReportTimeout is how long Hold waits for a server to record the success of a job, unless the lease lasts longer or
// its context ends. After that, the broker keeps trying in the background until the job's period or cooldown is over,
// for at most 7 days, or until it is closed.
const ReportTimeout = 30 * time.Second

// outcomeOf returns the outcome of work that has returned err. stopped is the error of its context at that
// moment. Work that was told to stop often returns nil, although it is incomplete.
func (o *HoldOptions) outcomeOf(err, stopped error) Outcome {
	if o.FinishesOnCancel {
		stopped = nil
	}
	switch {
	case errors.Is(err, context.DeadlineExceeded), errors.Is(stopped, context.DeadlineExceeded):
		return TimedOut
	case stopped != nil:
		return Interrupted
	case err != nil:
		return Failed
	}
	return Succeeded
}

// ending is how the work of Hold has ended.
type ending struct {
	outcome   Outcome
	err       error // what work returned
	cancelled error // the error of its context at that moment
	stop      error // the StopError that kept it from succeeding, or nil
}

// panicked is the ending of work that doesn't return.
var panicked = ending{outcome: Failed, err: errors.New("the work panicked")}

// endingOf returns the ending of work with the context ctx that has just returned err.
func (o *HoldOptions) endingOf(ctx context.Context, err error) ending {
	e := ending{err: err, cancelled: ctx.Err()}
	e.outcome = o.outcomeOf(err, e.cancelled)
	if cause := context.Cause(ctx); e.outcome != Succeeded && errors.Is(cause, ErrStopped) {
		e.outcome, e.stop = Interrupted, cause
	}
	return e
}

// releaseAfter returns the options of the release after work.
func (o *HoldOptions) releaseAfter(e ending) ReleaseOptions {
	reports := o.Report || o.isJob() || o.KeepOutput || e.stop != nil
	switch {
	case !reports:
		return ReleaseOptions{}
	case e.outcome == Succeeded:
		return ReleaseOptions{Outcome: Succeeded, Cooldown: o.Cooldown}
	case o.KeepOutput && e.err != nil:
		return ReleaseOptions{Outcome: e.outcome, Output: e.err.Error()}
	}
	return ReleaseOptions{Outcome: e.outcome}
}

// errorAfter returns the error of Hold after work. lost is why the lock or its release has failed, or nil.
func (o *HoldOptions) errorAfter(e ending, lost error) error {
	reason := cmp.Or(lost, e.stop)
	cutOff := e.cancelled != nil && e.outcome != Succeeded
	saysNothingNew := e.err == nil || errors.Is(e.err, context.Canceled) || e.err == reason
	switch {
	case reason == nil && e.err == nil && cutOff && o.dependsOnSuccess():
		return fmt.Errorf("%w: %w", ErrInterrupted, e.cancelled)
	case reason == nil:
		return e.err
	case saysNothingNew:
		return reason
	}
	return fmt.Errorf("%w; work returned: %w", reason, e.err)
}

// dependsOnSuccess reports whether nil from Hold promises a recorded success or a cooldown.
func (o *HoldOptions) dependsOnSuccess() bool { return o.scheduled() || o.Cooldown > 0 }

// mustRecord reports whether the caller depends on a server storing the outcome of this release.
func (h *holder) mustRecord(with ReleaseOptions) bool {
	return with.Outcome == Succeeded && h.options.scheduled()
}

// Report releases the lock as [Ticket.ReleaseWith] does, for a release that must reach the server, such as the success
// of a job. ReleaseWith gives up after 5 seconds, but Report keeps trying until a server answers or ctx ends, so give
// ctx a deadline.
func (t *Ticket) Report(ctx context.Context, options ReleaseOptions) error {
	return t.releaseUntilAnswered(ctx, ctx, options)
}

// releaseUntilAnswered repeats a release while no server answers. It starts no attempt after the end of
// repeat, and gives up an attempt at the end of ctx.
func (t *Ticket) releaseUntilAnswered(ctx, repeat context.Context, options ReleaseOptions) error {
	r := ticketRelease{ticket: t, options: options}
	err := r.attempt(ctx)
	for unanswered(err) && repeat.Err() == nil {
		next := r.attempt(ctx)
		if errors.Is(next, ErrCancelled) {
			break // err says why no server answered
		}
		err = next
	}
	return r.end(err)
}

// unanswered reports whether a release ended without a server's decision.
func unanswered(err error) bool {
	decided := errors.Is(err, ErrNotCurrent) || errors.Is(err, ErrUnsupported)
	return !decided && (errors.Is(err, ErrTimeout) || errors.Is(err, ErrIndeterminate))
}

// report releases t, also if caller has ended. If the outcome must be recorded, it tries again until
// ReportTimeout and the lease are over, or caller ends. Close could wait instead, but log.Fatal skips it.
func (h *holder) report(caller, ctx context.Context, t *Ticket, with ReleaseOptions) error {
	if !h.mustRecord(with) {
		return t.ReleaseWith(ctx, with)
	}
	limit := max(ReportTimeout-releaseTimeout/2, t.left(h.b.clock.now())) // the last attempt outlasts it
	repeat, cancel := context.WithTimeout(caller, limit)
	defer cancel()
	return t.releaseUntilAnswered(ctx, repeat, with)
}

// unconfirmed returns the error of Hold for a release that no server has confirmed, or nil if that does no
// harm. The reason is only text: to callers, errors such as ErrTimeout mean that no work was done.
func (h *holder) unconfirmed(with ReleaseOptions, why string) error {
	switch {
	case h.mustRecord(with) && with.Cooldown > 0:
		return fmt.Errorf("%w; %w: %s", ErrNotRecorded, ErrNoCooldown, why)
	case h.mustRecord(with):
		return fmt.Errorf("%w: %s", ErrNotRecorded, why)
	case with.Cooldown > 0:
		return fmt.Errorf("%w: %s", ErrNoCooldown, why)
	}
	return nil
}
