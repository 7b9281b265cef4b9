package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// settle applies the outcome of the entry in flight and answers its requests.
func (s *Service) settle(out *lock.Outcome) {
	s.inFlight = false
	s.summarize()
	s.countChanges(out)
	if s.clustered {
		s.settledEntry = EntryInfo{Index: out.Index, Term: out.Term, Commands: len(s.entry.Commands)}
	}
	for i := range out.Ended {
		s.settleExpired(&out.Ended[i], out.Now)
	}
	for _, key := range out.Cooled {
		s.grantEnded(key, nil)
	}
	for i := range out.Results {
		p, cmd, r := &s.proposals[i], &s.entry.Commands[i], &out.Results[i]
		switch {
		case p.waiter != nil:
			s.settleAcquire(p.waiter, r)
		case p.done != nil:
			s.answerCommand(p.done, *r, nil)
		case cmd.Kind == lock.KindRenew:
			s.settleRenewal(p, cmd, r)
		default:
			s.settleRelease(&p.tokenRequest, r)
		}
	}
	s.answerProbes()
	s.answerWatches(out)
	s.recheckQueues()
}

// settleExpired handles a grant whose lease has expired.
func (s *Service) settleExpired(g *lock.Grant, now time.Duration) {
	s.grantEnded(g.Key, s.observeExpired(g, now))
}

// grantEnded records that a grant of a key has ended, and makes its first waiter ready if it fits. end may be
// nil.
func (s *Service) grantEnded(key string, end *End) {
	s.mark(key)
	if q := s.queues[key]; q != nil {
		if end != nil {
			q.lastEnd = *end
		}
		if q.shared {
			s.reschedule(q)
			return
		}
		s.setHeld(q, false)
		s.markReady(q)
	}
}

func (s *Service) settleAcquire(w *waiter, r *lock.Result) {
	q := w.queue
	w.reclaims = r.Status == lock.Reclaimed
	s.clearProposal(w)
	switch r.Status {
	case lock.Granted:
		s.setHeld(q, true)
		s.deliverGrant(w, r.Token)
		if q.shared {
			s.rescheduleShared(q)
		} else if q.waiters.len > 0 {
			s.block(q, r.Token, s.entry.Elapsed+w.lease)
		}
	case lock.Reclaimed:
		s.deliverGrant(w, r.Token)
		s.reschedule(q)
	case lock.Superseded:
		s.removeFromSession(w)
		s.answerAcquire(w, Answer{Outcome: Failed, Key: q.key, Owner: w.owner}, 0)
		s.reschedule(q)
	case lock.Skipped, lock.OtherZone, lock.JobsFull:
		outcome, why := jobAnswer(r.Status)
		s.removeFromSession(w)
		s.answerAcquire(w, Answer{Outcome: outcome, Key: q.key, Owner: w.owner}, why)
		s.reschedule(q)
	case lock.Held:
		// The key still has a grant, for example because a renewal was in flight when its lease
		// ended.
		s.requeue(w)
		s.reschedule(q)
	case lock.Exhausted:
		s.removeFromSession(w)
		s.observeUnanswered(w, 0, AcquireExhausted, 0)
		s.end(w.session, EndNotActive, "")
		s.markReady(q) // the next waiter gets the same result
	case lock.InGracePeriod:
		s.removeFromSession(w)
		s.answerAcquire(w, Answer{Outcome: Busy, Key: q.key, Owner: w.owner}, RefusedGracePeriod)
		s.markReady(q) // the next waiter gets the same result
	}
	s.dropIfEmpty(q)
}

// reschedule looks up the key's current grant to find out what the first waiter waits for: the end
// of that grant, or the next entry. It is needed when the outcome of an entry doesn't say.
func (s *Service) reschedule(q *queue) {
	g, held := s.current(q.key, s.entry.Elapsed)
	s.setHeld(q, held)
	if q.waiters.len == 0 || q.inReady.listed() || q.proposed.len > 0 {
		return
	}
	s.blocked.Remove(q)
	if w := q.waiters.first(); !w.fits(&g, held) && !(q.shared && w.state == arriving) {
		s.block(q, g.Token, g.Deadline)
	} else {
		s.markReady(q)
	}
}

// deliverGrant delivers a grant. If the session has left, it releases the grant instead.
func (s *Service) deliverGrant(w *waiter, token uint64) {
	if w.session.closed {
		if !w.stateless() {
			s.tokenRequests = append(s.tokenRequests, s.undelivered(w.queue.key, token, w.attempt))
		}
		s.observeUnanswered(w, token, AcquireGone, 0)
		return
	}
	s.removeFromSession(w)
	s.answerAcquire(w, Answer{Outcome: Granted, Key: w.queue.key, Token: token, Owner: w.owner}, 0)
}

// requeue returns a waiter whose key has another grant to its place. It answers the
// waiter instead if it can't wait any longer.
func (s *Service) requeue(w *waiter) {
	q := w.queue
	switch {
	case w.session.closed:
		s.observeUnanswered(w, 0, AcquireGone, 0)
	case w.cancelled || w.waitEnd <= s.now || s.draining: // always true for an immediate attempt
		outcome, why := TimedOut, Refusal(0)
		if s.draining {
			outcome, why = Busy, RefusedDraining
		}
		s.removeFromSession(w)
		s.answerAcquire(w, Answer{Outcome: outcome, Key: q.key, Owner: w.owner}, why)
	case s.lateRefusal(w) != 0:
		s.removeFromSession(w)
		s.answerAcquire(w, Answer{Outcome: Busy, Key: q.key, Owner: w.owner}, s.lateRefusal(w))
	default:
		s.setParked(w)
		s.enqueue(w)
	}
}

// answerAcquire reports and delivers the answer to an acquire. A cancelled acquire that is not
// granted gets TimedOut, whatever the reason.
func (s *Service) answerAcquire(w *waiter, a Answer, why Refusal) {
	if a.Outcome == TimedOut && s.periodDone(w) {
		a.Outcome = Skipped
	}
	result := acquireResults[a.Outcome]
	if w.cancelled && a.Outcome != Granted {
		a.Outcome, result, why = TimedOut, AcquireCancelled, 0
	}
	a.Sent = s.observeAcquire(w, a.Token, result, why)
	s.deliverAcquire(w.session, &a, &w.terms, why)
}
