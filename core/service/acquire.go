package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// Acquire is an acquire request.
type Acquire struct {
	Key   string
	Owner uint64        // opaque; returned in the answer
	Wait  time.Duration // the longest time in the queue; 0 means one immediate attempt
	Lease time.Duration
	// Ext has the other fields of an extended request, which must be valid. The service doesn't keep it.
	Ext *wire.Fields
	// Crowded means that few connections are left. A session then can't start to wait with a claim.
	Crowded bool
	// Stateless is for a claim whose client doesn't count attempts, so it may have accepted any earlier answer.
	// The service counts them, and never releases the grant as undelivered. Neither may the caller. In
	// the grant's answer, Ext.Waited is the time from the call to the start of the lease.
	Stateless bool
}

// arrival is an acquire that has not joined a queue.
type arrival struct {
	Acquire
	terms
	session  *Session
	space    *space
	parsedAt time.Duration // of its first attempt
}

// Acquire handles an acquire of session c. The answer is delivered during the call or later.
// If the node does not serve, Acquire ends the session instead. It blocks while the node is
// elected and does not serve yet, and while an earlier attempt of its claim is in flight.
func (s *Service) Acquire(c *Session, request Acquire) {
	a := &arrival{Acquire: request, terms: termsOf(&request), session: c}
	s.lock(c)
	defer s.unlock()
	a.parsedAt = s.now - a.waited()
	if a.stateless() {
		a.options.arrivedAt = s.now
	}
	if (s.servingState != serving || c.ended) && !s.await(c, kindAcquire) || !s.awaitTable(c, a.Key, &a.terms) {
		s.observeRedirected(a)
		return
	}
	if a.options != nil && a.options.Job {
		s.prepareRun(a)
	}
	switch a.space = s.spaces.of(a.Key); {
	case !a.space.mayLock(c):
		s.answerArrival(a, Busy, RefusedDenied, 0)
	case a.claimed() && !s.draining && !s.hasLevel(c, a.Owner, s.kindOf(&a.terms)):
	case a.claimed() && !s.supersede(&a.terms, a.Key):
		s.answerArrival(a, Failed, 0, 0)
	default:
		s.place(a)
		s.arm()
	}
}

// waited returns how long earlier attempts have waited.
func (a *arrival) waited() time.Duration {
	if a.Ext == nil || a.Wait == 0 {
		return 0
	}
	return a.Ext.Waited
}

// place rejects, grants or queues an acquire.
func (s *Service) place(a *arrival) {
	q := s.queues[a.Key]
	current, held := s.proposer.Current(a.Key, s.now)
	held = held && !s.overdue(&current)
	own := a.claimed() && (current.Claim == a.claim || a.attempt > 1 && s.attemptOf(&a.terms, a.Key) != 0)
	waits := !a.fits(&current, held) || q != nil && (q.parked > 0 || a.slots() == 1)
	if outcome, why := s.admit(a, q, held, waits, own); outcome != admitted {
		s.answerArrival(a, outcome, why, 0)
		return
	}
	if q == nil && !held && s.grantAtOnce(a) {
		return
	}
	w := &waiter{
		session: a.session, owner: a.Owner, lease: a.Lease, terms: a.terms, reclaims: own,
		parsedAt: a.parsedAt, waitStart: s.now - a.waited(), waitEnd: s.now + a.Wait,
	}
	w.stamp = s.stampOf(w.stamp)
	first := q == nil
	if first {
		if q = s.addQueue(a.Key, a.space, held); current.Cooling && !own {
			q.lastEnd = s.behind(a.Key)
		}
	}
	q.shared = q.shared || a.slots() > 1 || current.Slots > 1
	q.periods = q.periods || a.hasPeriod()
	if !own && waits {
		if s.park(q, w); first {
			s.block(q, current.Token, current.Deadline)
		} else if q.waiters.first() == w {
			s.rescheduleShared(q)
		}
		return
	}
	s.arrive(q, w)
	s.addToSession(w)
	// An extended wait can be shorter than a commit. Its timeout would say that another client has the key.
	if a.Wait > 0 && !a.extended {
		s.waits.Add(w, w.waitEnd, uint64(w.waitStart)) // it can time out until its grant is proposed
	}
	s.proposeNext()
}

// answerArrival answers an acquire that never joins a queue.
func (s *Service) answerArrival(a *arrival, outcome Outcome, why Refusal, token uint64) {
	answer := Answer{Outcome: outcome, Key: a.Key, Token: token, Owner: a.Owner}
	answer.Sent = s.observeArrival(a, acquireResults[outcome], why, token)
	s.deliverAcquire(a.session, &answer, &a.terms, why)
}

// addTerms turns a grant into a claim if the acquire has one.
func (s *Service) addTerms(grant *lock.Command, t *terms) {
	if t.claimed() {
		grant.Kind, grant.Claim, grant.Attempt = s.kindOf(t), t.claim, t.attempt
		s.setCooldown(grant, t.minimum)
		if grant.Kind != lock.KindClaim {
			grant.Options = &t.options.Options
		}
	}
}
