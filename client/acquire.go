package client

import (
	"context"
	"math"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// Acquire makes a single attempt to acquire the lock named key. It doesn't renew the lease, so the lock expires even
// if your work is still running. Most programs should use [Broker.Hold] instead, or [Broker.Lock] if they acquire and
// release in separate calls. Both renew the lease, and retry after failures.
//
// Acquire waits in the server's queue for up to wait. With a wait of 0, it fails at once if the lock is held. The lock
// is granted for the duration of lease. Both are rounded up to whole seconds: wait can be 0 to 255 seconds, and lease 1
// to 250 seconds.
//
// minWork is the minimum time that the caller needs to hold the lock, including pauses and the commit. It may be 0. If
// less than minWork of the lease is left when Acquire is about to return, it releases the lock and returns
// ErrInsufficientLease.
//
// When ctx ends, Acquire cancels its request on the server and returns within 250 milliseconds. The package
// documentation says what each error means for the lock.
func (b *Broker) Acquire(ctx context.Context, key string, wait, lease, minWork time.Duration) (*Ticket, error) {
	r := request{key: key, wait: wait, lease: lease, minWork: minWork, invalid: b.checkAcquire(key, wait, lease, minWork)}
	if r.invalid == nil {
		r.wait = time.Duration(seconds(wait)) * time.Second
	}
	began := b.clock.mono()
	mayUnwind := b.sites.take(began)
	if mayUnwind {
		r.site = unwind()
	}
	span := b.tracing.start(ctx, spanAcquire, began)
	ticket, err := b.acquireOnce(ctx, began, span, r)
	b.endAcquire(span, key, r.wait, lease, ticket, err)
	return ticket, err
}

// request has the parameters of one acquire. The wait is exact: without a claim, the server
// receives it in whole seconds, rounded up, and the client cancels the request when the wait is over.
type request struct {
	key                  string
	wait, lease, minWork time.Duration
	limit                time.Duration // on the broker's clock: when it ends at the latest, or 0
	patience             time.Duration // without a wait: replaces immediateTimeout if it is longer
	invalid              *fault        // why the request is invalid, or nil
	claim                *claim        // nil for Acquire
	trace                *traceParent
	site                 callSite
}

// acquireOnce makes one attempt to acquire a lock, with its event. span may be nil.
func (b *Broker) acquireOnce(ctx context.Context, began time.Duration, span *span, r request) (*Ticket, error) {
	r.trace = traceOf(ctx, span)
	ticket, node, err := b.acquire(ctx, began, timelineOf(span), &r)
	if b.cfg.Events != nil {
		b.cfg.Events(Event{Kind: EventAcquire, Key: r.key, Node: node, Took: b.clock.mono() - began, Err: err})
	}
	return ticket, err
}

func (b *Broker) acquire(ctx context.Context, began time.Duration, trail *timeline, r *request) (*Ticket, string, error) {
	bad := r.invalid
	if bad == nil && ctx.Err() != nil {
		bad = &fault{kind: ErrCancelled, cause: ctx.Err()}
	}
	if bad != nil {
		return nil, "", &callError{op: "acquire", key: r.key, fault: *bad}
	}
	c := b.calls.Get().(*call)
	defer b.recycle(c)
	c.op, c.key, c.wait, c.lease, c.minWork = wire.OpAcquire, r.key, uint32(seconds(r.wait)), uint8(seconds(r.lease)), r.minWork
	c.began, c.deadline, c.timeline = began, began+r.wait, trail
	if c.wait == 0 {
		c.deadline = began + max(immediateTimeout, r.patience)
	}
	if r.limit != 0 {
		c.deadline = min(c.deadline, r.limit)
	}
	c.contextEnd = never
	if end, limited := ctx.Deadline(); limited {
		c.contextEnd = after(began, max(time.Until(end), 0))
	}
	ticket := &Ticket{ticketHook: b.hookOfTickets, b: b, key: r.key, trace: r.trace, site: r.site}
	c.ticket, c.claim, c.trace = ticket, r.claim, r.trace
	if r.claim != nil {
		ticket.forHandle = r.claim.forHandle
	}

	b.sendAcquire(ctx, c)
	if c.fault == nil {
		b.recheckGrant(ctx, c)
	}
	if c.fault != nil {
		return nil, c.nodeAddr(), c.error(b.clock.mono())
	}
	return ticket, c.nodeAddr(), nil
}

// sendAcquire returns when c has its outcome. While an overloaded session holds c back, it offers c again after
// growing pauses, and at once to the next session.
func (b *Broker) sendAcquire(ctx context.Context, c *call) {
	shortest := min(max((c.usefulUntil()-c.began)/2, time.Millisecond), holdRetryFirst)
	pause := shortest
	for {
		c.fault, c.notBefore = nil, 0
		if bad := b.submit(c); bad == nil {
			b.awaitOutcome(ctx, c)
		} else {
			c.fault = bad
		}
		if c.fault != heldBack {
			return
		}
		left := c.usefulUntil() - b.clock.mono()
		pause = b.pause(ctx, min(pause, max(left/2, shortest)), c.deadline, c.sess, nil)
		if ctx.Err() != nil {
			c.fault = &fault{kind: ErrCancelled, cause: ctx.Err(), detail: heldBack.detail}
			return
		}
		if b.clock.mono() >= c.deadline {
			return
		}
	}
}

// submit gives c an owner number and admits it. It returns why it can't, or nil.
func (b *Broker) submit(c *call) *fault {
	b.mu.Lock()
	defer b.unlock()
	if b.closing {
		return &fault{kind: ErrClosed}
	}
	if b.holdsBackAtOnce(c) {
		return heldBack
	}
	owner, ok := b.nextOwner()
	if !ok {
		return &fault{kind: ErrClientCapacity, detail: "the broker has no request numbers left; create a new broker"}
	}
	if c.owner = owner; c.ticket != nil {
		c.ticket.owner = owner
	}
	c.timeline.restart(owner)
	b.admit(c, c.began)
	return nil
}

// nextOwner returns a new request number, or the last one and false. Callers hold b.mu.
func (b *Broker) nextOwner() (uint64, bool) {
	if b.owner == math.MaxUint64 {
		return b.owner, false
	}
	b.owner++
	return b.owner, true
}

// awaitOutcome returns when c has its outcome. If ctx ends first, it cancels c.
func (b *Broker) awaitOutcome(ctx context.Context, c *call) {
	if ctx.Done() == nil {
		<-c.done
		return
	}
	select {
	case <-c.done:
		return
	case <-ctx.Done():
	}
	b.mu.Lock()
	b.cancel(c, ctx.Err())
	b.unlock()
	<-c.done
}

// cancel cancels c for its caller. An acquire that may have been sent is also cancelled on
// the server, and the server's answer decides. Callers hold b.mu, as for all functions below.
func (b *Broker) cancel(c *call, cause error) {
	now := b.clock.mono()
	cancelled := &fault{kind: ErrCancelled, cause: cause}
	switch {
	case c.state == callDone:
	case c.isQuery():
		b.abandon(c, cancelled, now)
	case c.op == wire.OpAcquire && c.state == callSent:
		b.cancelOnServer(c, cancelled, now)
	case c.state == callSent || c.maybeSent:
		b.abandon(c, &fault{kind: ErrIndeterminate, cause: cause, detail: "cancelled before the server answered"}, now)
	default:
		b.finish(c, cancelled, now)
	}
}

// cancelOnServer cancels an acquire on the server. The caller gets the outcome f if the server
// confirms that the lock was not granted.
func (b *Broker) cancelOnServer(c *call, f *fault, now time.Duration) {
	if c.cancelled != nil {
		return
	}
	c.cancelled, c.giveUpAt, c.answerDueAt = f, now+cancelTimeout, min(c.answerDueAt, now)
	c.sess.cancels = append(c.sess.cancels, cancel{c.key, c.owner})
	c.sess.wakeWriter()
	b.sweepBy(c.giveUpAt)
}

// recheckGrant checks a grant again right before the caller gets it. Since the client read
// the grant, ctx may have ended, or the process may have been paused.
func (b *Broker) recheckGrant(ctx context.Context, c *call) {
	f := c.ticket.insufficient(c.minWork, b.clock.recent())
	if cause := ctx.Err(); cause != nil {
		f = &fault{kind: ErrIndeterminate, cause: cause, detail: "cancelled when the lock was granted; it is being released"}
	}
	if f == nil {
		return
	}
	b.mu.Lock()
	defer b.unlock()
	c.fault = f
	// If the ticket is untracked, its lease has just expired or Close is releasing the lock.
	if b.untrack(c.ticket) || !b.closing {
		b.discardGrant(c, c.ticket.token, b.clock.mono())
	}
}

// checkAcquire checks the arguments of Acquire.
func (b *Broker) checkAcquire(key string, wait, lease, minWork time.Duration) *fault {
	if f := b.checkKey(key); f != nil {
		return f
	}
	unsupported := func(why string) *fault { return &fault{kind: ErrUnsupportedDuration, detail: why} }
	switch {
	case wait < 0 || wait > maxPlainWait:
		return unsupported("wait must be 0s to 255s, not " + wait.String())
	case checkLease(lease) != nil:
		return checkLease(lease)
	case minWork < 0 || minWork > wire.MaxLease*time.Second:
		return unsupported("minWork must be 0s to 250s, not " + minWork.String())
	case seconds(minWork) > seconds(lease):
		return &fault{kind: ErrInsufficientLease, detail: "minWork " + minWork.String() + " is longer than the lease " + lease.String()}
	}
	return nil
}

// seconds returns d in seconds, rounded up.
func seconds(d time.Duration) int64 {
	whole := d / time.Second
	if d%time.Second > 0 {
		whole++
	}
	return int64(whole)
}
