package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// ElectedTimeout is how long requests wait for an elected node to serve. Then their sessions end
// with not_active (docs/PROTOCOL.md, section 2).
const ElectedTimeout = 5 * time.Second

// servingState decides what happens to requests.
type servingState uint8

const (
	// following: another node is the leader, or the leader is unknown. Requests end their sessions.
	following servingState = iota
	// elected: this node was elected but does not serve yet. Requests wait.
	elected
	// stalled: this node was elected, but did not serve within ElectedTimeout. Requests end their
	// sessions.
	stalled
	// steppingDown: this node stops serving and still answers its waiters. Requests wait.
	steppingDown
	// serving: requests are decided.
	serving
)

// Follow, Elected and Lead can be called from any goroutine, in any order, and repeatedly. Each
// returns after all sessions have been notified.

// Follow makes this node a follower. addr is the leader's client address, or "" if unknown.
//
// If the node was serving, Follow rejects all unproposed acquires with Busy. It ends the
// sessions that have a proposed request, or an unanswered release or renewal. It gives up the entry
// in flight, so that a later report of its outcome does nothing.
func (s *Service) Follow(addr string) {
	s.stateMu.Lock()
	defer s.stateMu.Unlock()
	s.stopServing(following, addr)
}

// Elected records that this node was elected but does not serve yet. Requests wait for Lead, up to
// ElectedTimeout. If the node was serving, it stops as with Follow.
func (s *Service) Elected() {
	s.stateMu.Lock()
	defer s.stateMu.Unlock()
	if at := s.currentState(); at == elected || at == stalled || s.isRetired() {
		return
	}
	s.stopServing(elected, "")
}

// Lead makes this node serve. addr is its client address.
func (s *Service) Lead(addr string) {
	s.stateMu.Lock()
	defer s.stateMu.Unlock()
	s.startServing(addr)
	s.announceLeader()
}

// Retire drains the node and then stops serving for good. A draining node calls it last, after it
// has tried to transfer its leadership. Sessions without an unanswered request stay open, and
// Follow still sends them the address of a new leader.
func (s *Service) Retire() {
	s.Drain()
	s.stateMu.Lock()
	defer s.stateMu.Unlock()
	s.mu.Lock()
	s.retired = true
	leader := s.otherLeader()
	s.mu.Unlock()
	s.stopServing(following, leader)
}

// Serves reports whether the service decides requests. Otherwise all keys look free.
func (s *Service) Serves() bool { return s.currentState() == serving }

func (s *Service) currentState() servingState {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.servingState
}

func (s *Service) isRetired() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.retired
}

// otherLeader returns the leader's address if this node follows, and otherwise "".
func (s *Service) otherLeader() string {
	if s.servingState == following {
		return s.leader
	}
	return ""
}

// stopServing changes to a state in which the node does not serve. It answers all waiters before it
// ends any session, so that a session receives every certain answer first.
func (s *Service) stopServing(to servingState, leader string) {
	if s.stepDown() {
		for s.refuseRound() {
		}
		for s.endRound(leader) {
		}
	}
	s.finishChange(to, leader)
	s.announceLeader()
}

// stepDown gives up the entry in flight and the queued releases, renewals and orders. It returns
// false if the node is not serving.
func (s *Service) stepDown() bool {
	s.lock(nil)
	defer s.unlock()
	if s.servingState != serving {
		return false
	}
	s.servingState = steppingDown
	s.marks.missed = true
	s.forgetEntry()
	s.refuseWatches()
	s.awaited = nil
	s.busy, s.outcomeLost = false, false
	for _, r := range s.tokenRequests {
		switch {
		case r.forced != nil:
			s.answerForced(r.forced, false, ErrNotServing)
		case r.session != nil:
			s.loseTokenRequest(r.session, r.renew != 0)
		}
	}
	s.tokenRequests, s.handovers = drop(s.tokenRequests, len(s.tokenRequests)), 0
	for _, o := range s.orders {
		s.answerCommand(o.done, lock.Result{}, ErrNotServing)
	}
	s.orders = drop(s.orders, len(s.orders))
	return true
}

