package client

import (
	"errors"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/rawsocket"
	"github.com/ticketing-io/ticketing/internal/clientlib/follow"
)

// replyBatch is how many replies are handled while the broker's mu is held once. More would
// delay callers, fewer would lock too often.
const replyBatch = 64

// Timeouts of a session.
const (
	// retireTimeout is how long a session may still answer requests after another node
	// became the leader.
	retireTimeout = time.Second
	// replaceTimeout is the same after a newer session to the same node took over. It is
	// the longest wait of an acquire, plus the time to cancel it.
	replaceTimeout = wire.MaxWait*time.Second + cancelTimeout
	// silenceTimeout is how long a session may owe an answer without sending anything.
	silenceTimeout = 10 * time.Second
	// suspectTime is the delay before a session that seems dead is closed. See
	// closeIfUnresponsive.
	suspectTime = 100 * time.Millisecond
)

// sessionState is the state of a session.
type sessionState uint8

const (
	sessionOpening  sessionState = iota // waits for the ready frame
	sessionStandby                      // its node is not the leader of the target identity, or another session leads to it
	sessionServing                      // receives new requests
	sessionRetiring                     // replaced: only answers requests in flight
	sessionEnded
)

// session is one connection to a node. Its slot's goroutine reads from it, and another one
// writes to it.
type session struct {
	b    *Broker
	slot *slot
	node *node
	raw  net.Conn // closed to end the session
	conn net.Conn // raw, or TLS over it

	// Owned by the reader.
	buf    []byte
	rest   []byte // data that arrived with the challenge
	dec    wire.ReplyDecoder
	batch  []wire.Reply            // decoded replies
	fields [replyBatch]wire.Fields // of the extended ones, because the decoder reuses its own

	noToken   bool   // the client token is empty
	tokenHint string // a likely reason if the server rejects the client token, or ""

	// Owned by the writer.
	traced []*timeline // timelines of the calls in the current write

	wake chan struct{} // capacity 1: the writer has work
	stop chan struct{} // closed when the session ends

	// Guarded by the broker's mu.
	state         sessionState
	awaited       string          // opening: what the server must send next, for errors
	endErr        error           // why the session ended
	readyAt       time.Duration   // when the ready frame arrived, or 0
	maybeDurable  bool            // after an empty ready frame, until the next frame shows whether the server is durable
	durable       bool            // tokens increase across restarts: a cluster, or a single server with a data directory
	retireAt      time.Duration   // retiring: when it is closed
	retireErr     error           // retiring: the reason
	credentials   credentialsHash // used in its handshake
	lastRead      time.Duration   // when data last arrived
	namedLeaderAt time.Duration   // when another node named this one as the leader; 0 if it has answered since
	suspectedAt   time.Duration   // when its server seemed dead, or 0
	silentSince   time.Duration   // as of the last sweep: since when it owes an answer and sends nothing, or never

	leader     string // the address in its last L; empty for a single server
	naming     uint64 // the order of that L, or of a single server's ready frame
	leads      bool   // its node says that it is the leader, or it is a single server
	heldBack   bool   // it leads, but waits until the decision admits it
	extended   bool   // an S has arrived, so its identity is known, which may be none
	levelErr   error  // why its last S rules out requests, or nil
	negotiated bool   // requests need not wait for an S

	identity  follow.Identity // the last one that its node announced
	announced bool            // its last S says that this identity serves
	age       time.Duration   // of the origin, by that S
	ageAt     time.Duration   // when that S arrived
	askedAt   time.Duration   // when the hello was last repeated
	helloDue  bool            // the writer must repeat it
	owesState bool            // no S has arrived since

	writing      bool          // the writer is active
	writingSince time.Duration // when the current write began, or 0
	greeted      bool          // the hello and the client's name were sent
	sentClaims   bool          // an acquire with a claim was sent

	// Not sent yet.
	cancels  []cancel
	releases callList // releases and renewals
	acquires callList // and the requests of observers

	// Sent, but not answered.
	sentOwners   table // acquires by owner
	sentTokens   table // the oldest release or renewal of each token
	sentAcquires callList
	sentReleases callList // releases and renewals

	probe   probe
	backlog backlog

	replacedAt  time.Duration // when a second session was opened because this one was silent
	confirmedAt time.Duration // when a second session last showed that its node still leads
}

