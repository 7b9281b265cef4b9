package client

import (
	"context"
	"errors"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// The client tells the server some things that only help admins: which code acquired a lock, that its work ended with an
// error, that the lock was given up and why, and how long ago the work ended.

// notableIdle is the time after the end of the work from which a release reports that time.
const notableIdle = 100 * time.Millisecond

// wasCutOff reports whether work has returned the error of a call that a context ended, such as an HTTP request, which may go
// on at its server. Work that returns its own context's bare error has stopped by itself.
func wasCutOff(ctx context.Context, err error) bool {
	if err == nil {
		return false
	}
	cause := context.Cause(ctx)
	isBareCause := errors.Is(cause, err) // == would panic for a cause that isn't comparable
	if err == ctx.Err() || isBareCause {
		return false
	}
	return errors.Is(err, cause) || errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)
}

// markCutOff keeps the releases of locks from saying that their work has ended, unless the work has released them itself.
func (b *Broker) markCutOff(locks []*Ticket) {
	b.mu.Lock()
	defer b.unlock()
	for _, t := range locks {
		t.cutOff = t.workEnded == 0
	}
}

// renewsTicket reports whether c renews the lock of a ticket. Callers hold b.mu, as for all functions below.
func (c *call) renewsTicket() bool { return c.op == wire.OpRenew && c.ticket != nil }

// endWork notes that the work under t has ended by now, unless that is already known. t may be nil.
func (t *Ticket) endWork(now time.Duration) {
	if t == nil || t.workEnded != 0 {
		return
	}
	leaseIsOver := time.Duration(t.endMono.Load()) <= now
	if leaseIsOver {
		t.giveUp()
	}
	t.workEnded = now
	t.endedInTime = t.isJob && t.statedEnd.Load() == nil && t.left(t.b.clock.recent()) > 0
}

// tellsOfEnd reports whether c, which is being sent, is a release that says how and when its work ended. A success
// always does, because even its first attempt can arrive after the lease.
func (c *call) tellsOfEnd() bool {
	t := c.released
	if t == nil {
		return false
	}
	isDelayed := t.workEnded != 0 && c.sentAt.mono-t.workEnded >= notableIdle
	isTimelySuccess := t.endedInTime && c.with.followsSuccess()
	return t.gaveUp || isDelayed || isTimelySuccess
}

// idle returns wire.Fields.Idle. Too long a time would hide an overlap, so it is rounded down, and leaves out any sleep.
func (t *Ticket) idle(now time.Duration) time.Duration {
	if t.workEnded == 0 || t.cutOff {
		return 0
	}
	return max(now-t.workEnded, time.Millisecond).Truncate(time.Millisecond)
}

// mayClaimInTime returns wire.Fields.InTime. If a server has ended the lock early without a reason, this host's clock
// may have stopped, as in a paused virtual machine, and then its count of the lease proves nothing.
func (t *Ticket) mayClaimInTime() bool {
	stated := t.statedEnd.Load()
	return t.endedInTime && !t.cutOff && stated != endedEarly && stated != endedByGracePeriod
}

// addDiagnosis adds the reports to an extended request.
func (c *call) addDiagnosis(x *wire.Fields) {
	x.Errored = c.errored
	if c.tellsOfEnd() {
		x.GaveUp, x.Idle = c.released.gaveUp, c.released.idle(c.sentAt.mono)
		x.Loss, x.LossTime = c.released.loss.reason, c.released.loss.lasted
		x.InTime = c.released.mayClaimInTime()
	}
	if !c.renewsTicket() {
		return
	}
	x.Source = c.ticket.site.source()
	if c.ticket.trace != nil {
		c.ticket.trace.addTo(x)
	}
}

// mayCountLate reports whether a server can still record a release of t, whose lock is lost. "ticketing run" may learn
// only after a pause that its command had succeeded in time.
func (t *Ticket) mayCountLate(options ReleaseOptions) bool {
	return t.endedInTime && options.followsSuccess() && !t.statedEnd.Load().isExplained()
}

// releaseLost tells the server, once, that the work under a lost lock has ended. It drops the options, unless
// they bar a takeover: the server still has the lock while an admin's release waits.
func (b *Broker) releaseLost(t *Ticket, options ReleaseOptions) {
	if !t.owesRelease || b.closed {
		return
	}
	t.owesRelease = false
	now := b.clock.mono()
	t.endWork(now)
	c := b.newCompensation(t.key, backgroundReleaseTimeout, now)
	if c == nil {
		return
	}
	c.token, c.isLate = t.token, true
	barsTakeover := options.Outcome != Succeeded && options.Code&(wire.ExitRemoteWork|wire.ExitStoppedChildren) != 0
	if !barsTakeover {
		options = ReleaseOptions{}
	}
	c.setRelease(t, options, t.trace)
	if b.closing {
		b.hurry(c)
	}
	b.admit(c, now)
}

// releaseDuringWork is compensate for a lost lock whose work may still be running.
func (b *Broker) releaseDuringWork(t *Ticket, now time.Duration) {
	if c := b.newCompensation(t.key, releaseTimeout, now); c != nil {
		c.token, c.released = t.token, t
		b.admit(c, now)
	}
}
