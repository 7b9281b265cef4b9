package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// settle applies the outcome of the entry in flight and answers its requests.
func (s *Service) settle(out *lock.Outcome) {
	s.flight.phase = landed
	s.summarize()
	s.countChanges(out)
	if s.clustered {
		s.events.entry = EntryInfo{Index: out.Index, Term: out.Term, Commands: len(s.flight.entry.Commands)}
	}
	s.reportRuns(out)
	for i := range out.Ended {
		g := &out.Ended[i]
		end := s.events.expiry(g, out.Now, s.usage.spaces.of(g.Key), s.losses.whyExpired(g))
		s.profile.grantEnded(g.Key, g.Token, out.Now-g.Since)
		s.grantEnded(g.Key, end)
		delete(s.sources, g.Token)
		s.evictions.remove(g.Token)
		s.endSilentHolder(g)
	}
	for _, key := range out.Cooled {
		s.profile.vacancyChanged(key)
		s.grantEnded(key, nil)
	}
	for i := range out.Results {
		p, r := &s.flight.proposals[i], &out.Results[i]
		switch {
		case p.waiter != nil:
			s.settleAcquire(p.waiter, r)
		case p.done != nil:
			s.out.answerOrder(p.done, *r, nil)
		case p.ofJob != nil:
			s.settleJobRequest(p.ofJob, r)
		case p.request.renews():
			s.settleRenewal(&p.request, r)
		case p.isTokenRequest():
			s.settleRelease(&p.request, r)
		}
	}
	for _, key := range out.Intervened {
		s.intervened(key)
	}
	s.reportDropped(out.Dropped)
	s.flight.answerProbes(&s.out)
	s.watches.answer(out, &s.flight)
	if s.flight.lost {
		s.recheckQueues()
	}
}

// countChanges updates the use of the namespaces after an entry.
func (s *Service) countChanges(out *lock.Outcome) {
	if !s.usage.spaces.configured() {
		return
	}
	if s.usage.stale || s.flight.lost {
		s.recountSpaces()
	} else {
		s.usage.countRows(out.Changes)
	}
}

// grantEnded records that a grant of a key has ended, and makes its first waiter ready if it fits. end may be nil.
func (s *Service) grantEnded(key string, end *End) {
	s.marks.add(key)
	q := s.queues.find(key)
	if q == nil {
		return
	}
	if end != nil {
		q.lastEnd = *end
	}
	if q.shared {
		s.reschedule(q)
		return
	}
	s.usage.setHeld(q, false)
	s.queues.markReady(q)
}

// settleAcquire ends a proposed acquire with the table's result, or lets it wait again. Then it decides what the
// rest of the queue waits for.
func (s *Service) settleAcquire(w *waiter, r *lock.Result) {
	q, deadline := w.queue, s.flight.entry.Elapsed+w.lease
	w.reclaims = r.Status == lock.Reclaimed
	if r.Status == lock.Held { // for example, a renewal was in flight when the lease ended, or the job is paused
		s.requeue(w)
	} else {
		s.finish(w, verdictOf(r))
	}
	if q.empty() { // finish has dropped it
		return
	}
	if r.Token != 0 && q.proposed.len == 0 {
		q.lastEnd = End{}
	}

	switch r.Status {
	case lock.Granted:
		s.usage.setHeld(q, true)
		if q.shared {
			s.rescheduleShared(q)
		} else {
			s.queues.block(q, r.Token, deadline)
		}
		if r.Job { // at its release, the next grant would be in the same entry
			s.endFutileWaits(q.key)
		}
	case lock.Exhausted, lock.InGracePeriod:
		s.queues.markReady(q) // the next waiter gets the same result
	default:
		s.reschedule(q)
	}
}