// cancel is a request to cancel an acquire that may have been sent.
type cancel struct {
	key   string
	owner uint64
}

func newSession(b *Broker, sl *slot, raw net.Conn) *session {
	s := &session{
		b: b, slot: sl, node: sl.node, raw: raw, conn: rawsocket.Conn(raw), silentSince: never,
		buf:   make([]byte, readBuffer),
		batch: make([]wire.Reply, 0, replyBatch),
		wake:  make(chan struct{}, 1),
		stop:  make(chan struct{}),
	}
	s.dec.Extend()
	return s
}

// register adds s to its slot. It fails if the broker is closed, or wants no sessions.
func (s *session) register() error {
	b := s.b
	b.mu.Lock()
	defer b.unlock()
	if b.closed {
		return errBrokerClosed
	}
	if b.disconnected != nil {
		return errCrowded
	}
	s.slot.sess = s
	return nil
}

// run reads and writes until the session ends. It returns the reason.
func (s *session) run() error {
	var writer sync.WaitGroup
	writer.Go(s.write)
	s.read()
	writer.Wait()
	return s.endErr // set before stop was closed, never changed
}

func (s *session) isReady() bool {
	s.b.mu.Lock()
	defer s.b.unlock()
	return s.readyAt > 0
}

// enqueue passes c to the writer. Callers hold b.mu, as for all functions below.
func (s *session) enqueue(c *call, now time.Duration) {
	c.state, c.sess = callQueued, s
	c.timeline.queue(now)
	if c.byOwner() {
		s.acquires.push(c)
	} else {
		s.releases.push(c)
	}
	s.wakeWriter()
}

func (s *session) wakeWriter() {
	if !s.writing {
		s.writing = true
		s.wake <- struct{}{}
	}
}

// callRemoved must be called after a call was removed from s. If s is retiring and has no
// calls left, the sweeper closes it.
func (s *session) callRemoved() {
	if s.state == sessionRetiring && s.empty() {
		s.b.sweepBy(0)
	}
}

func (s *session) empty() bool {
	return s.releases.n+s.acquires.n+s.sentReleases.n+s.sentAcquires.n == 0
}

// addSent records that c is being sent, so that its answer can be matched.
func (s *session) addSent(c *call) {
	if c.byOwner() {
		s.sentOwners.set(c.owner, c)
		s.sentAcquires.push(c)
		return
	}
	c.nextSameToken = nil
	s.sentReleases.push(c)
	last := s.sentTokens.get(c.token)
	if last == nil {
		s.sentTokens.set(c.token, c)
		return
	}
	for last.nextSameToken != nil {
		last = last.nextSameToken
	}
	last.nextSameToken = c
}

// removeSent removes c from the calls that wait for an answer.
func (s *session) removeSent(c *call) {
	if c.byOwner() {
		s.sentOwners.remove(c.owner)
		s.backlog.remove(c)
		return
	}
	first := s.sentTokens.get(c.token)
	switch {
	case first == c && c.nextSameToken == nil:
		s.sentTokens.remove(c.token)
	case first == c:
		s.sentTokens.set(c.token, c.nextSameToken)
	default:
		for first.nextSameToken != c {
			first = first.nextSameToken
		}
		first.nextSameToken = c.nextSameToken
	}
	c.nextSameToken = nil
}

// replaceSent puts substitute in the place of c, which was sent. Answers are matched by
// order, so the position matters.
func (s *session) replaceSent(c, substitute *call) {
	l := c.list
	substitute.list, substitute.prev, substitute.next = l, c.prev, c.next
	if c.prev == nil {
		l.head = substitute
	} else {
		c.prev.next = substitute
	}
	if c.next == nil {
		l.tail = substitute
	} else {
		c.next.prev = substitute
	}
	c.list, c.prev, c.next = nil, nil, nil
	if c.byOwner() {
		s.sentOwners.set(c.owner, substitute)
		return
	}
	if first := s.sentTokens.get(c.token); first == c {
		s.sentTokens.set(c.token, substitute)
	} else {
		for first.nextSameToken != c {
			first = first.nextSameToken
		}
		first.nextSameToken = substitute
	}
	c.nextSameToken = nil
}

