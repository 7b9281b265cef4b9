package service

import "github.com/ticketing-io/ticketing/core/lock"

// A Proposer that does not apply entries at once reports the result of each with Applied, Lost or
// Refused, and then calls Next. The service ignores a report when no entry is in flight. That
// happens when the serving state has changed meanwhile.

// Applied reports the outcome of the entry in flight. The service answers its requests.
func (s *Service) Applied(out *lock.Outcome) {
	for _, sink := range s.Settle(out) {
		sink.Flush()
	}
}

// Flusher is the part of a Sink that sends its queued answers.
type Flusher = interface{ Flush() }

// Settle is Applied, but only queues the answers. The caller must flush each result, from any goroutine.
func (s *Service) Settle(out *lock.Outcome) (unflushed []Flusher) {
	s.lock(nil)
	defer s.unlock()
	if !s.flight.inFlight() {
		return nil
	}
	s.settle(out)
	s.cond.Broadcast()
	return s.out.takeDirty(nil)
}

// Lost reports that the outcome of the entry in flight is unknown. The entry may have been applied,
// or may be applied later. The service ends the sessions that have a request in it.
func (s *Service) Lost() {
	s.lock(nil)
	defer s.unlock()
	if !s.flight.inFlight() {
		return
	}
	s.abandonEntry(unknown, ErrUnknown)
	s.flight.dropProbes() // their sessions end, since each has a grant in the entry
	s.flight.lost = true
	s.marks.missAll() // the entry may have changed any of its keys
	s.endScheduled(len(s.sessions.toEnd), s.role.otherLeader())
}

// Refused reports that the entry in flight was certainly not proposed. Its acquires are answered
// with Busy. Releases and renewals have no such answer, so their sessions end.
func (s *Service) Refused() {
	s.lock(nil)
	defer s.unlock()
	if !s.flight.inFlight() {
		return
	}
	s.abandonEntry(busy(RefusedNotProposed), ErrNotServing)
	s.flight.answerProbes(&s.out)
	s.cond.Broadcast()
	s.endScheduled(len(s.sessions.toEnd), s.role.otherLeader())
}

// Next allows the service to seal the next entry. It does so at once if there is work.
func (s *Service) Next() {
	s.lock(nil)
	defer s.unlock()
	if s.flight.inFlight() {
		return
	}
	s.flight.phase = idle
	s.proposeNext()
}

// abandonEntry ends the requests of the entry in flight without an outcome. Acquires get the verdict, and
// operators the error. The caller must end the sessions that this schedules.
func (s *Service) abandonEntry(v verdict, err error) {
	s.flight.phase = landed
	for i := range s.flight.proposals {
		p := &s.flight.proposals[i]
		switch {
		case p.waiter != nil:
			s.abandonAcquire(p.waiter, v)
		case p.done != nil:
			s.out.answerOrder(p.done, lock.Result{}, err)
		case p.ofJob != nil:
			p.ofJob.refuse(RefusedNotProposed, &s.out)
		case p.request.isUndelivered():
			s.backlog.addTokenRequest(&p.request) // releasing a token twice is harmless
		case p.isTokenRequest():
			s.profile.notReleased(p.request.key)
			s.abandonTokenRequest(&p.request, err)
		}
	}
}

func (s *Service) abandonAcquire(w *waiter, v verdict) {
	q := w.queue
	s.finish(w, v)
	if s.role.serves() {
		s.reschedule(q)
	} else {
		s.queues.markReady(q) // so that refuseRound finds its waiters
	}
}
