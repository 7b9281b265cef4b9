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
	// attemptsKept is for how many resent, cancelled or dropped claims a leader remembers the last attempt.
	attemptsKept = 4096
	// cancelledAttempt supersedes all attempts.
	cancelledAttempt = math.MaxUint32
)

// claims finds the waiter of a claim, knows its last attempt, and issues the stamps that order the queues.
//
// Invariant: waiting has the latest attempt of each claim, while that is undecided and its session is open. An attempt
// only gets in if it is later than all that this leader remembers. Each new stamp is after all earlier ones, also
// those of earlier leaders, because the era rises with each epoch.
type claims struct {
	waiting map[lock.Claim]*waiter
	// attempts has the last attempts, so that an earlier one that was delayed in the network doesn't get a
	// grant that nobody wants.
	attempts recent[lock.Claim, uint32]
	// dropped has the claims that an admin has removed from a queue. Their clients may have missed the answer, for
	// example between two polls.
	dropped recent[lock.Claim, bool]
	spent   spentClaims
	used    bool // an acquire has had a claim

	era, lastStamp uint64
}

func newClaims() claims {
	return claims{
		waiting:  make(map[lock.Claim]*waiter),
		attempts: recent[lock.Claim, uint32]{kept: attemptsKept},
		dropped:  recent[lock.Claim, bool]{kept: attemptsKept},
		spent:    newSpentClaims(),
	}
}

func (c *claims) add(w *waiter) {
	if w.claimed() {
		c.waiting[w.claim] = w
	}
}

func (c *claims) remove(w *waiter) {
	if w.claimed() && c.waiting[w.claim] == w {
		delete(c.waiting, w.claim)
	}
}

// lastAttempt returns the latest attempt of a claim that this leader remembers, or 0.
func (c *claims) lastAttempt(claim lock.Claim) uint32 {
	last := c.attempts.get(claim)
	if w := c.waiting[claim]; w != nil {
		last = max(last, w.attempt)
	}
	return last
}

// nextAttempt numbers an attempt for a stateless client. inTable is the attempt that has the grant, or 0. For a
// cancelled claim, the result is not later than lastAttempt.
func (c *claims) nextAttempt(claim lock.Claim, inTable uint32) uint32 {
	last := max(c.lastAttempt(claim), inTable)
	return min(last, cancelledAttempt-1) + 1
}

// stampOf returns the stamp that a client has presented, or one after all earlier ones. The era orders
// the stamps of different leaders without comparing their clocks.
func (c *claims) stampOf(presented wire.Stamp) (stamp wire.Stamp) {
	c.lastStamp++
	binary.BigEndian.PutUint64(stamp[:], c.era)
	binary.BigEndian.PutUint64(stamp[8:], c.lastStamp)
	if presented != (wire.Stamp{}) && before(presented, stamp) {
		return presented
	}
	return stamp
}

func before(a, b wire.Stamp) bool { return bytes.Compare(a[:], b[:]) < 0 }

// inTheWay reports whether the entry in flight has an earlier attempt of a resent claim, or takes the head of
// the queue from its grant.
func (s *Service) inTheWay(w *waiter) bool {
	q := s.queues.find(w.key)
	if q == nil || q.proposed.len == 0 {
		return false
	}
	for other := range q.proposed.all() {
		if other.claim == w.claim {
			return true
		}
	}
	return !q.shared && s.table.attemptOf(w.key, w.claim) != 0
}

// supersede makes an attempt the latest of its claim. It ends an earlier one that waits, and inherits its place
// and its ID.
func (s *Service) supersede(w *waiter) {
	s.claims.used = true
	if w.attempt > 1 {
		s.claims.attempts.set(w.claim, w.attempt)
	}
	earlier := s.claims.waiting[w.claim]
	if earlier != nil && earlier.state != proposed { // it is only proposed if the node drains, and rejects w
		w.stamp, w.id = earlier.stamp, earlier.id
		w.continueCall(earlier)
		s.finish(earlier, superseded)
	}
	wasOpen := s.events.calls.resume(w.claim)
	w.resumes = w.resumes || wasOpen
}

// CancelClaim withdraws the waiter of a claim, on whichever session, and ends its grant. It blocks like
// Release.
func (s *Service) CancelClaim(c *Session, id uint64, key string, secret wire.Claim) {
	ext := &tokenTerms{id: id, claim: lock.NewClaim(key, secret)}
	s.submit(&tokenRequest{session: c, key: key, revoke: true, ext: ext}, kindRelease)
}

// withdraw cancels the waiter of a claim, and all attempts that are still on their way.
func (s *Service) withdraw(c *Session, claim lock.Claim) {
	s.claims.attempts.set(claim, cancelledAttempt)
	s.claims.spent.add(c, claim, s.clock.now)
	if w := s.claims.waiting[claim]; w != nil && !w.cancelled {
		s.cancel(w)
	}
	s.events.calls.cancel(claim)
}
