package client

import (
	"log/slog"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// limiter returns the limiter for c. Callers hold b.mu, as for all functions below.
func (b *Broker) limiter(c *call) *limiter {
	switch c.op {
	case wire.OpRelease, wire.OpCancel:
		return &b.releases
	case wire.OpRenew:
		return &b.renewals
	case wire.OpObserve, wire.OpWatch, wire.OpDeclare:
		return &b.observers
	}
	return &b.acquires
}

// limiters returns all limiters, in the order in which their calls are sent.
func (b *Broker) limiters() [4]*limiter {
	return [4]*limiter{&b.releases, &b.renewals, &b.acquires, &b.observers}
}

// admit gives c a permit and dispatches it, or lets it wait for a permit.
func (b *Broker) admit(c *call, now time.Duration) {
	b.sweepBy(c.deadline)
	l := b.limiter(c)
	hasRoom := l.used < l.limit || l.shares.hasRoomFor(c.key)
	if !hasRoom {
		c.state = callWaiting
		c.timeline.wait(now)
		l.waiting.push(c)
		l.shares.join(c)
		return
	}
	l.count(c.key, 1)
	b.dispatch(c, now)
}

// count adds change to the permits in use.
func (l *limiter) count(key string, change int) {
	l.used += change
	l.shares.count(key, change)
}

// next returns a waiting call that can have a permit now, or nil.
func (l *limiter) next() *call {
	if l.used < l.limit {
		return l.waiting.head
	}
	return l.shares.next()
}

// dispatch queues c on the serving session, or parks it until there is one.
func (b *Broker) dispatch(c *call, now time.Duration) {
	if s := b.sessionFor(c); s != nil && now >= c.notBefore {
		s.enqueue(c, now)
		return
	}
	c.state = callParked
	c.timeline.park(now)
	b.reconnect()
	b.limiter(c).parked.push(c)
	b.sweepBy(c.due(now))
	if c.byOwner() {
		b.failParked(now)
	}
	isUrgent := c.op == wire.OpRenew || c.op == wire.OpWatch
	if isUrgent && b.serving == nil {
		b.endBackoffs()
	}
}

// unpark dispatches the parked calls whose pause is over.
func (b *Broker) unpark(now time.Duration) {
	if b.serving == nil {
		return
	}
	for _, l := range b.limiters() {
		for c := l.parked.head; c != nil; {
			next := c.next
			if s := b.sessionFor(c); s != nil && now >= c.notBefore {
				l.parked.remove(c)
				s.enqueue(c, now)
			}
			c = next
		}
	}
}

// retry removes c from its session and tries again after a pause.
func (b *Broker) retry(c *call, now time.Duration) {
	b.unlink(c)
	c.backOff(now)
	b.dispatch(c, now)
}

// finish completes c with the outcome f; nil means success. It frees the permit of c.
func (b *Broker) finish(c *call, f *fault, now time.Duration) {
	l, hadPermit := b.limiter(c), c.state != callWaiting && c.purpose != forLateAnswer
	b.unlink(c)
	b.setOutcome(c, f, now)
	if hadPermit {
		b.releasePermit(l, c.key, now)
	}
	if b.closing {
		b.drain()
	}
}

// setOutcome stores the outcome of c. unlock delivers it.
func (b *Broker) setOutcome(c *call, f *fault, now time.Duration) {
	c.state, c.fault = callDone, f
	if c.resent != nil && c.resent.pending == c {
		c.resent.pending = nil
	}
	if b.finished.tail == nil {
		b.finished.head = c
	} else {
		b.finished.tail.next = c
	}
	b.finished.tail = c
	b.afterOutcome(c, now)
}

// releasePermit frees a permit of key, and admits the waiting calls for which that makes room.
func (b *Broker) releasePermit(l *limiter, key string, now time.Duration) {
	l.count(key, -1)
	if l == &b.renewals {
		b.renewDue(now) // Hold's renewals have priority
	}
	for next := l.next(); next != nil; next = l.next() {
		b.unlink(next)
		l.count(next.key, 1)
		next.timeline.admit(now)
		b.dispatch(next, now)
	}
}

// abandon returns f to the caller of c although the server's answer is still due. A new call
// takes over the request and its permit. A late grant goes to discardGrant.
func (b *Broker) abandon(c *call, f *fault, now time.Duration) {
	if c.state != callSent {
		b.finish(c, f, now)
		return
	}
	b.substitute(c, forAbandoned)
	b.limiter(c).abandoned++
	b.setOutcome(c, f, now)
	if b.closing {
		b.drain()
	}
}

// substitute lets a new call wait for the answer in the place of c, which was sent.
func (b *Broker) substitute(c *call, p purpose) {
	substitute := b.calls.Get().(*call)
	done := substitute.done
	*substitute = *c
	substitute.done, substitute.purpose, substitute.timeline = done, p, nil
	if substitute.op == wire.OpAcquire {
		substitute.ticket = nil
	}
	c.sess.replaceSent(c, substitute)
}

// afterOutcome does the follow-up work for calls without a caller.
func (b *Broker) afterOutcome(c *call, now time.Duration) {
	if c.released != nil && (c.isReport || c.fault.isDecided()) {
		b.stopAwaiting(c.released)
	}
	switch c.purpose {
	case forAbandoned:
		b.limiter(c).abandoned--
	case forCompensation:
		b.compensations--
		if c.isReport && b.closing && !c.fault.isDecided() {
			b.unreported++
		}
		n := note{Event: Event{Kind: EventCompensation, Key: c.key, Node: c.nodeAddr(), Took: now - c.began}}
		n.Err = c.error(now)
		if c.fault == lateForCooldown {
			n.level, n.text = slog.LevelWarn, "job may run again"
		}
		if !c.fault.isDecided() && !c.isLate && !b.closing {
			b.warnOfUnreleased(&n, now)
		}
		b.note(n)
	case forClose:
		if !c.fault.isDecided() {
			b.unreleased++
		}
	case forHold:
		b.afterHoldRenewal(c, now)
	}
}

// unlink removes c from the list that contains it.
func (b *Broker) unlink(c *call) {
	switch c.state {
	case callWaiting:
		c.list.remove(c)
		b.limiter(c).shares.leave(c)
	case callParked:
		c.list.remove(c)
	case callQueued:
		c.list.remove(c)
		c.sess.callRemoved()
	case callSent:
		c.list.remove(c)
		c.sess.removeSent(c)
		c.sess.callRemoved()
	}
	c.state = callIdle
}
