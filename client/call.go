package client

import (
	"container/list"
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// Timeouts and limits of requests.
const (
	// maxPlainWait is the longest wait of an acquire without a claim.
	maxPlainWait = wire.MaxWait * time.Second
	// immediateTimeout is the I/O deadline of an acquire with wait 0, so that a stalled
	// connection can't block it. Hold allows a slow leader more time.
	immediateTimeout = 5 * time.Second
	// cancelTimeout is how long a cancelled call waits for the server's answer. It allows
	// for a round trip and a short pause on either side.
	cancelTimeout = 250 * time.Millisecond
	// serverTimeoutGrace is how long the client waits for the server's own T before it
	// cancels an acquire. The server sends T within 50 ms after the end of the wait
	// (docs/internals/PROTOCOL.md, section 3).
	serverTimeoutGrace = 100 * time.Millisecond
	// releaseTimeout limits a release in total, including retries.
	releaseTimeout = 5 * time.Second
	// retryFirst is the pause before the first retry of a request whose session ended. It
	// doubles up to retryLongest.
	retryFirst   = 10 * time.Millisecond
	retryLongest = 100 * time.Millisecond
	// maxReleases is the maximum number of pending releases.
	maxReleases = 128
	// maxRenewals is the maximum number of pending renewals. They fill one log entry, and
	// are half of what a server accepts from all its clients. Beyond its limit, the server
	// would stop reading from the connection.
	maxRenewals = wire.MaxRenewalsInFlight / 2
	// maxCompensations is the maximum number of pending compensations, including those
	// that wait for a permit. All pending acquires can need one at the same moment.
	maxCompensations = MaxPendingLimit
)

// callState is the progress of a call.
type callState uint8

const (
	callIdle    callState = iota
	callWaiting           // for a permit of its limiter
	callParked            // has a permit, waits for a serving session
	callQueued            // queued on a session, certainly not sent in this attempt
	callSent              // may have been sent
	callDone              // has its outcome, which unlock delivers
)

// purpose says who needs the outcome of a call.
type purpose uint8

const (
	forCaller       purpose = iota // a goroutine waits for it
	forAbandoned                   // its caller gave up, but the server still owes an answer
	forCompensation                // releases a grant that no ticket holds
	forClose                       // releases a ticket because the broker closes
	forHold                        // renews a lock for Hold
	forLateAnswer                  // an attempt of a renewal whose call has moved on; it has no permit
)

// call is one acquire, release, renewal or request for the holders. Its caller owns it before admit and after it
// received the outcome. In between, the broker's mu guards it. Calls are reused.
type call struct {
	done chan struct{} // capacity 1: signals the outcome

	// The request.
	op      wire.Op // OpAcquire, OpRelease, OpRenew, a query, or OpCancel for a claim
	purpose purpose
	key     string
	wait    uint32 // acquire: requested seconds; the frame contains the remaining time
	lease   uint8  // acquire, renew: in seconds
	owner   uint64 // acquire; the ID of another extended request
	token   uint64 // release, renew; observe: the watched grant, or 0
	term    uint64 // release: that of its ticket, or 0
	minWork time.Duration
	ticket  *Ticket // acquire: receives the grant; renew: is extended, may be nil

	// These need the extension.
	claim    *claim         // acquire of Hold, cancel
	inQueue  bool           // acquire: its Q has arrived
	with     ReleaseOptions // release
	errored  bool           // release: the work of Hold has returned an error
	released *Ticket        // release: nil if the caller only has the token
	isLate   bool           // release: its lock is already lost
	isReport bool           // release: it goes on in the background, to prevent a repeat
	reserve  time.Duration  // renew: replaces lease
	fields   *wire.Fields   // query: those of the request, and then those of the answer
	trace    *traceParent   // acquire, release; nil outside a trace

	// All times are on the broker's monotonic clock.
	began      time.Duration
	deadline   time.Duration
	contextEnd time.Duration // acquire: the deadline of its caller's context, or never

	// Progress.
	state         callState
	list          *callList
	prev          *call
	next          *call
	inLine        *list.Element  // an acquire that waits for a permit: in its keyLine
	sess          *session       // queued or sent: its session; otherwise the last one
	nextSameToken *call          // sent: the next request in flight with the same token
	sentAt        instant        // sent: the moment before the write
	answerDueAt   time.Duration  // sent: when the server's answer is due
	notBefore     time.Duration  // parked: no retry before
	attempts      int            // attempts that ended without an answer
	maybeSent     bool           // in any attempt
	inBacklog     bool           // sent acquire: its session's backlog counts it
	mayBeReleased bool           // release: an earlier attempt may have released the lock, so N is ambiguous
	timeline      *timeline      // for tracing; nil if the call is not traced
	resent        *resentRenewal // renew: nil until it has two attempts at once

	// The client cancels an acquire on the server when its wait is over or its caller gives up.
	cancelAt  time.Duration // sent: when its wait is over
	cancelled *fault        // outcome if the server confirms the cancel; nil if not cancelled
	giveUpAt  time.Duration // when the caller stops waiting for the answer to the cancel

	fault    *fault        // the outcome; nil means success
	blocker  wire.Blocker  // acquire: whom its T names
	reserved time.Duration // renew: what is left of the lock's reservation
}

// nodeAddr returns the address of the last session that handled c, or "".
func (c *call) nodeAddr() string {
	if c.sess == nil {
		return ""
	}
	return c.sess.node.addr
}

func (c *call) isQuery() bool { return isQuery(c.op) }

// hasClaim reports whether c is an acquire of Hold, or the cancel of its claim.
func (c *call) hasClaim() bool { return c.claim != nil }

// isAwaited reports whether anybody waits for the outcome of c. Otherwise, it has no deadline and is never retried.
func (c *call) isAwaited() bool { return c.purpose != forAbandoned && c.purpose != forLateAnswer }

// byOwner reports whether a session keeps c with its acquires, whose answers come in any order.
func (c *call) byOwner() bool { return c.op == wire.OpAcquire || c.isQuery() }

// blocking reports whether c is an acquire that may wait in the server's queue.
func (c *call) blocking() bool { return c.op == wire.OpAcquire && c.wait > 0 }

// endless reports whether c is an attempt of a Hold without a time limit.
func (c *call) endless() bool { return int64(c.wait) == seconds(wire.MaxLongWait) }

// due returns when the sweeper must next handle c, which is unsent.
func (c *call) due(now time.Duration) time.Duration {
	if c.state == callParked && c.notBefore > now {
		return min(c.notBefore, c.deadline)
	}
	return c.deadline
}

// backOff counts a failed attempt and sets the pause before the next one.
func (c *call) backOff(now time.Duration) {
	c.notBefore = now + min(retryFirst<<min(c.attempts, 8), retryLongest)
	c.attempts++
}

// opName returns the name of the operation, for errors.
func (c *call) opName() string {
	switch c.op {
	case wire.OpRelease:
		return "release"
	case wire.OpRenew:
		return "renew"
	case wire.OpCancel:
		return "cancel"
	case wire.OpObserve:
		return "observe"
	case wire.OpWatch:
		return "report"
	case wire.OpDeclare:
		return "declare"
	}
	return "acquire"
}

// params describes the requested durations, for errors.
func (c *call) params() string {
	switch {
	case c.with.Cooldown > 0:
		return "cooldown " + c.with.Cooldown.String()
	case c.reserve != 0:
		return "for " + c.reserve.String()
	case c.op == wire.OpRelease, c.op == wire.OpCancel, c.isQuery():
		return ""
	case c.op == wire.OpRenew, c.endless():
		return fmt.Sprintf("lease %ds", c.lease)
	case c.claim != nil && c.claim.wait > 0:
		return fmt.Sprintf("wait %s, lease %ds", waitText(c.claim.wait), c.lease)
	}
	return fmt.Sprintf("wait %ds, lease %ds", c.wait, c.lease)
}

// waitText formats a wait as "200ms" or "90s".
func waitText(wait time.Duration) string {
	if wait%time.Second == 0 {
		return fmt.Sprintf("%ds", wait/time.Second)
	}
	return wait.Round(time.Millisecond).String()
}

// error returns the outcome as an error for the caller, or nil.
func (c *call) error(now time.Duration) error {
	if c.fault == nil {
		return nil
	}
	return &callError{
		op: c.opName(), key: c.key, params: c.params(), node: c.nodeAddr(),
		took: now - c.began, queued: now - c.sentAt.mono, fault: *c.fault, blocker: c.blocker,
	}
}

// reset prepares c for reuse.
func (c *call) reset() { *c = call{done: c.done} }

// callList is a linked list of calls. A call is in at most one list.
type callList struct {
	head, tail *call
	n          int
}

func (l *callList) push(c *call) {
	c.list, c.prev, c.next = l, l.tail, nil
	if l.tail == nil {
		l.head = c
	} else {
		l.tail.next = c
	}
	l.tail = c
	l.n++
}

func (l *callList) remove(c *call) {
	if c.prev == nil {
		l.head = c.next
	} else {
		c.prev.next = c.next
	}
	if c.next == nil {
		l.tail = c.prev
	} else {
		c.next.prev = c.prev
	}
	c.list, c.prev, c.next = nil, nil, nil
	l.n--
}

// each calls f for each call in l. f may remove calls from l.
func (l *callList) each(f func(*call)) {
	for c := l.head; c != nil; {
		next := c.next
		f(c)
		if next != nil && next.list != l {
			next = l.head // f also removed next; visiting a call twice is harmless
		}
		c = next
	}
}

// limiter limits the pending calls of one operation. A call holds a permit until its
// request is answered, even if its caller has given up. This also limits the load on a
// server that answers slowly. More calls wait in order.
type limiter struct {
	limit     int
	used      int
	abandoned int // permits of calls whose caller gave up
	waiting   callList
	parked    callList   // have a permit, but no session can take them yet
	shares    *keyShares // only for acquires; it lets used rise to below twice the limit
}
