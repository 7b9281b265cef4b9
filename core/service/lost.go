package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// LostGrant is a client's request for a grant that the table has lost (lock.Machine.Lost). Any client can make
// one up, so it proves nothing.
type LostGrant struct {
	Key    string
	Token  uint64
	Client lock.Holder
}

// LossObserver receives the requests for lost grants. It is called concurrently, without the service's lock.
type LossObserver interface{ GrantLost(LostGrant) }

// lostFields says that a grant is not current, because the table has lost it.
var lostFields = &wire.Fields{Code: wire.CodeLost}

// forcedFields says that an admin has ended a grant.
var forcedFields = &wire.Fields{Code: wire.CodeForced}

// voidedFields says that a grace period after a crash has ended a grant.
var voidedFields = &wire.Fields{Code: wire.CodeGracePeriod}

// lossCausesKept is how many of each cause a node remembers at least.
const lossCausesKept = 16384

// losses knows why grants have ended early. Only the table's part of that outlasts a failover.
type losses struct {
	observer LossObserver // may be nil

	forced  recent[uint64, string]             // the keys of the grants that an admin has ended, by fencing token
	voided  recent[uint64, string]             // likewise, those whose last renewal a grace period has refused
	refused recent[lock.Holder, time.Duration] // the machine time at which a connection's client token was revoked

	table     *table
	evictions *evictions
	out       *outbox
}

func newLosses(observer LossObserver, t *table, e *evictions, out *outbox) losses {
	l := losses{observer: observer, table: t, evictions: e, out: out}
	l.forced.kept, l.voided.kept, l.refused.kept = lossCausesKept, lossCausesKept, lossCausesKept
	return l
}

// TokenRevoked records that session c is being closed because its client token is no longer valid. That explains the
// expiry of its grants, which the client can't report with that token.
func (s *Service) TokenRevoked(c *Session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.table.read(func(m *lock.Machine) { s.losses.refused.set(c.holder, m.Now()) })
}

// whyExpired returns the reason for an expiry, or 0 if only the holder can know it.
func (l *losses) whyExpired(g *lock.Grant) wire.Loss {
	refusedAt, renewedAt := l.refused.get(g.Holder), g.Deadline-g.Lease
	if refusedAt != 0 && renewedAt <= refusedAt && refusedAt < g.Deadline {
		return wire.LossRefused
	}
	return 0
}

// renewed notes that a grant has outlasted the grace period, if that had refused one of its renewals.
func (l *losses) renewed(token uint64) {
	if l.voided.get(token) != "" {
		l.voided.set(token, "")
	}
}

// explain returns the fields that tell session c why a grant is not current. It reports a lost one.
func (l *losses) explain(c *Session, key string, token uint64) *wire.Fields {
	if token == 0 { // a cancel
		return noFields
	}
	if l.forced.get(token) == key || l.evictions.find(key, token) != nil {
		return forcedFields
	}
	var lost bool
	l.table.read(func(m *lock.Machine) { lost = m.Lost(key, token) })
	if !lost && l.voided.get(token) == key {
		return voidedFields
	}
	if !lost {
		return noFields
	}

	if l.observer != nil {
		grant := LostGrant{key, token, c.holder}
		l.out.afterUnlock(func() { l.observer.GrantLost(grant) })
	}
	return lostFields
}
