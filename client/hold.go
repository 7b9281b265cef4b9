package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/calendar/period"
)

// DefaultHoldLease is the default lease of Hold without a Schedule or OncePer. After a holder dies, other clients wait
// at most this long for its locks.
const DefaultHoldLease = period.ShortestLease

// HoldOptions configure Hold. With the zero value, Hold waits for the locks until the
// context ends.
type HoldOptions struct {
	// Lease is how long the locks stay held after this process dies or loses its connection, from 1 to 250 seconds. It
	// doesn't limit how long work may take, because Hold renews the lease. The locks survive a server outage of about
	// two thirds of the lease.
	//
	// The default is DefaultHoldLease. So that a job survives a server's reboot, Schedule and OncePer raise it to a
	// quarter of the job's interval, up to 120 seconds.
	Lease time.Duration
	// Maximum is how long work may keep the locks, so that work that hangs can't block them forever. With 0, there is
	// no limit. Work that reaches its maximum has lost its locks: its context ends, and the locks become free when it
	// returns, or when their lease runs out. Long work can call [Ticket.Extend] whenever it makes progress.
	Maximum time.Duration
	// Wait is the maximum time to wait for the locks, and isn't rounded. With 0, Hold waits until ctx ends. If a
	// cluster hasn't answered when Wait is over, Hold tries for up to 3 more seconds to get past a node that doesn't
	// answer, but never beyond the deadline of ctx.
	Wait time.Duration
	// Try makes Hold return ErrHeld at once if a lock is held, and ignores Wait. If no server is available, Hold still
	// retries for up to 30 seconds. So in a request handler, use a short Wait instead of Try, or give ctx a deadline.
	Try bool
	// Waiting, if set, is called with the reason for the delay after Hold has waited for 5 seconds, and then once a
	// minute. It must return quickly, because Hold waits for it. To log who holds the lock, set Config.Logger.
	Waiting func(reason string)
	// OnWait is like Waiting, but gets a [WaitStatus], so that a program can tell a held lock from an outage.
	OnWait func(WaitStatus)
	// WaitForParent lets Hold wait for a lock that a parent process holds (see Config.Holding), instead of returning
	// ErrNested. Set it in a detached process, which the enclosing "ticketing run" doesn't wait for.
	WaitForParent bool
	// RenewAfter is how much of the lease may pass before Hold renews it, from a twentieth to a third of Lease. The
	// default is a third, or 5 seconds without a Lease. If your work needs a long time to stop, renew earlier, so that
	// it still survives outages of the same length.
	RenewAfter time.Duration
	// Watch makes Hold notice within 2 seconds when an admin stops the work or releases the lock by force. Without it,
	// the context of work ends only at the next renewal. After the first 500 milliseconds of work, Watch costs one
	// request per second for each lock.
	Watch bool
	// Cooldown keeps the locks unavailable for this long after work has returned nil, up to 7 days. Together with Try,
	// it keeps a host whose clock is behind from running a job again. After an error or a panic, the locks are free at
	// once.
	Cooldown time.Duration
	// Minimum keeps each lock unavailable to others for at least this long after it was acquired, up to 7 days. It
	// applies even if work fails or this process dies, but not if Hold returns without calling work.
	Minimum time.Duration
	// EveryCall lets [Broker.Job] accept options without Schedule, OncePer, Cooldown and Minimum. Each call on each
	// host then runs work, one at a time. Hold ignores it.
	EveryCall bool

	// Schedule is the job's cron schedule, such as "0 2 * * 1-5" or "@daily". It lets work succeed once for each
	// scheduled time, even if several hosts start the job. It needs exactly one key. Hold starts no timer, so give a
	// [Broker.Job] to a scheduler that uses the same schedule.
	//
	// A call counts for the most recent scheduled time. It counts for the next one instead if it is early by at most 60
	// seconds and at most a tenth of the gap between the two.
	//
	// The span from one scheduled time to the next is called a period. Once a run has succeeded, Hold returns ErrDone
	// for the rest of the period. Until then, Hold waits for the lock, at most to the end of the period, and takes over
	// if another run fails. The work can still run twice if its process dies before reporting the success, or after the
	// server is restored from a backup.
	//
	// Only a server can compute the next scheduled time, so during an outage only Wait and ctx end the wait. If the
	// period is over by the time a server answers, Hold returns ErrPeriodOver and doesn't call work.
	Schedule string
	// LateAfter triggers an alert if no process has started the job this long after a scheduled time. It needs a
	// Schedule, and the default is 5 minutes.
	LateAfter time.Duration
	// OncePer is like Schedule, but lets work succeed once per calendar period: time.Minute, time.Hour, Day, Week, or
	// any whole number of seconds that divides a day evenly. A call counts for the period in which it happens, even if
	// the scheduler started it early or late.
	OncePer time.Duration
	// ScheduledAt is when this run was due, for schedulers that start jobs late. It decides which period the run counts
	// for, and the default is the time of the call. A time shortly before a scheduled time isn't treated as an early
	// start. If the chosen period is already over, Hold behaves as with Try.
	ScheduledAt time.Time
	// StartedAt is when the program started, for programs that take long to reach Hold. It replaces the time of the
	// call, and can count as an early start of the next scheduled time. ScheduledAt overrides it.
	StartedAt time.Time
	// Again runs work even if the job has already succeeded for this period, so that you can repeat a run or make up
	// for a missed one. It doesn't affect other periods, and Hold keeps waiting when the period ends.
	Again bool
	// Location is the time zone of Schedule or OncePer. The default is the host's time zone, but a Schedule uses the
	// environment variable CRON_TZ if that is set. A Schedule needs a zone with a name, such as Europe/Berlin.
	Location *time.Location
	// Overdue triggers an alert if the job hasn't succeeded for this long, up to 400 days.
	Overdue time.Duration
	// NoOverdue clears the Overdue limit that the server remembers from earlier runs.
	NoOverdue bool
	// WarnAfter reports a run as slow if it takes longer than this (up to 365 days), but lets it continue. By default,
	// the server derives the limit from the job's recent successful runs.
	WarnAfter time.Duration
	// AlertAfter triggers an alert only after the job has failed in this many periods in a row, from 1 (the default) to
	// 1,000.
	AlertAfter int
	// SkipPaused makes Hold return ErrPaused at once if an admin has paused the job, instead of waiting for the end of
	// the pause. Schedule and OncePer imply it.
	SkipPaused bool
	// FinishesOnCancel declares that work runs to completion even if its context ends, so that returning nil still
	// counts as a success. Without it, such a run is recorded as interrupted, so another host can repeat it and no
	// cooldown starts.
	FinishesOnCancel bool
	// Warn, if set, is called for each setting that could make the job miss a run. The calls come before work, and also
	// happen if Hold returns without calling work. Config.Logger gets the same warnings, and also a warning for each
	// skipped run that may be a mistake.
	Warn func(Warning)
	// Report tells the server whether work succeeded, failed, was interrupted, or exceeded a deadline.
	// The text of an error is sent only with KeepOutput.
	Report bool
	// KeepOutput reports the outcome as Report does, and also sends the last 4,096 bytes of the error that work
	// returns. The console shows that text, so keep secrets out of the error. This option never makes Hold fail.
	KeepOutput bool
	// Record reports the outcome as Report does, and also lists the keys on the console's Jobs page, if the server
	// supports that. It never makes Hold fail. Cooldown, Schedule, OncePer, Overdue, WarnAfter and AlertAfter imply it.
	Record bool

	// Slots makes the lock a semaphore that this many callers can hold at the same time. If the holders pass different
	// numbers, the smallest one applies. Both 0 and 1 mean an exclusive lock, which fencing, Minimum and Record need.
	Slots int
	// Shared acquires the read side of a read-write lock. Any number of callers can hold it together, but not with an
	// exclusive holder.
	Shared bool
	// Note is a text that other clients can read with [Broker.Observe], such as this holder's address. It can have up
	// to 256 bytes of UTF-8.
	Note string
}