// endRound ends up to maxRound scheduled sessions.
func (s *Service) endRound(leader string) (more bool) {
	s.lock(nil)
	defer s.unlock()
	s.endScheduled(maxRound, leader)
	return len(s.toEnd) > 0
}

// finishChange sets a new state in which the node does not serve.
func (s *Service) finishChange(at servingState, leader string) {
	s.lock(nil)
	defer s.unlock()
	if leader != "" && (leader != s.leader || s.servingState != at) {
		s.leaderVersion++
	}
	s.servingState, s.leader = at, leader
	s.summarize()
	if at == elected {
		s.electedDeadline = s.now + ElectedTimeout
	}
	s.cond.Broadcast()
	s.arm()
}

func (s *Service) startServing(addr string) {
	s.lock(nil)
	defer s.unlock()
	if s.retired || s.servingState == serving && s.leader == addr {
		return
	}
	starts := s.servingState != serving
	s.servingState, s.leader = serving, addr
	if s.summarize(); starts {
		s.sealedAt = s.now // the first entry of the epoch has replicated the time
		s.era, s.regroupEnd = s.summary.Era, s.now+Regroup
		s.steady.set(s.wallOffset(), s.now)
		s.countSpaces()
	}
	s.marks.missed = true
	s.leaderVersion++
	s.cond.Broadcast()
	s.proposeNext()
	s.arm()
}

// announceLeader sends the leader's address to every session that has not received it yet.
func (s *Service) announceLeader() {
	for s.announceRound() {
	}
}

func (s *Service) announceRound() (more bool) {
	s.lock(nil)
	defer s.unlock()
	for range maxRound {
		c := s.sessions.first()
		if c == nil || c.leaderVersion == s.leaderVersion {
			return false
		}
		s.sessions.remove(&c.inSessions)
		s.sessions.pushBack(&c.inSessions, c)
		c.leaderVersion = s.leaderVersion
		if !c.ended {
			c.sink.Leader(s.leader)
			s.markDirty(c)
		}
	}
	return true
}

// endNotServing ends a session because this node does not serve.
func (s *Service) endNotServing(c *Session, leader string) {
	switch {
	case leader != "":
		s.end(c, EndMoved, leader)
	case s.draining:
		s.end(c, EndNotActive, "")
	default:
		s.end(c, EndNoLeader, "")
	}
}

// requestKind determines what a request waits for before it is processed.
type requestKind uint8

const (
	kindAcquire requestKind = iota
	kindRelease
	kindRenewal
	kindProbe
)

// await blocks until a request of session c can be processed. It returns false if the session has
// ended. The caller must have locked the service with lock(c). Before await blocks, it flushes the
// answers to earlier requests of the session, so that they are not delayed.
func (s *Service) await(c *Session, kind requestKind) bool {
	flushed := false
	for {
		switch {
		case c.closed:
			return false
		case kind == kindAcquire && s.draining:
			return true // admit answers it with Busy
		case c.ended && (kind == kindAcquire || s.servingState != serving):
			return false // a serving node still processes releases and renewals of an ended session
		case s.servingState == serving && s.hasRoom(kind):
			return true
		case s.servingState == following:
			s.endNotServing(c, s.leader)
			return false
		case s.servingState == stalled:
			s.end(c, EndNotActive, "")
			return false
		case !flushed:
			s.unlock()
			c.sink.Flush()
			s.lock(c)
			flushed = true
		default:
			s.wait(c)
		}
	}
}

// wait lets other calls run until cond wakes the call of session c.
func (s *Service) wait(c *Session) {
	s.caller = nil
	s.cond.Wait()
	s.caller, s.now = c, s.clock.now()
}
