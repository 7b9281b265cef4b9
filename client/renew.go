package client

import (
	"context"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// Renew extends the lease once, so that it lasts at least lease from now on: 1 to 250 s, rounded
// up to whole seconds. It never shortens a lease. [Broker.Hold] renews its locks automatically.
// Renew returns when the server answers, or when ctx or the current lease ends:
//
//	nil                the lease was renewed; Remaining and Context reflect it
//	ErrNotCurrent      the lock is lost: its lease expired, or it was released. The error
//	                   also matches ErrDataLost or ErrGracePeriod if that is the reason
//	ErrIndeterminate   no answer; the lease may last longer than Remaining says
//	any other error    not renewed; the lease is unchanged
func (t *Ticket) Renew(ctx context.Context, lease time.Duration) error {
	if t.Remaining() == 0 {
		f := fault{kind: ErrNotCurrent, detail: "the ticket no longer holds the lock"}
		if stated := t.statedEnd.Load(); stated.isExplained() {
			f = *stated
		}
		return &callError{op: "renew", key: t.key, fault: f}
	}
	_, err := t.b.renew(ctx, renewRequest{key: t.key, token: t.token, lease: lease, ticket: t})
	return err
}

// Renew extends the lease of the lock on key that was granted with token. The lock may have
// been acquired by another process (see [Ticket.Detach]). Renew takes at most 5 s. For the
// lease and the errors, see [Ticket.Renew]. After ErrNotCurrent, a ticket of this broker with
// the same token has ended.
func (b *Broker) Renew(ctx context.Context, key string, token uint64, lease time.Duration) error {
	_, err := b.renew(ctx, renewRequest{key: key, token: token, lease: lease})
	return err
}

// renewRequest has the parameters of one renewal by a caller.
type renewRequest struct {
	key     string
	token   uint64
	lease   time.Duration
	reserve time.Duration // replaces lease if it isn't 0
	ticket  *Ticket       // nil if the caller only has the token
}

// renew returns what is left of the lock's reservation, or 0 for another lock.
func (b *Broker) renew(ctx context.Context, r renewRequest) (reserved time.Duration, err error) {
	began := b.clock.mono()
	c := b.calls.Get().(*call)
	defer b.recycle(c)
	c.op, c.key, c.token, c.ticket, c.began = wire.OpRenew, r.key, r.token, r.ticket, began
	c.reserve = r.reserve
	var bad *fault
	if r.reserve == 0 {
		bad = checkLease(r.lease)
	}
	if bad == nil && r.ticket == nil {
		bad = b.checkKey(r.key)
	}
	switch {
	case bad != nil:
	case r.token == 0:
		bad = &fault{kind: ErrNotCurrent, detail: "token 0 is never valid"}
	case ctx.Err() != nil:
		bad = &fault{kind: ErrCancelled, cause: ctx.Err()}
	default:
		c.lease, c.deadline = uint8(seconds(r.lease)), began+releaseTimeout
		if r.ticket != nil {
			c.deadline = time.Duration(r.ticket.endMono.Load())
		}
		b.mu.Lock()
		if b.closing {
			bad = &fault{kind: ErrClosed}
		} else {
			b.admit(c, began)
		}
		b.unlock()
	}
	if bad == nil {
		b.awaitOutcome(ctx, c)
	} else {
		c.fault = bad
	}
	err = c.error(b.clock.mono())
	if b.cfg.Events != nil {
		b.cfg.Events(Event{Kind: EventRenew, Key: r.key, Node: c.nodeAddr(), Took: b.clock.mono() - began, Err: err})
	}
	return c.reserved, err
}

// applyRenewal handles the server's answer to the renewal of a ticket, which was read at now.
// refusal is nil for K. It returns the outcome of c. Callers hold b.mu, as for markLost.
func (b *Broker) applyRenewal(c *call, refusal *fault, now instant) *fault {
	t := c.ticket
	switch {
	case t.currentState() == ticketLapsing && refusal != nil: // the loss of another key was only noticed first
		t.giveUpFor(loss{})
		return refusal
	case t.currentState() != ticketHeld: // released or detached in the meantime
		return refusal
	case refusal != nil:
		b.markLost(t, refusal)
		return refusal
	case t.list == nil || t.left(now) <= 0:
		// The holder may have seen the end and stopped, so the ticket must not revive.
		b.markLost(t, nil)
		t.owesRelease = t.owesRelease && t.inHold // only Hold is certain to release it after the work
		if !t.owesRelease {
			b.releaseDuringWork(t, now.mono)
		}
		return &fault{kind: ErrNotCurrent, detail: "renewed too late; the lock is being released"}
	}
	t.extendLease(c.sentAt, c.lease)
	b.renewedAt = now.mono
	if k := t.renewal; k != nil {
		k.delay = renewalDelay{}
	}
	if b.untrack(t) {
		b.track(t, now)
	}
	return nil
}

// markLost ends a ticket whose lock is lost. refusal is the server's answer, or nil if that came too late.
func (b *Broker) markLost(t *Ticket, refusal *fault) {
	if t.left(b.clock.recent()) > 0 { // a server has ended it early
		t.giveUpFor(loss{})
		if refusal != nil && !refusal.isExplained() {
			refusal = endedEarly
		}
	} else {
		t.giveUp()
	}
	t.statedEnd.Store(refusal)
	t.owesRelease = refusal != dataLost
	b.stopAwaiting(t)
	b.untrack(t)
	cause := t.lossCause()
	b.stopRenewing(t)
	t.state.Store(uint32(ticketNotCurrent))
	b.endContext(t, cause)
}

func checkLease(lease time.Duration) *fault {
	if lease <= 0 || lease > wire.MaxLease*time.Second {
		return &fault{kind: ErrUnsupportedDuration, detail: "lease must be above 0s and at most 250s, not " + lease.String()}
	}
	return nil
}
