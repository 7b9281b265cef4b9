package service

import (
	"sync/atomic"

	"github.com/ticketing-io/ticketing/core/contention"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// Session is a client connection after its handshake.
type Session struct {
	sink     Sink
	holder   lock.Holder // shown to operators as the holder of its grants
	identity string      // the holder's name at Open, for namespaces; see also TokenSink
	exempt   bool
	extended bool // Extend was called
	ended    bool // Sink.End was called; only releases and renewals are still processed
	closed   bool // Leave was called, or its client was silent; see closeSession

	knownProgram contention.Program // see program

	waiters list[waiter] // its undecided acquires; see cancelIndex
	watches list[watch]
	pending int          // its proposed grants
	probes  atomic.Int32 // its probes that wait for them

	dirty         bool // in outbox.dirty
	toEnd         bool // in sessions.toEnd
	inSessions    link[Session]
	leaderVersion uint64 // sessions.leaderVersion when it last received the address
}

// HeldProbes returns the number of probes whose answers wait for a proposed grant. It takes no
// lock.
func (c *Session) HeldProbes() int { return int(c.probes.Load()) }

// nodeState is what a State answer says.
type nodeState struct {
	level    uint32        // the feature level; 0 while the node doesn't serve
	identity lock.Identity // zero unless the node serves or knows the leader
}

func (n nodeState) answer(ageOf ager) *Answer {
	x := &wire.Fields{Level: uint64(n.level), Serving: n.level > 0, Age: ageOf.OriginAge(n.identity.Origin)}
	setIdentity(x, n.identity)
	return &Answer{Outcome: State, Ext: x}
}

func setIdentity(x *wire.Fields, id lock.Identity) {
	x.Origin, x.Life, x.Generation = id.Origin, id.Life, id.Generation
}

// sessions has the open sessions, and tells them about the node.
//
// Invariant: open has each session from Open to Leave. Those that know the latest leader are at its end, so that
// rounds of announcements need no copy of it. Each extended session that has not ended knows state. toEnd is empty
// except while an entry is given up or the node stops serving.
type sessions struct {
	open          list[Session]
	byAddr        map[string]*Session // the extended ones among them
	leaderVersion uint64              // incremented when all must receive the leader's address
	state         nodeState
	toEnd         []*Session // a request of each can't be answered

	out *outbox
}

func (all *sessions) add(c *Session) {
	c.leaderVersion = all.leaderVersion
	all.open.pushBack(&c.inSessions, c)
}

func (all *sessions) remove(c *Session) { all.open.remove(&c.inSessions) }

// index lets the holder of a grant be found by its address.
func (all *sessions) index(c *Session) {
	if all.byAddr == nil {
		all.byAddr = map[string]*Session{}
	}
	if !c.closed {
		all.byAddr[c.holder.Addr] = c
	}
}

// leaderChanged makes announceLeader visit all sessions again.
func (all *sessions) leaderChanged() { all.leaderVersion++ }

// announceLeader sends the leader's address to up to maxRound sessions that have not received it yet.
func (all *sessions) announceLeader(leader string) (more bool) {
	for range maxRound {
		c := all.open.first()
		if c == nil || c.leaderVersion == all.leaderVersion {
			return false
		}
		all.remove(c)
		all.add(c)
		if !c.ended {
			c.sink.Leader(leader)
			all.out.markDirty(c)
		}
	}
	return true
}

// announceState sends a new State to the sessions that asked for it.
func (all *sessions) announceState(state nodeState, ageOf ager) {
	if state == all.state {
		return
	}
	all.state = state
	answer := state.answer(ageOf)
	for c := range all.open.all() {
		if c.extended && !c.ended {
			all.out.deliver(c, answer)
		}
	}
}

// scheduleEnd makes endScheduled end a session. It gets all answers that are certain before that.
func (all *sessions) scheduleEnd(c *Session) {
	if !c.toEnd && !c.closed && !c.ended {
		c.toEnd = true
		all.toEnd = append(all.toEnd, c)
	}
}

// Open starts a session whose answers go to sink. The caller must end it with Leave. Operators see
// holder as the holder of its grants; its texts must respect lock.MaxHolderName and
// lock.MaxHolderAddr. If the leader is known, Open calls sink.Leader, and the caller must flush.
func (s *Service) Open(sink Sink, holder lock.Holder) *Session {
	c := &Session{sink: sink, holder: holder, identity: holder.Name}
	s.mu.Lock()
	defer s.mu.Unlock()
	c.updateIdentity(s.usage.spaces.names)
	s.sessions.add(c)
	if s.role.knowsLeader() {
		sink.Leader(s.role.leader)
	}
	return c
}

// Identify sets the holder name of session c, at most lock.MaxHolderName bytes. It applies to later
// grants. Identify never blocks.
func (s *Service) Identify(c *Session, name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c.holder.Name, c.knownProgram = name, contention.Program{}
}

// Extend makes the service deliver its State to a session, now and at each change.
func (s *Service) Extend(c *Session) {
	s.lock(c)
	defer s.unlock()
	c.extended = true
	s.sessions.index(c)
	s.out.deliver(c, s.sessions.state.answer(s))
}

// Leave ends a session. Its waiters leave their queues without an answer. If one of its grants is
// in progress, the service releases it as soon as it is made. Existing grants stay until they are
// released or expire. Nothing is delivered to the session after Leave has returned.
func (s *Service) Leave(c *Session) {
	s.inRounds(func() (more bool) { return s.leaveRound(c) })
}

// leaveRound removes up to maxRound waiters of a session. A session can have thousands.
func (s *Service) leaveRound(c *Session) (more bool) {
	s.closeSession(c)
	for range min(c.waiters.len, maxRound) {
		w := c.waiters.first()
		if w.state == proposed {
			// The table may grant it, so it stays in its queue until the entry lands. Then finish sees
			// that the session is closed, and has the grant released.
			s.unlist(w)
		} else {
			s.finish(w, gone)
		}
	}
	return c.waiters.len > 0
}

// closeSession stops all answers to a session. From then on, a grant for one of its waiters is released at once.
func (s *Service) closeSession(c *Session) {
	if c.closed {
		return
	}
	c.closed = true
	s.sessions.remove(c)
	if s.sessions.byAddr[c.holder.Addr] == c {
		delete(s.sessions.byAddr, c.holder.Addr)
	}
	s.watches.removeAllOf(c)
	s.cond.Broadcast() // a call of the session may be blocked
}

// end ends a session after its queued answers. Its waiters stay in their queues until Leave.
func (s *Service) end(c *Session, reason EndReason, addr string) {
	if c.closed || c.ended {
		return
	}
	c.ended = true
	c.sink.End(reason, addr)
	s.out.markDirty(c)
	s.cond.Broadcast() // a call of the session may be blocked
}

// endScheduled ends up to n scheduled sessions. leader is the address of another node that leads, or "".
func (s *Service) endScheduled(n int, leader string) {
	n = min(n, len(s.sessions.toEnd))
	for _, c := range s.sessions.toEnd[:n] {
		c.toEnd = false
		s.end(c, s.role.endReason(leader), leader)
	}
	s.sessions.toEnd = drop(s.sessions.toEnd, n)
}