// end closes s with the reason why. Acquires that may have been sent are indeterminate. All
// other calls are retried on another session, unless their caller has given up. Later calls of
// end do nothing.
func (b *Broker) end(s *session, why error, now time.Duration) {
	if s.state == sessionEnded {
		return
	}
	b.stopServing(s)
	s.state, s.endErr = sessionEnded, why
	close(s.stop)
	b.connsToClose = append(b.connsToClose, s.raw)
	for c := s.sentAcquires.head; c != nil; c = s.sentAcquires.head {
		b.finish(c, indeterminate(why), now)
	}
	for c := s.sentReleases.head; c != nil; c = s.sentReleases.head {
		if c.isAwaited() {
			b.retry(c, now)
		} else {
			b.finish(c, indeterminate(why), now)
		}
	}
	s.retryUnsent(now)
	b.signal()
}

// indeterminate returns the outcome of a request that may have been sent on a session that
// ended with the error why.
func indeterminate(why error) *fault {
	return &fault{kind: ErrIndeterminate, cause: why, detail: "the connection closed before the answer"}
}

// stopServing stops sending new requests to s.
func (b *Broker) stopServing(s *session) {
	if b.serving == s {
		b.serving = nil
	}
}

// retryUnsent retries the unsent calls of s on another session.
func (s *session) retryUnsent(now time.Duration) {
	for _, l := range []*callList{&s.releases, &s.acquires} {
		for c := l.head; c != nil; c = l.head {
			s.b.retry(c, now)
		}
	}
}

// transferCalls moves calls of s to the serving session at once: unsent calls, and renewals,
// which are safe to repeat. A repeated release would be answered with N, so releases stay.
func (s *session) transferCalls(now time.Duration) {
	b := s.b
	for _, l := range []*callList{&s.releases, &s.acquires} {
		for c := l.head; c != nil; c = l.head {
			b.unlink(c)
			b.dispatch(c, now)
		}
	}
	s.sentReleases.each(func(c *call) {
		switch {
		case c.op != wire.OpRenew, c.purpose == forLateAnswer:
		case c.purpose == forAbandoned:
			b.leaveAttempt(c)
			b.finish(c, nil, now) // frees its permit
		default:
			b.resend(c, now)
		}
	})
	b.limitLateSessions(s.node, now)
}

// retire stops sending new requests to s. It ends s with the error why when all its requests
// are answered, or after the time within.
func (b *Broker) retire(s *session, within time.Duration, why error, now time.Duration) {
	b.stopServing(s)
	s.state, s.retireAt, s.retireErr = sessionRetiring, now+within, why
	b.sweepBy(s.retireAt)
	s.returnClaims(why, now)
	if b.serving != nil {
		s.transferCalls(now)
	} else {
		s.retryUnsent(now)
	}
	if s.empty() {
		b.sweepBy(0)
	}
	b.signal()
}

// noteEnd reports the end of a session, or a failed attempt to open one.
func (b *Broker) noteEnd(sl *slot, s *session, err error, now time.Duration) {
	if b.closed && (s == nil || s.readyAt == 0) {
		return // Close interrupted the dial
	}
	if s != nil && s.readyAt > 0 {
		b.note(note{
			Event: Event{Kind: EventSessionClosed, Node: sl.node.addr, Took: now - s.readyAt, Err: err},
			text:  "session closed",
			level: levelOf(err),
		})
		return
	}
	if errors.Is(err, errReplaced) {
		return // the client gave up this handshake for another one
	}
	level := levelOf(err)
	if sl.fails > 0 {
		level = slog.LevelDebug // the first failure was already logged
	}
	b.note(note{
		Event: Event{Kind: EventDial, Node: sl.node.addr, Took: now - sl.since, Err: err},
		text:  "cannot open session",
		level: level,
	})
}
