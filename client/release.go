package client

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// Release releases the lock on key that was granted with token. The lock may have been
// acquired by another process (see [Ticket.Detach]). Release reconnects and retries for up
// to 5 s, or until ctx ends. Test for errors in this order:
//
//	nil                the lock was released
//	ErrNotCurrent      the lock was already released, or its lease expired. The error
//	                   also matches ErrIndeterminate if the answer to an earlier attempt
//	                   of this call was lost: that attempt may have released the lock.
//	                   It matches ErrDataLost if the server has lost its data
//	ErrIndeterminate   the lock may or may not be released
//	any other error    the lock was not released
//
// Release doesn't know about attempts in earlier calls. [Ticket.Release] does.
func (b *Broker) Release(ctx context.Context, key string, token uint64) error {
	return b.ReleaseWith(ctx, key, token, ReleaseOptions{})
}

// ReleaseOptions configure a release.
type ReleaseOptions struct {
	// Cooldown is how long nobody can acquire the key after the release, whatever the lease
	// was: up to 7 days, rounded up to milliseconds.
	Cooldown time.Duration
	// Outcome is how the work ended, for the history and the job's record.
	Outcome Outcome
	// Code is the exit code with Succeeded and Failed, or the signal with Signalled and Interrupted.
	Code uint32
	// Output is the text that the work printed, or its error, which the console shows. Only the last 4,096 bytes are
	// sent.
	Output string
}

func (o ReleaseOptions) check(key string, shared bool) error {
	f := checkCooldown("Cooldown", o.Cooldown)
	takesCode := o.Outcome == Succeeded || o.Outcome == Failed || o.Outcome == Signalled || o.Outcome == Interrupted
	barsTakeover := o.Outcome == TimedOut && (o.Code == wire.ExitRemoteWork || o.Code == wire.ExitStoppedChildren)
	switch {
	case o.Outcome > Interrupted || o.Code != 0 && !takesCode && !barsTakeover:
		f = invalidOptions("unknown Outcome, or a Code without Succeeded, Failed, Signalled or Interrupted")
	case shared && o.Cooldown > 0:
		f = invalidOptions("Cooldown needs an exclusive lock")
	}
	if f != nil {
		return &callError{op: "release", key: key, fault: *f}
	}
	return nil
}

// followsSuccess reports whether the work has succeeded, or at least the command of "ticketing run" has.
func (o ReleaseOptions) followsSuccess() bool {
	return o.Outcome == Succeeded || o.Outcome == CutShort || o.Code&wire.ExitStoppedChildren != 0
}

// setRelease gives the release c its options. t is nil if the caller only has the token.
func (c *call) setRelease(t *Ticket, o ReleaseOptions, trace *traceParent) {
	c.with, c.trace, c.released = o, trace, t
	if t != nil {
		c.term, c.errored = t.term, t.errored.Load()
	}
}

// ReleaseWith is [Broker.Release] with options.
func (b *Broker) ReleaseWith(ctx context.Context, key string, token uint64, options ReleaseOptions) error {
	if err := options.check(key, false); err != nil {
		return err
	}
	began := b.clock.mono()
	span := b.tracing.start(ctx, spanRelease, began)
	err := b.release(ctx, began, span, key, token, nil, options)
	b.endRelease(span, key, token, nil, err)
	return err
}

// release releases a lock, with its event. span and ticket may be nil.
func (b *Broker) release(
	ctx context.Context, began time.Duration, span *span, key string, token uint64, ticket *Ticket, o ReleaseOptions,
) error {
	node, err := b.tryRelease(ctx, began, span, key, token, ticket, o)
	if b.cfg.Events != nil {
		b.cfg.Events(Event{Kind: EventRelease, Key: key, Node: node, Took: b.clock.mono() - began, Err: err})
	}
	return err
}