// Hold acquires the locks named keys, calls work, and releases the locks. Most programs should use it:
//
//	err := broker.Hold(ctx, []string{"nightly-report"}, client.HoldOptions{},
//		func(ctx context.Context, locks []*client.Ticket) error {
//			return report(ctx, locks[0].Token())
//		})
//
// Until the wait is over, Hold retries after a busy server, a lost connection, a leader election or an unknown result.
// It keeps its place in the queue meanwhile, and recovers a lock that was granted but whose answer was lost. It
// acquires several keys in byte order, so two callers can't deadlock. work receives the locks in the order of keys.
//
// Hold renews the locks until work returns or reaches HoldOptions.Maximum. The context of work is derived from ctx. It
// also ends at the maximum, and shortly before a lock can be lost, which happens if no server answers for most of a
// lease. work must stop then, and Hold returns ErrLost. context.Cause returns the reason, which is also logged at once,
// to Config.Logger or else to [log/slog.Default]. If work doesn't stop in time, only fencing (package fence) protects
// the data.
//
// The context also ends if an admin asks the holder of one of the locks to stop, which Hold notices by the next
// renewal. The context's cause and the error of Hold are then a [StopError]. The locks stay held until work returns.
//
// Locks aren't reentrant. If ctx is derived from the context of work or of a ticket that still holds the same key, Hold
// returns ErrNested. To wait for that holder from another goroutine, pass an unrelated context, or exactly the result
// of context.WithoutCancel(ctx). A nested Hold of other keys tells the server which locks its caller holds, so that the
// console can show deadlocks.
//
// If Hold has called work, it returns the error of work, ErrLost, ErrStopped, ErrInterrupted, ErrNoCooldown or
// ErrNotRecorded. Otherwise it returns one of these errors:
//
//	ErrHeld                    a lock is held or cooling down, and the wait is over or Try is set
//	ErrDone                    the job has already succeeded in this period
//	ErrPaused                  an admin has paused the job; it also matches ErrHeld
//	ErrStopped                 an admin stopped the run before work could start
//	ErrDropped                 an admin removed the request from the queue
//	ErrPeriodOver              the period ended during the wait
//	ErrTimeout                 the wait is over for any reason, such as a busy server or an outage
//	ErrNested                  ctx belongs to a holder of one of the locks, or a parent process holds one
//	ErrCancelled               ctx ended
//	ErrAuthFailed              every server rejects the client token
//	ErrConfig                  the configuration works with no server, or leads to two clusters
//	ErrUnsupported             the server needs an upgrade, or can't provide one of the options
//	ErrDenied, ErrOverQuota    the key's namespace rejects the acquire
//	ErrSchedule, ErrZone, ErrClock, ErrJobsFull, ErrNoTakeover
//	ErrInvalidKey, ErrInvalidOptions, ErrUnsupportedDuration, ErrClosed
func (b *Broker) Hold(ctx context.Context, keys []string, options HoldOptions, work func(ctx context.Context, locks []*Ticket) error) (err error) {
	h, err := newHolder(b, keys, options)
	if err != nil {
		return err
	}
	mayUnwind := b.sites.take(b.clock.mono())
	if mayUnwind {
		h.site = unwind()
	} else {
		h.site = callSite{work: reflect.ValueOf(work).Pointer()} // a function literal usually begins in the line of the call
	}
	return h.hold(ctx, keys, work)
}

