package service

import (
	"bytes"
	"encoding/binary"
	"math"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

const (
	// Regroup is how long a new leader grants nothing to claims that can wait. Otherwise the first
	// waiter to return would overtake the others.
	Regroup = 50 * time.Millisecond
	// attemptsKept is for how many resent or cancelled claims a leader remembers the last attempt.
	attemptsKept = 4096
	// cancelledAttempt supersedes all attempts.
	cancelledAttempt = math.MaxUint32
)

// attempts remembers the last attempts of claims, so that an earlier one that was delayed in the network
// doesn't get a grant that nobody wants. It forgets the older half when the newer one is full.
type attempts struct{ newer, older map[lock.Claim]uint32 }

func (a *attempts) last(c lock.Claim) uint32 { return max(a.newer[c], a.older[c]) }

func (a *attempts) set(c lock.Claim, attempt uint32) {
	if a.newer == nil || len(a.newer) == attemptsKept {
		a.older, a.newer = a.newer, make(map[lock.Claim]uint32)
	}
	a.newer[c] = attempt
}

// awaitTable blocks until the table shows what an acquire must know: whether an earlier attempt has the
// grant, and how much of a quota is used. It returns false like await.
func (s *Service) awaitTable(c *Session, key string, t *terms) bool {
	resent := t.attempt > 1 || t.stateless()
	for !s.draining && (s.outcomeLost && (resent || s.spaces.of(key).limitsLocks()) || resent && s.inTheWay(s.queues[key], t)) {
		// The next entry may be sealed before this call runs again. It can't contain that grant forever:
		// a waiter is not proposed again while another grant is current.
		s.wait(c)
		if !s.await(c, kindAcquire) {
			return false
		}
	}
	return true
}

// inTheWay reports whether the entry in flight has an earlier attempt of a claim, or takes the head of
// the queue from its grant. q may be nil.
func (s *Service) inTheWay(q *queue, t *terms) bool {
	if q == nil || q.proposed.len == 0 {
		return false
	}
	for w := range q.proposed.all() {
		if w.claim == t.claim {
			return true
		}
	}
	return !q.shared && s.attemptOf(t, q.key) != 0
}

// attemptOf returns the attempt of a claim that has the key in the table, or 0. A lease that expires
// with the next entry counts, because its minimum may follow.
func (s *Service) attemptOf(t *terms, key string) (attempt uint32) {
	claim := t.claim
	s.read(func(m *lock.Machine) { attempt = m.Attempt(key, claim) })
	return attempt
}

// supersede makes an attempt the latest of its claim, in the place of a waiting one. It returns false
// if the attempt is not the latest.
func (s *Service) supersede(t *terms, key string) bool {
	old, last := s.claims[t.claim], s.attempts.last(t.claim)
	if old != nil {
		last = max(last, old.attempt)
	}
	if t.stateless() {
		t.attempt = min(max(last, s.attemptOf(t, key)), cancelledAttempt-1) + 1
	}
	if t.attempt <= last {
		return false
	}
	if t.attempt > 1 {
		s.attempts.set(t.claim, t.attempt)
	}
	if old != nil && old.state != proposed { // it is only proposed if the node drains, and rejects this one
		t.stamp = old.stamp
		s.refuse(old, Failed, 0)
	}
	return true
}

// CancelClaim withdraws the waiter of a claim, on whichever session, and ends its grant. It blocks like
// Release.
func (s *Service) CancelClaim(c *Session, id uint64, key string, secret wire.Claim) {
	s.submit(tokenRequest{session: c, key: key, revoke: true, ext: &tokenTerms{id: id, claim: lock.NewClaim(key, secret)}}, kindRelease)
}

// withdraw cancels the waiter of a claim, and all attempts that are still on their way.
func (s *Service) withdraw(claim lock.Claim) {
	s.attempts.set(claim, cancelledAttempt)
	if w := s.claims[claim]; w != nil && !w.cancelled {
		s.cancel(w)
	}
}

// stampOf returns the stamp that a client has presented, or one after all earlier ones. The era orders
// the stamps of different leaders without comparing their clocks.
func (s *Service) stampOf(presented wire.Stamp) (stamp wire.Stamp) {
	s.lastStamp++
	binary.BigEndian.PutUint64(stamp[:], s.era)
	binary.BigEndian.PutUint64(stamp[8:], s.lastStamp)
	if presented != (wire.Stamp{}) && before(presented, stamp) {
		return presented
	}
	return stamp
}

func before(a, b wire.Stamp) bool { return bytes.Compare(a[:], b[:]) < 0 }

// regrouping reports whether the grant for a waiter must wait for the end of Regroup.
func (s *Service) regrouping(w *waiter) bool {
	return s.now < s.regroupEnd && w.claimed() && !w.reclaims && w.waitEnd > w.waitStart
}
