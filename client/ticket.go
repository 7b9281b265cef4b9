package client

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// Domain says which kind of server issued a fencing token, and therefore whether its fencing tokens are guaranteed to
// keep increasing after a restart.
type Domain uint8

const (
	// DomainSingleProcess is for tokens of a single server without a data directory. They
	// increase while the server runs. After a restart they usually continue to increase,
	// but not if the clock was set back.
	DomainSingleProcess Domain = iota
	// DomainCluster is for tokens of a cluster, or of a single server with a data
	// directory. They always increase, also across restarts and leader changes.
	DomainCluster
)

// String returns "cluster" or "single process".
func (d Domain) String() string {
	if d == DomainCluster {
		return "cluster"
	}
	return "single process"
}

// Ticket is a held lock. It ends when it is released or detached, or when its lease
// expires. It is safe for concurrent use.
type Ticket struct {
	ticketHook

	b         *Broker
	key       string
	token     uint64
	owner     uint64
	term      uint64       // Broker.term at the grant
	trace     *traceParent // of its acquire, or nil
	site      callSite     // of its acquire
	domain    Domain
	shared    bool          // others may hold the key too
	stoppable bool          // the server accepts stop requests for it
	forHandle bool          // Lock has acquired it
	tick      time.Time     // of its job's schedule
	periodEnd time.Time     // of its job's schedule or period
	maximum   *maximum      // of its Hold or handle, or nil
	state     atomic.Uint32 // holds a ticketState

	// The end of the lease on both clocks of the broker, in nanoseconds. It only increases,
	// and is written only while the broker's mu is held.
	endMono, endBoot atomic.Int64

	statedEnd     atomic.Pointer[fault]          // how a server has said that the grant is not current, or nil
	mayBeReleased atomic.Bool                    // a release may have been sent, but was not answered
	errored       atomic.Bool                    // the work of Hold has returned an error
	with          atomic.Pointer[ReleaseOptions] // of the last release, for the client's own retries

	// Guarded by the broker's mu.
	list       *ticketList // the list in Broker.held; nil if the ticket is not tracked
	prev, next *Ticket
	renewal    *autoRenewal    // renews the lock for Hold, or nil
	ctx        context.Context // created by the first call of Context
	cancel     context.CancelCauseFunc
	timer      *time.Timer // cancels ctx
	stop       error       // a StopError once an operator has asked its work to stop
	onStop     context.CancelCauseFunc

	inHold      bool          // Hold or Lock has acquired it
	owesRelease bool          // it is lost, and the server has yet to learn when its work ends
	gaveUp      bool          // it counted as lost before its work ended
	loss        loss          // with gaveUp: why
	cutOff      bool          // its work has returned, but may have left a call running
	workEnded   time.Duration // on the monotonic clock; 0 while the work may be running
	isJob       bool          // its work is a function that Hold runs as a job
	endedInTime bool          // the work of a job, or the command of "ticketing run", has ended within the lease
}

// ticketState is the state of a ticket, apart from the expiry of its lease.
type ticketState uint32

const (
	ticketHeld       ticketState = iota
	ticketEnded                  // released, but without a certain result yet
	ticketReleased               // the server answered R
	ticketNotCurrent             // the lock is lost
	ticketDetached
	ticketLapsing // its handle is lost, or its maximum is over, but the server may still have the lock
)

// Key returns the key of the lock.
func (t *Ticket) Key() string { return t.key }

// Token returns the fencing token, a number that is greater than that of every earlier holder. Send it with your
// writes, so that your storage can reject writes from a client that has lost the lock. [Ticket.Domain] says whether the
// numbers also keep increasing after a server restart.
func (t *Ticket) Token() uint64 { return t.token }

// Owner returns the number of the acquire request, as traces and the console show it.
func (t *Ticket) Owner() uint64 { return t.owner }

// Domain returns which kind of server issued the fencing token.
func (t *Ticket) Domain() Domain { return t.domain }

// Exclusive reports whether no other client can hold the lock at the same time. Only then can the fencing token protect
// your writes.
func (t *Ticket) Exclusive() bool { return !t.shared }

