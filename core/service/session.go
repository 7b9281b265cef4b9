package service

import (
	"sync/atomic"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// Outcome is the result of a request.
type Outcome uint8

const (
	// Granted means that the client holds the key, with the token in the answer.
	Granted Outcome = iota + 1
	// TimedOut means that the key was not granted during the wait, that an immediate attempt found
	// it taken, or that the client cancelled the acquire.
	TimedOut
	// Busy means that the server rejected the acquire without granting it. Refusal lists the
	// reasons.
	Busy
	// Released means that this release ended the grant.
	Released
	// Renewed means that the grant lasts at least for the new lease.
	Renewed
	// NotCurrent means that the token is not the key's current one. Nothing has changed.
	NotCurrent
	// Queued gives a waiting claim its stamp. Its answer follows later.
	Queued
	// Failed means that an extended request had no effect.
	Failed
	// State tells a session after Extend whether the node serves.
	State
	// Skipped means that the acquire's job has already succeeded in its period.
	Skipped
	// Observed has the holders of a key.
	Observed
)

// Answer is the answer to one request.
type Answer struct {
	Outcome Outcome
	Attempt uint32 // only for Granted with a claim, for AbandonAttempt
	Key     string
	Token   uint64       // only for Granted, Released, Renewed and NotCurrent
	Owner   uint64       // the owner of an acquire, or the ID of an extended request
	Ext     *wire.Fields // set for an extended request; it must not be changed
	// Sent must be called once the answer has been written, or when it never will be. It may be
	// nil. It does not block and does not call the service.
	Sent func()
}

// Sink receives the answers of one session. A connection implements it.
type Sink interface {
	// Deliver queues an answer. The service's lock is held, so Deliver must not block and must not
	// call the service.
	Deliver(Answer)
	// Flush sends the queued answers. The goroutine that caused them calls it without the lock,
	// once for any number of answers. Flush must not wait for the peer.
	//
	// The service does not flush the answers to a session's own call. The connection does that
	// after the last of its calls. The service may still call Flush after Leave has returned.
	Flush()
	// Leader queues the leader's client address, or "" on a single server. The first call produces
	// the ready frame (docs/PROTOCOL.md, section 1), and later ones report a change. It is called
	// like Deliver, and must keep the order of the calls.
	Leader(addr string)
	// End ends the session after the queued answers have been sent. It is called at most once, with
	// the lock held. addr is the leader's address for EndMoved, and otherwise "".
	End(reason EndReason, addr string)
}

// EndReason says why the service ends a session.
type EndReason uint8

const (
	// EndMoved means that another node is the leader.
	EndMoved EndReason = iota + 1
	// EndNoLeader means that this node can't answer a request and knows no other leader. It does not
	// serve, or the entry with the request was lost or refused.
	EndNoLeader
	// EndNotActive means that this node can't serve the request: it is draining, it was elected but
	// did not serve in time, or its tokens are used up.
	EndNotActive
)

// Session is a client connection after its handshake.
type Session struct {
	sink     Sink
	holder   lock.Holder  // shown to operators as the holder of its grants
	waiters  list[waiter] // undecided acquires; those with the same cancelID are adjacent
	identity string       // the holder's name at Open, for namespaces; see also TokenSink
	exempt   bool
	watches  list[watch]
	ended    bool         // Sink.End was called; only releases and renewals are still processed
	extended bool         // Extend was called
	closed   bool         // Leave was called
	dirty    bool         // in Service.dirty
	toEnd    bool         // in Service.toEnd
	pending  int          // its proposed grants
	probes   atomic.Int32 // its probes that wait for them

	inSessions    link[Session]
	leaderVersion uint64 // Service.leaderVersion when it last received the address
}

// HeldProbes returns the number of probes whose answers wait for a proposed grant. It takes no
// lock.
func (c *Session) HeldProbes() int { return int(c.probes.Load()) }

// Open starts a session whose answers go to sink. The caller must end it with Leave. Operators see
// holder as the holder of its grants; its texts must respect lock.MaxHolderName and
// lock.MaxHolderAddr. If the leader is known, Open calls sink.Leader, and the caller must flush.
func (s *Service) Open(sink Sink, holder lock.Holder) *Session {
	c := &Session{sink: sink, holder: holder, identity: holder.Name}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.updateIdentity(c)
	c.leaderVersion = s.leaderVersion
	s.sessions.pushBack(&c.inSessions, c)
	switch {
	case s.servingState == serving, s.servingState == following && s.leader != "":
		sink.Leader(s.leader)
	}
	return c
}

// Identify sets the holder name of session c, at most lock.MaxHolderName bytes. It applies to later
// grants. Identify never blocks.
func (s *Service) Identify(c *Session, name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c.holder.Name = name
}

// Leave ends a session. Its waiters leave their queues without an answer. If one of its grants is
// in progress, the service releases it as soon as it is made. Existing grants stay until they are
// released or expire. Nothing is delivered to the session after Leave has returned.
func (s *Service) Leave(c *Session) {
	for s.leaveRound(c) {
	}
}

// leaveRound removes up to maxRound waiters of a session. A session can have thousands.
func (s *Service) leaveRound(c *Session) (more bool) {
	s.lock(nil)
	defer s.unlock()
	if !c.closed {
		c.closed = true
		s.sessions.remove(&c.inSessions)
		for c.watches.len > 0 {
			s.removeWatch(c.watches.first())
		}
		s.cond.Broadcast() // a call of the session may be blocked
	}
	for range maxRound {
		w := c.waiters.first()
		if w == nil {
			return false
		}
		s.removeFromSession(w)
		if w.state != proposed {
			s.observeUnanswered(w, 0, AcquireGone, 0)
			s.removeFromQueue(w)
		}
	}
	return c.waiters.len > 0
}

// deliver queues an answer for the session, unless the session has left.
func (s *Service) deliver(c *Session, a Answer) {
	if c.closed {
		if a.Sent != nil {
			a.Sent()
		}
		return
	}
	c.sink.Deliver(a)
	s.markDirty(c)
}

// end ends a session after its queued answers. Its waiters stay in their queues until Leave.
func (s *Service) end(c *Session, reason EndReason, addr string) {
	if c.closed || c.ended {
		return
	}
	c.ended = true
	c.sink.End(reason, addr)
	s.markDirty(c)
	s.cond.Broadcast() // a call of the session may be blocked
}

// markDirty makes unlock flush a session, unless the session's own call does that.
func (s *Service) markDirty(c *Session) {
	if !c.dirty && c != s.caller {
		c.dirty = true
		s.dirty = append(s.dirty, c)
	}
}

// lock starts a call of session c, or of no session if c is nil. It reads the clock for the whole call.
func (s *Service) lock(c *Session) {
	s.mu.Lock()
	s.caller, s.now = c, s.clock.now()
}

// unlock ends a call: it releases the lock, then flushes the dirty sessions and runs the callbacks.
func (s *Service) unlock() {
	s.caller = nil
	s.updateGates()
	if s.clustered {
		s.queuedCommands.Store(int64(len(s.orders) + len(s.tokenRequests) + s.handovers + s.ready.len))
	}
	dirty, called := s.dirty, s.callbacks
	s.dirty, s.callbacks = nil, nil
	for _, c := range dirty {
		c.dirty = false
	}
	s.mu.Unlock()
	for _, c := range dirty {
		c.sink.Flush()
	}
	for _, f := range called {
		f()
	}
}