// hold is Hold after the check of its arguments. keys have the caller's order.
func (h *holder) hold(ctx context.Context, keys []string, work func(context.Context, []*Ticket) error) (err error) {
	b := h.b
	h.linkToCommand(ctx)
	h.fitGraceInto(ctx)
	if h.holding, err = b.enclosing(ctx, keys); err != nil {
		return err
	}
	if err := b.beginHold(); err != nil {
		return err
	}
	defer b.endHold()
	locks, err := h.acquireAll(ctx)
	skipped := errors.Is(err, ErrDone)
	if skipped {
		h.explainSkip(err)
	}
	if err != nil {
		h.logPause(err)
		h.warnOfJob(skipped)
		return h.orPeriodOver(err)
	}
	caller := ctx
	for _, t := range locks {
		ctx = t.mark(ctx)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	end := panicked
	defer func() { err = h.finish(caller, ctx, locks, end) }() // runs after a panic too
	defer cancel(nil)
	interrupt := func(cause error) {
		cancel(cause)
		h.logLoss(caller, cause)
	}
	defer cancelWhenLostOrStopped(locks, interrupt)()
	h.maximum.start(ctx, locks, cmp.Or(h.options.Maximum, NoMaximum), interrupt)
	defer h.watchAll(locks)()
	h.warnOfJob(false)
	result := work(ctx, inOrder(locks, keys))
	end = h.options.endingOf(ctx, result)
	if wasCutOff(ctx, result) {
		b.markCutOff(locks)
	}
	h.logIgnoredStop(end)
	return nil // replaced above
}

// finish releases the locks after work with the context ctx has ended, and returns the error for the caller.
func (h *holder) finish(caller, ctx context.Context, locks []*Ticket, end ending) error {
	atMaximum := h.maximum.stop()
	lost := cmp.Or(findLost(ctx, locks), atMaximum)
	switch {
	case lost != nil && end.outcome != TimedOut:
		end.outcome = Failed
	case lost == nil && h.campaign != nil:
		end = h.campaign.reportedEnding(caller, end)
	}
	for _, t := range locks {
		t.errored.Store(end.err != nil && end.outcome != Interrupted)
	}
	atRelease := h.release(caller, context.WithoutCancel(caller), locks, h.options.releaseAfter(end))
	failure := cmp.Or(lost, atRelease)
	h.logLoss(caller, failure)
	if h.campaign != nil {
		h.campaign.lost = failure
	}
	return h.options.errorAfter(end, failure)
}

// logLoss logs the first err that is a loss. A handle and "ticketing run" report their losses themselves.
func (h *holder) logLoss(ctx context.Context, err error) {
	lost, isLost := errors.AsType[*lostError](err)
	if !isLost || h.forHandle || h.forCommand {
		return
	}
	h.lossLogged.Do(func() {
		h.b.loudLogger().ErrorContext(ctx, "lock was lost", "key", lost.key, "error", lost.cause)
	})
}

// cancelWhenLostOrStopped calls cancel when one of the locks is asked to stop. Until stop is called, it also
// does so when one is lost.
func cancelWhenLostOrStopped(locks []*Ticket, cancel context.CancelCauseFunc) (stop func()) {
	for _, t := range locks {
		t.cancelWhenStopped(cancel)
	}
	return cancelWhenLost(locks, cancel)
}

// cancelWhenLost calls cancel in a new goroutine when one of the locks is lost or the broker is closed, until stop is called.
func cancelWhenLost(locks []*Ticket, cancel context.CancelCauseFunc) (stop func()) {
	var stops []func() bool
	for _, t := range locks {
		stops = append(stops, context.AfterFunc(t.Context(), func() {
			cause := context.Cause(t.Context())
			lapsed, hasLapsed := errors.AsType[*lostError](cause)
			switch {
			case hasLapsed:
				cancel(lapsed)
			case errors.Is(cause, ErrClosed):
				cancel(cause)
			case !errors.Is(cause, errTicketEnded): // otherwise, work released or detached it
				cancel(&lostError{key: t.key, cause: cause})
			}
		}))
	}
	return func() {
		for _, stop := range stops {
			stop()
		}
	}
}

// findLost returns an error if ctx ended because a lock was lost, or if a lock is lost now.
func findLost(ctx context.Context, locks []*Ticket) error {
	var lost *lostError
	if errors.As(context.Cause(ctx), &lost) {
		return lost
	}
	for _, t := range locks {
		if s := t.currentState(); s == ticketNotCurrent && !t.mayBeReleased.Load() || s == ticketHeld && t.Remaining() == 0 {
			cause := context.Cause(t.Context())
			if s != ticketHeld || !errors.Is(cause, ErrNotCurrent) {
				cause = t.whyLost()
			}
			return &lostError{key: t.key, cause: cause}
		}
	}
	return nil
}

// lostError is ErrLost for one lock.
type lostError struct {
	key   string
	cause error
}

func (e *lostError) Error() string {
	return fmt.Sprintf("%s: %q: %s", ErrLost, e.key, e.cause)
}

func (e *lostError) Unwrap() []error { return []error{ErrLost, e.cause} }

// inOrder returns the locks in the order of keys.
func inOrder(locks []*Ticket, keys []string) []*Ticket {
	ordered := make([]*Ticket, len(keys))
	for i, key := range keys {
		ordered[i] = locks[slices.IndexFunc(locks, func(t *Ticket) bool { return t.key == key })]
	}
	return ordered
}