// Tick returns the scheduled time that this run belongs to, such as today at 02:00, in the job's time zone. Every
// process that runs the job for that time gets the same value, so you can store it in a unique column to write only
// once. Without HoldOptions.Schedule, it is the zero time.
func (t *Ticket) Tick() time.Time { return t.tick }

// PeriodEnd returns when the job's next run is due, in the job's time zone. Without HoldOptions.Schedule or OncePer, it
// is the zero time.
func (t *Ticket) PeriodEnd() time.Time { return t.periodEnd }

// Lost reports whether the client knows that the lock is lost, expired or released. An admin's request to stop doesn't
// end the lock, and neither does Detach. A false result doesn't guarantee that a following write is safe, because the
// process can freeze right after the call.
func (t *Ticket) Lost() bool { return t.Remaining() == 0 && t.currentState() != ticketDetached }

// Remaining returns how much of the lease is left. It is never more than the server's own
// count, and 0 after the ticket ended.
func (t *Ticket) Remaining() time.Duration {
	if t.currentState() != ticketHeld {
		return 0
	}
	now := t.b.clock.now()
	if left := t.left(now); left > 0 {
		return left
	}
	// The caller may stop its work now, so a late renewal must not revive the ticket.
	t.b.mu.Lock()
	defer t.b.unlock()
	if left := t.left(now); left > 0 {
		return left // renewed in the meantime
	}
	t.b.expire(t, now)
	return 0
}

func (t *Ticket) currentState() ticketState { return ticketState(t.state.Load()) }

// awaitsRelease reports whether the server may have the lock, and nobody has begun to release it.
func (t *Ticket) awaitsRelease() bool {
	state := t.currentState()
	return state == ticketHeld || state == ticketLapsing
}

// extendLease moves the end of the lease to lease seconds after start, but never backwards. The
// server must have started to count no earlier than start (DESIGN.md).
func (t *Ticket) extendLease(start instant, lease uint8) {
	length := time.Duration(lease) * time.Second
	t.endMono.Store(max(t.endMono.Load(), int64(start.mono+length)))
	t.endBoot.Store(max(t.endBoot.Load(), int64(start.boot+length)))
}

// left returns the rest of the lease at now. If the two clocks disagree, the shorter time counts.
func (t *Ticket) left(now instant) time.Duration {
	return min(time.Duration(t.endMono.Load())-now.mono, time.Duration(t.endBoot.Load())-now.boot)
}

// insufficient returns an error if the lease has expired at now, or if less than minWork is
// left of it (DESIGN.md).
func (t *Ticket) insufficient(minWork time.Duration, now instant) *fault {
	left := t.left(now)
	if left > 0 && left >= minWork {
		return nil
	}
	why := fmt.Sprintf("%s of the lease left, %s required; the lock is being released", max(left, 0), minWork)
	return &fault{kind: ErrInsufficientLease, detail: why}
}

// Expired returns a channel that is closed when the ticket ends: when its lease expires,
// when Release, Detach or Close is called, or when the broker is closed. If the lease
// expires while the machine sleeps, the channel is closed within a second after it wakes.
func (t *Ticket) Expired() <-chan struct{} { return t.Context().Done() }

// Context returns a context that ends with the ticket, with the cause ErrNotCurrent. It has
// no deadline, because renewals extend the lease. Use Remaining instead.
func (t *Ticket) Context() context.Context {
	b := t.b
	now := b.clock.now()
	b.mu.Lock()
	defer b.unlock()
	if t.ctx != nil {
		return t.ctx
	}
	t.ctx, t.cancel = context.WithCancelCause(t.mark(context.Background()))
	if b.closing || t.currentState() != ticketHeld {
		t.cancel(b.endCause(t))
		return t.ctx
	}
	b.withContext[t] = struct{}{}
	t.timer = time.AfterFunc(t.untilEnd(now), t.checkEnd)
	return t.ctx
}

// untilEnd returns the duration for a timer that cancels the ticket's context. It is computed
// from the end of the lease, so the timer is not late if time has passed since now.
func (t *Ticket) untilEnd(now instant) time.Duration {
	return time.Until(t.b.clock.time(now.mono + t.left(now) - t.margin()))
}

// margin returns how long before the end of the lease the ticket's context ends. Callers hold
// b.mu.
func (t *Ticket) margin() time.Duration {
	if t.renewal == nil {
		return 0
	}
	return t.renewal.margin
}