// verdictOf translates the result of a grant, other than lock.Held.
func verdictOf(r *lock.Result) verdict {
	switch r.Status {
	case lock.Granted, lock.Reclaimed:
		return granted(r)
	case lock.Superseded:
		return superseded
	case lock.Skipped:
		return skipped
	case lock.OtherZone:
		return busy(RefusedZone)
	case lock.JobsFull:
		return busy(RefusedJobs)
	case lock.InGracePeriod:
		return busy(RefusedGracePeriod)
	case lock.Exhausted:
		return exhausted
	}
	panic("service: unknown result of a grant")
}

func (s *Service) settleRelease(request *tokenRequest, r *lock.Result) {
	request.token = max(request.token, r.Token) // a cancel has none
	if request.space == nil {
		request.space = s.usage.spaces.of(request.key)
	}
	outcome, fields := Released, noFields
	switch r.Status {
	case lock.Released:
		// If the key cools down, the grant for its first waiter fails, and requeue puts that back.
		end := s.events.release(request, r)
		s.profile.grantEnded(request.key, request.token, r.Held)
		s.grantEnded(request.key, end)
		delete(s.sources, request.token)
		s.evictions.remove(request.token)
		if request.byAdmin() {
			s.losses.forced.set(request.token, request.key)
		}
		if x := request.ext; x != nil && (x.report.Ending.Success() || x.report.Leftover() != 0) {
			s.endFutileWaits(request.key)
		}
	case lock.RecordedLate:
		s.events.release(request, r)
		s.endFutileWaits(request.key)
		fields = lateFields
	case lock.Cooling:
		s.events.repeat(request)
		fields = s.table.releasedFields(request)
	case lock.Refused:
		outcome, fields = Failed, sharedCooldownFields
	case lock.CooldownEnded:
		s.profile.vacancyChanged(request.key)
		s.grantEnded(request.key, nil)
	case lock.NotCurrent:
		outcome = NotCurrent
		if !request.revoke {
			s.events.release(request, r)
		}
	}
	s.answerTokenRequest(request, outcome, fields)
}

func (s *Service) settleRenewal(request *tokenRequest, r *lock.Result) {
	switch {
	case r.Status == lock.InGracePeriod && request.ext != nil: // the basic frames have no such answer
		s.answerTokenRequest(request, Busy, s.table.busyFields(RefusedGracePeriod))
		return
	case r.Status == lock.Refused:
		s.answerTokenRequest(request, Failed, unreservableFields)
		return
	case !request.void: // that one isn't late, so it must not look like an overlap
		s.events.renewal(request, r)
	}
	if r.Status != lock.Renewed {
		s.answerTokenRequest(request, NotCurrent, nil)
		return
	}

	s.sources.note(request)
	s.losses.renewed(request.token)
	s.grantExtended(request.key, request.token, s.flight.entry.Elapsed+r.Left)
	fields := withStop(noFields, r.Stop)
	if r.Reserved {
		s.evictions.remove(request.token) // it began while the reservation was in flight
		fields = withReserve(fields, wholeMilliseconds(r.Left))
	}
	s.answerTokenRequest(request, Renewed, fields)
}

// grantExtended makes the waiters of a renewed key wait for the new deadline. If the first waiter is
// already ready, its grant fails with lock.Held, and requeue puts it back.
func (s *Service) grantExtended(key string, token uint64, deadline time.Duration) {
	s.marks.add(key)
	q := s.queues.find(key)
	if q == nil {
		return
	}
	if q.shared {
		s.rescheduleShared(q)
	} else if q.blocked() {
		s.queues.block(q, token, deadline)
	}
}

// recheckQueues reschedules all queues when an entry has been applied after a lost one. The log has
// an order, so by now the lost entry has been applied, or it never will be. Without this, a waiter
// could wait for the end of a grant that no longer exists.
func (s *Service) recheckQueues() {
	s.flight.lost = false
	clear(s.sources) // the lost entry may have ended any grant
	s.evictions.removeEnded(&s.table)
	s.marks.missAll()
	s.profile.readAllHolders()
	s.adoptWatchedRuns()
	for _, q := range s.queues.byKey {
		s.endFutileWaits(q.key)
		s.skipPaused(q)
		s.reschedule(q)
	}
}
