package lock

import (
	"crypto/sha256"
	"slices"
	"time"
)

// Claim identifies an acquire that may be sent again. It is a hash of the client's secret, so logs
// and backups don't reveal that. The zero Claim means none.
type Claim [16]byte

// NewClaim returns the claim for a client's secret and the key to which it belongs.
func NewClaim(key string, secret [16]byte) Claim {
	var buf [len(secret) + MaxKey]byte
	sum := sha256.Sum256(append(append(buf[:0], secret[:]...), key...))
	return Claim(sum[:len(Claim{})])
}

// phase says whether a row of the table still has a holder.
type phase uint8

const (
	holding      phase = iota
	afterRelease       // cooling down
	afterExpiry        // cooling down for the rest of its minimum
)

// terms are what ClaimLevel adds to a row. Plain grants have none. Like a row, they never change.
type terms struct {
	claim     Claim
	attempt   uint32 // the last one that received the grant
	phase     phase
	stoppable bool
	reserved  bool          // see reserve.go
	minimum   time.Duration // machine time until which the key is unavailable anyway; 0 for none
	wallEnd   time.Duration // Unix time at which the minimum or the cooldown ends
	share     *Share        // nil if it is zero
	stop      *Stop         // may be nil
}

// allTerms returns a copy of the row's terms, which are zero if it has none.
func (g *grant) allTerms() terms {
	if g.terms == nil {
		return terms{}
	}
	return *g.terms
}

// with returns a copy of the row with other terms.
func (g *grant) with(t *terms) *grant {
	return &grant{key: g.key, owner: g.owner, holder: g.holder, since: g.since, lease: g.lease, renewals: g.renewals, terms: t}
}

func (g *grant) claimedBy(c Claim) bool { return g.terms != nil && g.terms.claim == c && c != Claim{} }

// termsOf returns the terms of a new grant.
func (m *Machine) termsOf(c *Command) *terms {
	if c.Kind == KindGrant {
		return nil
	}
	t := &terms{claim: c.Claim, attempt: c.Attempt, stoppable: c.Stoppable && c.Kind == KindHold}
	share := c.share()
	if share != (Share{}) {
		t.share = new(share)
	}
	if c.Cooldown > 0 && share.Slots <= 1 {
		t.minimum, t.wallEnd = m.clock.now+c.Cooldown, c.Wall+c.Cooldown
	}
	return t
}

// reclaim hands a current grant to a later attempt of its claim.
func (m *Machine) reclaim(old *grant, c *Command) Result {
	g := old.with(new(*old.terms))
	g.terms.attempt, g.owner, g.holder = c.Attempt, c.Owner, c.Holder
	r := m.extend(old, g, c.Lease)
	r.Status, r.Token = Reclaimed, g.token()
	return r
}

// revoke ends a grant or a cooldown, without regard to a minimum.
func (m *Machine) revoke(c *Command, out *Outcome) Result {
	g := m.findCurrent(m.row(c.Key, out), c.Token, c.Claim, out)
	if g == nil || c.Attempt != 0 && c.Attempt != g.allTerms().attempt {
		return Result{Status: NotCurrent}
	}
	var report Report // none for a grant that was cancelled or undelivered
	if c.Attempt == 0 && c.Claim == (Claim{}) {
		report.Ending = Revoked
	} else if g.reserved() { // its token has arrived, whatever became of a later copy of its acquire
		return Result{Status: NotCurrent}
	}
	r := m.result(g, Released)
	r.Job = m.endRun(g, report, 0)
	m.remove(g)
	if r.Token = g.token(); g.cooling() {
		r.Status = CooldownEnded
	}
	return r
}

// Attempt returns the last attempt that has received the claim's grant, or 0 if neither that grant nor
// its minimum is current.
func (m *Machine) Attempt(key string, claim Claim) uint32 {
	g := m.find(m.grants[key], 0, claim)
	if g == nil || m.expired(g) && g.terms.minimum <= m.clock.now {
		return 0
	}
	return g.terms.attempt
}

// eraseClaims makes sure that no grant is handed over again. Its release may be lost, and another
// client may have held the key since.
func (m *Machine) eraseClaims() {
	for _, old := range slices.Collect(m.leases.All()) {
		if t := old.allTerms(); t.claim != (Claim{}) {
			t.claim, t.attempt = Claim{}, 0
			m.replace(old, old.with(&t), old.DueAt())
		}
	}
}
