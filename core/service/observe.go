package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// at converts a time of the service to wall-clock time.
func (s *Service) at(t time.Duration) time.Time { return s.clock.start.Add(t) }

// observeRedirected reports an acquire that the node did not serve.
func (s *Service) observeRedirected(a *arrival) {
	result := AcquireRedirected
	if a.session.closed {
		result = AcquireGone
	}
	if sent := s.observeArrival(a, result, 0, 0); sent != nil {
		sent()
	}
}

// observeArrival reports an acquire that never joined a queue.
func (s *Service) observeArrival(a *arrival, result AcquireResult, why Refusal, token uint64) (sent func()) {
	if s.observer == nil {
		return nil
	}
	s.acquireEvent = AcquireEvent{
		Key: a.Key, Owner: a.Owner, Holder: a.session.holder, Result: result, Refused: why, Token: token,
		Wait: a.Wait + a.waited(), Lease: a.Lease, At: s.at(a.parsedAt), Waited: s.now - a.parsedAt, Trace: a.trace, Attempt: a.attempt,
		Share: a.share(),
	}
	if a.space != nil {
		s.acquireEvent.Namespace = a.space.rules
	}
	if result == AcquireTimedOut && a.trace != (wire.Trace{}) {
		s.acquireEvent.Behind = s.behind(a.Key)
	}
	return s.reportAcquire()
}

// reportAcquire passes acquireEvent to the observer. A claim outlasts its attempts, so the end of one
// is not always a failure or a new grant.
func (s *Service) reportAcquire() (sent func()) {
	e := &s.acquireEvent
	switch {
	case e.Refused.Final():
		e.Result = AcquireRejected
	case e.Attempt == 0:
	case e.Result == AcquireUnknown, e.Refused == RefusedDraining, e.Refused == RefusedNotProposed:
		e.Result = AcquireInterrupted
	case e.Result == AcquireGranted && e.Reclaimed:
		e.Result = AcquireReclaimed
	}
	return s.observer.AcquireDecided(e)
}

// behind describes the grant or the cooldown that makes a key unavailable, if there is one.
func (s *Service) behind(key string) End {
	g, taken := s.current(key, s.now)
	e := End{Token: g.Token, Owner: g.Owner, Holder: g.Holder, Renewals: g.Renewals}
	if g.Cooling {
		e.Cooldown = s.cooldownLeft(&g)
	} else if taken {
		e.Held = max(0, s.now-g.Since)
	}
	return e
}

// observeUnanswered reports the end of an acquire that gets no answer.
func (s *Service) observeUnanswered(w *waiter, token uint64, result AcquireResult, why Refusal) {
	if sent := s.observeAcquire(w, token, result, why); sent != nil {
		sent()
	}
}

// observeAcquire reports the end of an acquire that was in a queue. It is called exactly once for
// each.
func (s *Service) observeAcquire(w *waiter, token uint64, result AcquireResult, why Refusal) (sent func()) {
	if w.inArrivals.listed() {
		s.arrivals.remove(&w.inArrivals)
		w.queue.space.waiters--
	}
	if s.observer == nil {
		return nil
	}
	q, e := w.queue, &s.acquireEvent
	*e = AcquireEvent{
		Key: q.key, Owner: w.owner, Holder: w.session.holder, Result: result, Refused: why, Token: token,
		Wait: w.waitEnd - w.waitStart, Lease: w.lease,
		At: s.at(w.parsedAt), Waited: s.now - w.parsedAt, Position: w.position,
		Trace: w.trace, Attempt: w.attempt, Reclaimed: w.reclaims && token != 0, Share: w.share(), Namespace: q.space.rules,
	}
	if w.proposedAt != 0 {
		e.Proposed = w.proposedAt - w.parsedAt
	}
	if token != 0 {
		e.Behind, e.Entry = q.lastEnd, s.settledEntry
		if q.lastEnd.At.Before(e.At) && q.lastEnd.Cooldown == 0 {
			e.Behind = End{} // that grant ended before the acquire arrived
		}
		if q.proposed.len == 0 {
			q.lastEnd = End{}
		}
	} else if e.Wait > 0 {
		e.Behind = s.behind(q.key)
	}
	return s.reportAcquire()
}

// observeRelease reports the end of a release. It returns the end of the grant for grantEnded, or nil
// without an observer.
func (s *Service) observeRelease(p *tokenRequest, r *lock.Result) *End {
	if s.observer == nil {
		return nil
	}
	e := &s.releaseEvent
	*e = ReleaseEvent{
		Key: p.key, Slots: r.Slots, Current: r.Status == lock.Released,
		End: End{
			Token: p.token, Owner: r.Owner, Holder: r.Holder, Renewals: r.Renewals, Forced: p.forced != nil && r.Status == lock.Released,
			At: s.at(s.now), Took: s.now - p.since, Held: r.Held, Entry: s.settledEntry, Cooldown: r.Left,
		},
	}
	if p.ext != nil {
		e.Trace, e.Report = p.ext.trace, p.ext.report
	}
	if p.session != nil {
		e.By, e.Namespace = p.session.holder, p.space.rules
	} else {
		e.Namespace = s.spaces.of(p.key).rules
	}
	s.observer.ReleaseDecided(e)
	return &e.End
}

// observeRenewal reports the end of a renewal.
func (s *Service) observeRenewal(p *proposal, cmd *lock.Command, r *lock.Result) {
	if s.observer == nil {
		return
	}
	s.observer.LeaseRenewed(&RenewEvent{
		Key: cmd.Key, Token: cmd.Token, Holder: p.session.holder, Lease: cmd.Lease, Current: r.Status == lock.Renewed,
		At: s.at(s.now), Took: s.now - p.since, Entry: s.settledEntry,
		Owner: r.Owner, Held: r.Held, Left: r.Left, Renewals: r.Renewals,
	})
}

// observeExpired reports an expired lease, and returns the same as observeRelease. now is the time of
// core/lock, like the times of the grant.
func (s *Service) observeExpired(g *lock.Grant, now time.Duration) *End {
	if s.observer == nil {
		return nil
	}
	lag := now - g.Deadline
	e := &LeaseEvent{Key: g.Key, Slots: g.Slots, Namespace: s.spaces.of(g.Key).rules, End: End{
		Token: g.Token, Owner: g.Owner, Holder: g.Holder, Renewals: g.Renewals, Expired: true, At: s.at(s.now),
		Held: now - g.Since, Lag: lag, Entry: s.settledEntry,
	}}
	if g.WallEnd != 0 { // it has a minimum
		e.Cooldown = s.behind(g.Key).Cooldown
	}
	s.observer.LeaseEnded(e)
	return &e.End
}