func (b *Broker) tryRelease(ctx context.Context, began time.Duration, span *span, key string, token uint64, ticket *Ticket, o ReleaseOptions) (string, error) {
	var bad *fault
	if ticket == nil { // Acquire has checked the key of a ticket
		bad = b.checkKey(key)
	}
	if bad == nil && token == 0 {
		// The server would take it for a probe.
		bad = &fault{kind: ErrNotCurrent, detail: "token 0 is never valid"}
	}
	if bad != nil {
		return "", &callError{op: "release", key: key, fault: *bad}
	}
	c := b.calls.Get().(*call)
	defer b.recycle(c)
	c.op, c.key, c.token = wire.OpRelease, key, token
	c.began, c.deadline, c.timeline = began, began+releaseTimeout, timelineOf(span)
	c.setRelease(ticket, o, traceOf(ctx, span))
	c.mayBeReleased = ticket != nil && ticket.mayBeReleased.Load()

	b.mu.Lock()
	c.timeline.restart(0)
	ticket.endWork(began)
	switch {
	case b.closing:
		bad = &fault{kind: ErrClosed}
	case ctx.Err() != nil:
		bad = &fault{kind: ErrCancelled, cause: ctx.Err()}
		b.endTicket(ticket)
	default:
		b.endTicket(ticket)
		b.admit(c, began)
	}
	b.unlock()
	if bad == nil {
		b.awaitOutcome(ctx, c)
	} else {
		c.fault = bad
	}
	if c.fault != nil {
		return c.nodeAddr(), c.error(b.clock.mono())
	}
	return c.nodeAddr(), nil
}

// backgroundReleaseTimeout is how long the client tries to release a lock that Hold no longer
// needs. It is long because leases don't advance during an outage. Without the release, other
// clients would have to wait for the lock afterwards.
const backgroundReleaseTimeout = 5 * time.Minute

// releaseInBackground ends t and releases its lock as soon as a server is available. Callers
// hold b.mu, as for all functions below.
func (b *Broker) releaseInBackground(t *Ticket) {
	b.endTicket(t)
	now := b.clock.mono()
	t.endWork(now)
	with := t.releaseOptions()
	var c *call
	if t.needsReport(with) {
		c = b.newReport(t, with, now)
	} else {
		c = b.newCompensation(t.key, backgroundReleaseTimeout, now)
	}
	if c == nil {
		b.stopAwaiting(t)
		return
	}
	c.token = t.token
	c.setRelease(t, with, t.trace)
	b.admit(c, now)
}

// compensate releases a grant that no ticket holds. If too many such releases are pending, it
// only logs a warning, and the key is free when the lease expires.
func (b *Broker) compensate(key string, token uint64, now time.Duration) {
	if c := b.newCompensation(key, releaseTimeout, now); c != nil {
		c.token = token
		b.admit(c, now)
	}
}

// newCompensation returns a release for the caller to complete and admit, or nil if there is no room.
func (b *Broker) newCompensation(key string, within, now time.Duration) *call {
	return b.newBackgroundRelease(key, within, now, maxCompensations)
}

// newBackgroundRelease is newCompensation with the number of pending ones from which there is no room.
func (b *Broker) newBackgroundRelease(key string, within, now time.Duration, room int) *call {
	if b.compensations >= room || b.closed {
		b.dropped++
		n := note{Event: Event{Kind: EventCompensationDropped, Key: key}}
		if !b.closed {
			n.Err = errTooManyReleases
			b.warnOfUnreleased(&n, now)
		}
		b.note(n)
		return nil
	}
	b.compensations++
	c := b.calls.Get().(*call)
	c.op, c.key, c.purpose = wire.OpRelease, key, forCompensation
	c.began, c.deadline = now, now+within
	return c
}

// unreleasedWarningPause is the least time between two warnings about releases that were given up.
const unreleasedWarningPause = 10 * time.Second

var errTooManyReleases = errors.New("too many releases are pending")

// warnOfUnreleased counts a release that was given up in the background. It makes n a warning with the count so far,
// unless there has just been one.
func (b *Broker) warnOfUnreleased(n *note, now time.Duration) {
	b.givenUp++
	if now < b.nextUnreleasedWarning {
		return
	}
	b.nextUnreleasedWarning = now + unreleasedWarningPause
	n.level, n.text = slog.LevelWarn, "release failed, so the key may stay locked until its lease ends"
	n.givenUp = b.givenUp
}

// unansweredFault returns the outcome of a release or renewal that was not answered in time.
func (b *Broker) unansweredFault(c *call, cause error) *fault {
	if c.state == callSent || c.maybeSent {
		return &fault{kind: ErrIndeterminate, cause: cause, detail: "no answer to the " + c.opName()}
	}
	if b.closed {
		return &fault{kind: ErrClosed}
	}
	return b.unsentFault(c)
}
