package service

import "github.com/ticketing-io/ticketing/core/lock"

// Follow, Elected and Lead can be called from any goroutine, in any order, and repeatedly. Each
// returns after all sessions have been notified.

// Follow makes this node a follower. addr is the leader's client address, or "" if unknown.
//
// If the node was serving, Follow rejects all unproposed acquires with Busy. It ends the
// sessions that have a proposed request, or an unanswered release or renewal. It gives up the entry
// in flight, so that a later report of its outcome does nothing.
//
// Call it again when the identity of the table changes, so that the sessions learn that.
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
	r := s.currentRole()
	if r.state == elected || r.state == stalled || r.retired {
		return
	}
	s.stopServing(elected, "")
}

// Lead makes this node serve. addr is its client address. The table must have reached lock.BaseLevel, or every acquire
// is rejected.
func (s *Service) Lead(addr string) {
	s.stateMu.Lock()
	defer s.stateMu.Unlock()
	s.startServing(addr)
	s.announceLeader()
}

// Drain rejects all unproposed acquires, and all later ones, with Busy. This works in every serving
// state. Releases and renewals continue to work.
func (s *Service) Drain() {
	s.mu.Lock()
	s.role.draining = true
	s.cond.Broadcast()
	s.mu.Unlock()
	s.inRounds(s.refuseRound)
}

// Retire drains the node and then stops serving for good. A draining node calls it last, after it
// has tried to transfer its leadership. Sessions without an unanswered request stay open, and
// Follow still sends them the address of a new leader.
func (s *Service) Retire() {
	s.Drain()
	s.stateMu.Lock()
	defer s.stateMu.Unlock()
	s.mu.Lock()
	s.role.retired = true
	leader := s.role.otherLeader()
	s.mu.Unlock()
	s.stopServing(following, leader)
}

// Serves reports whether the service decides requests. Otherwise all keys look free.
func (s *Service) Serves() bool { return s.currentRole().state == serving }

// Identity returns the identity of the table in any serving state, or zero if it has none.
func (s *Service) Identity() lock.Identity {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.table.identity()
}

// AwaitIdentity returns the identity with which this node serves. It returns false if the node doesn't serve.
// Like a request, it blocks while the node steps down, and for up to ElectedTimeout after its election.
func (s *Service) AwaitIdentity() (id lock.Identity, serves bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.role.state == elected || s.role.state == steppingDown {
		s.cond.Wait()
	}
	if !s.role.serves() {
		return lock.Identity{}, false
	}
	return s.table.summary.Identity, true
}

// PromptIdentity is AwaitIdentity for a caller that must not block. It also returns false while the outcome of an entry
// is unknown, because requests may have to wait for that.
func (s *Service) PromptIdentity() (id lock.Identity, isPrompt bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.role.serves() || s.flight.lost {
		return lock.Identity{}, false
	}
	return s.table.summary.Identity, true
}

func (s *Service) currentRole() role {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.role
}

// stopServing changes to a state in which the node does not serve. It answers all waiters before it
// ends any session, so that a session receives every certain answer first.
func (s *Service) stopServing(to servingState, leader string) {
	if s.Serves() { // stateMu keeps it so
		s.stepDown()
		s.inRounds(s.refuseRound)
		s.inRounds(func() (more bool) {
			s.endScheduled(maxRound, leader)
			return len(s.sessions.toEnd) > 0
		})
	}
	s.finishChange(to, leader)
	s.announceLeader()
}

// stepDown gives up the entry in flight, the watches and the backlog. A grant in that entry may still be committed.
// It then stays until its claim is resent or its lease expires.
func (s *Service) stepDown() {
	s.lock(nil)
	defer s.unlock()
	s.role.state = steppingDown
	s.marks.missAll()
	if s.flight.inFlight() {
		s.abandonEntry(unknown, ErrUnknown)
		s.flight.dropProbes() // their sessions end, since each has a grant in the entry
	}
	s.flight.phase, s.flight.lost = idle, false
	s.watches.refuseAll()
	s.signs = signs{}
	clear(s.sources)
	s.evictions.removeAll()
	requests, orders, ofJobs := s.backlog.takeAll()
	for i := range requests {
		s.abandonTokenRequest(&requests[i], ErrNotServing)
	}
	for _, o := range orders {
		s.out.answerOrder(o.done, lock.Result{}, ErrNotServing)
	}
	for _, r := range ofJobs {
		r.refuse(RefusedDraining, &s.out)
	}
}

// refuseRound rejects up to maxRound unproposed acquires with Busy. Then it ends the calls that wait for a resend.
func (s *Service) refuseRound() (more bool) {
	for range maxRound {
		w := s.queues.anyUnproposed()
		if w == nil {
			return s.events.calls.reportDue(never)
		}
		s.finish(w, busy(RefusedDraining))
	}
	return true
}

// finishChange sets a new state in which the node does not serve.
func (s *Service) finishChange(to servingState, leader string) {
	s.lock(nil)
	defer s.unlock()
	changed := leader != s.role.leader || to != s.role.state
	if changed && leader != "" {
		s.sessions.leaderChanged()
	}
	s.role.become(to, leader, s.clock.now)
	s.profile.endTerm()
	s.summarize()
	s.cond.Broadcast()
}

func (s *Service) startServing(addr string) {
	s.lock(nil)
	defer s.unlock()
	served := s.role.serves()
	if s.role.retired || served && s.role.leader == addr {
		return
	}
	s.role.become(serving, addr, s.clock.now)
	s.summarize()
	if !served {
		s.flight.sealedAt = s.clock.now // the first entry of the epoch has replicated the time
		s.role.servesSince = s.clock.now
		s.claims.era = s.table.summary.Era
		s.events.startTerm()
		s.queues.regroupEnd = s.clock.now + Regroup
		s.table.setSteadyClock()
		s.recountSpaces()
		s.adoptWatchedRuns()
		s.profile.startTerm()
	}
	s.marks.missAll()
	s.sessions.leaderChanged()
	s.cond.Broadcast()
	s.proposeNext()
}

// announceLeader sends the leader's address to every session that has not received it yet.
func (s *Service) announceLeader() {
	s.inRounds(func() (more bool) { return s.sessions.announceLeader(s.role.leader) })
}

// summarize reads the summary of the table, and announces a new state to the sessions that asked for it.
// settle calls it first, so a session learns an identity before any of its grants.
func (s *Service) summarize() {
	var state nodeState
	switch {
	case s.role.serves():
		s.table.summary = s.table.proposer.Summary()
		state = nodeState{s.table.summary.Level, s.table.summary.Identity}
	case s.role.knowsLeader():
		state.identity = s.table.identity()
	}
	s.sessions.announceState(state, s)
}