// checkEnd cancels the ticket's context, or restarts the timer if the lease was renewed.
func (t *Ticket) checkEnd() {
	b := t.b
	now := b.clock.now()
	b.mu.Lock()
	defer b.unlock()
	if _, watched := b.withContext[t]; !watched {
		return
	}
	if t.left(now) > t.margin() {
		t.timer.Reset(t.untilEnd(now))
		return
	}
	b.expire(t, now)
}

// expire cancels the context of t. If the lease is over, it also untracks t, so that a late
// renewal can't revive it. Callers hold b.mu, as for endContext and endCause.
func (b *Broker) expire(t *Ticket, now instant) {
	t.giveUp()
	cause := t.lossCause()
	if t.left(now) <= 0 {
		b.untrack(t)
		b.stopRenewing(t)
	}
	if t.ctx != nil {
		b.endContext(t, cause)
	}
}

// endContext cancels the context of t, if it has one that has not ended.
func (b *Broker) endContext(t *Ticket, cause error) {
	if _, watched := b.withContext[t]; watched {
		delete(b.withContext, t)
		t.timer.Stop()
		b.cancelFuncs = append(b.cancelFuncs, func() { t.cancel(cause) })
	}
}

// endCause returns why the context of t ends, if not because its lease expires.
func (b *Broker) endCause(t *Ticket) error {
	if b.closing && t.renewal != nil {
		return errClosing
	}
	if t.statedEnd.Load().isExplained() {
		return t.lossCause()
	}
	return ticketEndedError(t.key)
}

// errTicketEnded marks the end of a ticket that its holder released or detached.
var errTicketEnded = errors.New("the ticket was released or detached")

// ticketEndedError is errTicketEnded for a key. Every Hold ends with one, so its text is built on demand.
type ticketEndedError string

func (key ticketEndedError) Error() string {
	return fmt.Sprintf("%s: %q: %s", ErrNotCurrent, string(key), errTicketEnded)
}

func (ticketEndedError) Unwrap() []error { return []error{ErrNotCurrent, errTicketEnded} }

// Release releases the lock. The ticket ends with this call, whatever it returns:
//
//	nil               the lock was released, now or by an earlier call
//	ErrNotCurrent     the lease had expired. The error also matches ErrIndeterminate if an
//	                  earlier attempt to release this ticket may have succeeded, and
//	                  ErrDataLost if the server has lost its data
//	ErrClosed         the ticket was detached, or the broker is closed
//	any other error   the lock may still be held; call Release again
//
// See also [Broker.Release].
func (t *Ticket) Release(ctx context.Context) error { return t.ReleaseWith(ctx, ReleaseOptions{}) }

func (t *Ticket) releaseOptions() ReleaseOptions {
	if o := t.with.Load(); o != nil {
		return *o
	}
	return ReleaseOptions{}
}

func (t *Ticket) setReleaseOptions(o ReleaseOptions) {
	if o != t.releaseOptions() { // a plain release allocates nothing
		t.with.Store(new(o))
	}
}

// ReleaseWith is [Ticket.Release] with options. Invalid options leave the ticket unchanged. After
// another failure, [Ticket.Close] and [Broker.Close] try again with the same options.
//
// If a job's success arrives after the lease, the server can still record it. The result is then nil, or ErrNoCooldown
// if the options have a cooldown.
func (t *Ticket) ReleaseWith(ctx context.Context, options ReleaseOptions) error {
	r := ticketRelease{ticket: t, options: options}
	return r.end(r.attempt(ctx))
}

// ticketRelease is one call that releases a ticket. All its attempts share a span.
type ticketRelease struct {
	ticket  *Ticket
	options ReleaseOptions
	span    *span // nil before the first request, and if it is not recorded
}

// end ends the span with the result of the call, and returns that.
func (r *ticketRelease) end(err error) error {
	t := r.ticket
	t.b.endRelease(r.span, t.key, t.token, t, err)
	return err
}

