package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

const (
	// spentTime is how long a claim stays spent. Linux gives up a TCP connection after about 16 minutes.
	spentTime = 20 * time.Minute
	// spentKept and statelessSpentKept are how many spent claims a leader remembers at least.
	spentKept          = 4096
	statelessSpentKept = 200_000
)

// spentClaims remembers the claims whose clients are done with them, so that a copy of their acquire that was
// delayed in the network doesn't get a grant that nobody wants. Its values are the times until which they count.
//
// Only a stateless client depends on it, because the number of an attempt reveals the late copies of the others. So
// it has a larger memory, which the much faster lock port doesn't fill.
type spentClaims struct {
	all, stateless recent[lock.Claim, time.Duration]
}

func newSpentClaims() spentClaims {
	return spentClaims{
		all:       recent[lock.Claim, time.Duration]{kept: spentKept},
		stateless: recent[lock.Claim, time.Duration]{kept: statelessSpentKept},
	}
}

// add records that session c has released or cancelled a claim.
func (spent *spentClaims) add(c *Session, claim lock.Claim, now time.Duration) {
	spent.all.set(claim, now+spentTime)
	if !c.extended { // a stateless client never is
		spent.stateless.set(claim, now+spentTime)
	}
}

// refuses reports whether an acquire is a late copy.
func (spent *spentClaims) refuses(w *waiter, now time.Duration) bool {
	return now < spent.all.get(w.claim) || w.stateless() && now < spent.stateless.get(w.claim)
}

// spendClaim refuses further copies of the acquire whose grant a release is about to end. It does so before the
// release is proposed, or a copy could get the key in the same entry.
func (s *Service) spendClaim(r *tokenRequest) {
	if !s.clustered && !s.claims.used { // the table has no claim, so save the look-up
		return
	}
	claim, leaseEnd := s.table.claimOf(r.key, r.token)
	if claim == (lock.Claim{}) {
		return
	}
	if r.forced == nil {
		s.claims.spent.add(r.session, claim, s.clock.now)
	} else {
		s.spendForcedClaim(r.key, claim, leaseEnd)
	}

	w := s.claims.waiting[claim]
	if w == nil || w.state == proposed { // that one precedes the release
		return
	}
	if s.claims.spent.refuses(w, s.clock.now) {
		s.finish(w, superseded)
	}
}

// spendForcedClaim is for an operator's release, which doesn't prove that the client has received the grant. It may
// still ask. So a later attempt stays valid, and a stateless client waits no longer than for the end of the lease.
func (s *Service) spendForcedClaim(key string, claim lock.Claim, leaseEnd time.Duration) {
	attempts := &s.claims.attempts
	attempts.set(claim, max(attempts.get(claim), s.table.attemptOf(key, claim)))

	stateless := &s.claims.spent.stateless
	stateless.set(claim, max(stateless.get(claim), leaseEnd))
}

// claimOf returns the claim of a grant, and when its lease ends. The claim is zero if there is none.
func (t *table) claimOf(key string, token uint64) (lock.Claim, time.Duration) {
	g, held := t.proposer.Current(key, t.clock.now)
	switch {
	case held && g.Token == token:
		return g.Claim, g.Deadline
	case g.Slots > 1:
		return t.claimOfShared(key, token)
	}
	return lock.Claim{}, 0
}

func (t *table) claimOfShared(key string, token uint64) (claim lock.Claim, leaseEnd time.Duration) {
	t.read(func(m *lock.Machine) {
		g, _ := m.Grant(key, token)
		claim, leaseEnd = g.Claim, t.clock.now+g.Deadline-m.Now()
	})
	return claim, leaseEnd
}
