package service

import "github.com/ticketing-io/ticketing/core/lock"

// A Proposer that does not apply entries at once reports the result of each with Applied, Lost or
// Refused, and then calls Next. The service ignores a report when no entry is in flight. That
// happens when the serving state has changed meanwhile.

// Applied reports the outcome of the entry in flight. The service answers its requests.
func (s *Service) Applied(out *lock.Outcome) {
	s.lock(nil)
	defer s.unlock()
	if !s.inFlight {
		return
	}
	s.settle(out)
	s.cond.Broadcast()
	s.arm()
}

// Lost reports that the outcome of the entry in flight is unknown. The entry may have been applied,
// or may be applied later. The service ends the sessions that have a request in it.
func (s *Service) Lost() {
	s.lock(nil)
	defer s.unlock()
	if !s.inFlight {
		return
	}
	s.tokenRequests = append(s.tokenRequests, s.ownReleases()...) // releasing a token twice is harmless
	s.forgetEntry()
	s.outcomeLost = true
	s.marks.missed = true // the entry may have changed any of its keys
	s.endScheduled(len(s.toEnd), s.otherLeader())
	s.arm()
}

// Refused reports that the entry in flight was certainly not proposed. Its acquires are answered
// with Busy. Releases and renewals have no such answer, so their sessions end.
func (s *Service) Refused() {
	s.lock(nil)
	defer s.unlock()
	if !s.inFlight {
		return
	}
	s.inFlight = false
	s.tokenRequests = append(s.tokenRequests, s.ownReleases()...)
	for i := range s.proposals {
		p := &s.proposals[i]
		switch {
		case p.waiter != nil:
			s.refuseProposed(p.waiter)
		case p.done != nil:
			s.answerCommand(p.done, lock.Result{}, ErrNotServing)
		case p.forced != nil:
			s.answerForced(p.forced, false, ErrNotServing)
		case p.session != nil:
			s.loseTokenRequest(p.session, s.entry.Commands[i].Kind == lock.KindRenew)
		}
	}
	s.answerProbes()
	s.cond.Broadcast()
	s.endScheduled(len(s.toEnd), s.otherLeader())
	s.arm()
}

// Next allows the service to seal the next entry. It does so at once if there is work.
func (s *Service) Next() {
	s.lock(nil)
	defer s.unlock()
	if s.inFlight {
		return
	}
	s.busy = false
	s.proposeNext()
	s.arm()
}

// QueuedCommands returns the approximate number of commands in the next entry. A release that will grant
// the key to a waiter counts as two. QueuedCommands takes no lock.
func (s *Service) QueuedCommands() int { return int(s.queuedCommands.Load()) }

// ownReleases returns the releases of undelivered grants in the entry in flight.
func (s *Service) ownReleases() (own []tokenRequest) {
	for _, p := range s.proposals {
		if p.token != 0 && p.session == nil && p.forced == nil {
			own = append(own, p.tokenRequest)
		}
	}
	return own
}

// forgetEntry gives up the entry in flight, and schedules the end of all sessions that have a
// request in it.
func (s *Service) forgetEntry() {
	if !s.inFlight {
		return
	}
	s.inFlight = false
	for i := range s.proposals {
		p := &s.proposals[i]
		switch {
		case p.waiter != nil:
			s.loseAcquire(p.waiter)
		case p.done != nil:
			s.answerCommand(p.done, lock.Result{}, ErrUnknown)
		case p.forced != nil:
			s.answerForced(p.forced, false, ErrUnknown)
		case p.session != nil:
			s.loseTokenRequest(p.session, s.entry.Commands[i].Kind == lock.KindRenew)
		}
	}
	s.dropProbes() // their sessions end, since each has a grant in the entry
}

// loseAcquire gives up an acquire whose outcome is unknown.
func (s *Service) loseAcquire(w *waiter) {
	s.clearProposal(w)
	s.removeFromSession(w)
	result := AcquireUnknown
	if w.session.closed {
		result = AcquireGone
	}
	s.observeUnanswered(w, 0, result, 0)
	s.scheduleEnd(w.session)
	if s.servingState == serving {
		s.reschedule(w.queue)
	} else {
		s.markReady(w.queue) // for refuseRound
	}
	s.dropIfEmpty(w.queue)
}

// refuseProposed answers an acquire whose entry was refused.
func (s *Service) refuseProposed(w *waiter) {
	s.clearProposal(w)
	if w.session.closed {
		s.observeUnanswered(w, 0, AcquireGone, 0)
	} else {
		s.removeFromSession(w)
		s.answerAcquire(w, Answer{Outcome: Busy, Key: w.queue.key, Owner: w.owner}, RefusedNotProposed)
	}
	s.reschedule(w.queue)
	s.dropIfEmpty(w.queue)
}

// clearProposal removes a proposed acquire from its queue and from the counts.
func (s *Service) clearProposal(w *waiter) {
	s.mark(w.queue.key)
	w.queue.proposed.remove(&w.inQueue)
	s.reserve(w.queue, -w.queue.reserved)
	w.session.pending--
	s.freeAcquireSlot(w)
}

// scheduleEnd makes the next endScheduled end a session.
func (s *Service) scheduleEnd(c *Session) {
	if !c.toEnd && !c.closed && !c.ended {
		c.toEnd = true
		s.toEnd = append(s.toEnd, c)
	}
}

// endScheduled ends up to n scheduled sessions.
func (s *Service) endScheduled(n int, leader string) {
	n = min(n, len(s.toEnd))
	for _, c := range s.toEnd[:n] {
		c.toEnd = false
		s.endNotServing(c, leader)
	}
	s.toEnd = drop(s.toEnd, n)
}

// recheckQueues reschedules all queues when an entry has been applied after a lost one. The log has
// an order, so by now the lost entry has been applied, or it never will be. Without this, a waiter
// could wait for the end of a grant that no longer exists.
func (s *Service) recheckQueues() {
	if !s.outcomeLost {
		return
	}
	s.outcomeLost = false
	s.marks.missed = true
	for _, q := range s.queues {
		s.reschedule(q)
	}
}