func (r *ticketRelease) attempt(ctx context.Context) error {
	t, options := r.ticket, r.options
	if err := options.check(t.key, t.shared); err != nil {
		return err
	}
	switch t.currentState() {
	case ticketReleased:
		return nil
	case ticketNotCurrent:
		t.b.mu.Lock()
		mayCount := t.mayCountLate(options)
		t.owesRelease = t.owesRelease && !mayCount
		t.b.releaseLost(t, options)
		t.b.unlock()
		if mayCount {
			break
		}
		f := t.notCurrent()
		return &callError{op: "release", key: t.key, fault: *f}
	case ticketDetached:
		return &callError{op: "release", key: t.key, fault: fault{kind: ErrClosed, detail: "the ticket was detached; call Broker.Release with its key and token"}}
	}
	t.setReleaseOptions(options)
	ctx, began := continueTrace(ctx, t.trace), t.b.clock.mono()
	if r.span == nil {
		r.span = t.b.tracing.start(ctx, spanRelease, began)
	}
	err := t.b.release(ctx, began, r.span, t.key, t.token, t, options)
	if errors.Is(err, ErrIndeterminate) {
		t.mayBeReleased.Store(true)
	}
	switch {
	case err == nil, errors.Is(err, ErrNoCooldown):
		t.state.Store(uint32(ticketReleased))
	case errors.Is(err, ErrNotCurrent):
		t.noteStatedEnd(err)
		t.state.Store(uint32(ticketNotCurrent))
	default:
		t.b.mu.Lock()
		if !t.b.closing && t.list == nil && t.currentState() == ticketEnded {
			t.b.track(t, t.b.clock.recent()) // so that Close tries again
		}
		t.b.unlock()
	}
	return err
}

// Detach ends the ticket without releasing the lock. Any process can release it later by
// its key and token, with [Broker.Release].
func (t *Ticket) Detach() (key string, token uint64) {
	b := t.b
	b.mu.Lock()
	defer b.unlock()
	b.endTicket(t)
	t.state.Store(uint32(ticketDetached))
	return t.key, t.token
}

// Close releases the lock if the ticket still holds it, for use with defer. It takes at most
// 5 s. It also returns nil if the ticket had already ended or its lease expired; call
// Release if you need to know.
func (t *Ticket) Close() error {
	if t.currentState() == ticketDetached {
		return nil
	}
	err := t.ReleaseWith(context.Background(), t.releaseOptions())
	if errors.Is(err, ErrNotCurrent) {
		return nil
	}
	return err
}

// ticketList is a list of tickets, ordered by the end of their leases to within a second.
type ticketList struct{ head, tail *Ticket }

// track adds t to the held tickets, which Close releases. Callers hold b.mu, as for all
// functions below.
func (b *Broker) track(t *Ticket, now instant) {
	l := &b.held[min(max(seconds(t.left(now)), 0), wire.MaxLease)]
	t.list, t.prev, t.next = l, l.tail, nil
	if l.tail == nil {
		l.head = t
	} else {
		l.tail.next = t
	}
	l.tail = t
	b.heldCount++
	b.sweepBy(now.mono + leaseCheckInterval)
}

// heldTicket searches all held tickets for a grant. It returns nil if none has it.
func (b *Broker) heldTicket(key string, token uint64) *Ticket {
	for i := range b.held {
		for t := b.held[i].head; t != nil; t = t.next {
			if t.token == token && t.key == key {
				return t
			}
		}
	}
	return nil
}

// untrack removes t from the held tickets. It returns false if t was not among them.
func (b *Broker) untrack(t *Ticket) bool {
	l := t.list
	if l == nil {
		return false
	}
	if t.prev == nil {
		l.head = t.next
	} else {
		t.prev.next = t.next
	}
	if t.next == nil {
		l.tail = t.prev
	} else {
		t.next.prev = t.prev
	}
	t.list, t.prev, t.next = nil, nil, nil
	b.heldCount--
	return true
}

// endTicket ends t for its holder and untracks it. t may be nil.
func (b *Broker) endTicket(t *Ticket) {
	if t == nil {
		return
	}
	b.untrack(t)
	b.stopRenewing(t)
	t.state.CompareAndSwap(uint32(ticketHeld), uint32(ticketEnded))
	if t.ctx != nil { // otherwise, don't allocate the error
		b.endContext(t, ticketEndedError(t.key))
	}
}
