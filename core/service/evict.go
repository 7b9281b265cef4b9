package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/internal/due"
	"github.com/ticketing-io/ticketing/core/lock"
)

// Eviction is the state of an admin's release that waits for the holder.
type Eviction struct {
	Left time.Duration // until the lease ends
	// Over is closed when the grant has ended or become a reservation, or this node has stopped serving.
	// Evict then says which.
	Over <-chan struct{}
}

// eviction is a grant that is no longer renewed.
type eviction struct {
	due.Slot // in evictions.ends; due when the lease ends, or earlier if a renewal was in flight
	key      string
	token    uint64
	claim    lock.Claim // may be zero
	told     bool       // the holder was told that its grant has ended
	over     chan struct{}
}

// evictions has the grants that an admin has ended, and whose holders may still be working. Only the leader knows them.
//
// Invariant: each is in byToken, and in byClaim if it has a claim. It is in ends until its lease is over. It is
// removed when an entry that ends its grant is settled, so the limit of grants bounds their number.
type evictions struct {
	byToken map[uint64]*eviction
	byClaim map[lock.Claim]*eviction
	ends    due.Queue[*eviction]

	lastEntry  uint64        // the number of the last entry from sealEvictions
	yieldAfter time.Duration // when the clients that such entries hold up get their turn, or never
}

// maxEvictionDelay is how long a series of entries for evictions may go on while clients wait.
const maxEvictionDelay = 500 * time.Millisecond

func newEvictions() evictions {
	return evictions{byToken: make(map[uint64]*eviction), byClaim: make(map[lock.Claim]*eviction), yieldAfter: never}
}

// find returns nil unless the grant is being evicted.
func (all *evictions) find(key string, token uint64) *eviction {
	e := all.byToken[token]
	if e == nil || e.key != key {
		return nil
	}
	return e
}

func (all *evictions) add(g *lock.Grant) *eviction {
	e := &eviction{key: g.Key, token: g.Token, claim: g.Claim, over: make(chan struct{})}
	all.byToken[e.token] = e
	if e.claim != (lock.Claim{}) {
		all.byClaim[e.claim] = e
	}
	all.ends.Add(e, g.Deadline, e.token)
	return e
}

// remove does nothing unless the grant is being evicted.
func (all *evictions) remove(token uint64) {
	e := all.byToken[token]
	if e == nil {
		return
	}
	delete(all.byToken, token)
	delete(all.byClaim, e.claim)
	all.ends.Remove(e)
	close(e.over)
}

func (all *evictions) removeAll() {
	for token := range all.byToken {
		all.remove(token)
	}
}

// removeEnded is for the grants that a lost entry may have ended or reserved.
func (all *evictions) removeEnded(t *table) {
	for token, e := range all.byToken {
		g, exists := t.grant(e.key, token)
		if !exists || g.Reserved {
			all.remove(token)
		}
	}
}

// grant returns a grant, with its Deadline in the time of the service. It exists until an entry has removed it.
func (t *table) grant(key string, token uint64) (g lock.Grant, exists bool) {
	t.read(func(m *lock.Machine) {
		g, exists = m.Grant(key, token)
		g.Deadline += m.Elapsed() - m.Now()
	})
	return g, exists
}

// Evict ends a grant for an admin without creating a second holder. It refuses further renewals, and frees the key
// when the holder has released it or its lease is over. A new leader knows nothing of that, so call it again there.
//
// It fails with ErrNotCurrent once the grant is gone, or with ErrReserved or ErrNotServing.
// Repeating it changes nothing.
func (s *Service) Evict(key string, token uint64) (Eviction, error) {
	s.lock(nil)
	defer s.unlock()
	if !s.role.serves() {
		return Eviction{}, ErrNotServing
	}
	g, exists := s.table.grant(key, token)
	if !exists {
		return Eviction{}, ErrNotCurrent
	}
	if g.Reserved {
		return Eviction{}, ErrReserved
	}

	e := s.evictions.find(key, token)
	if e == nil {
		e = s.evictions.add(&g)
		if g.Claim != (lock.Claim{}) {
			s.spendForcedClaim(key, g.Claim, g.Deadline)
		}
		s.watches.hurry(key, token)
	}
	return Eviction{Left: max(0, g.Deadline-s.clock.now), Over: e.over}, nil
}

// Evicts reports whether Evict has been called for a grant that still exists.
func (s *Service) Evicts(key string, token uint64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.evictions.find(key, token) != nil
}

// applyEviction changes a holder's request that is being sealed, if its grant is being evicted.
func (s *Service) applyEviction(r *tokenRequest) {
	e := s.evictions.find(r.key, r.token)
	if e == nil || r.session == nil {
		return
	}
	switch {
	case r.preventsRepeat(): // it stays an ordinary release
	case r.renews(), r.workMayGoOn():
		r.void, e.told = true, true
	case e.told:
		r.evicted, r.wasHeld, r.revoke = true, true, s.table.needsRevoke(r.key)
	}
}

// workMayGoOn reports whether a release says that the lock was given up, but not that the work has ended.
func (r *tokenRequest) workMayGoOn() bool { return r.ext != nil && r.ext.gaveUp && r.ext.idle == 0 }

// preventsRepeat reports whether a release keeps others from repeating the work.
func (r *tokenRequest) preventsRepeat() bool {
	return r.ext != nil && (r.ext.report.Ending.Success() || r.ext.report.Leftover() != 0 || r.ext.cooldown > 0)
}

// sealEvictions builds an entry that releases the evicted grants whose leases are over. It returns false if it has
// built none.
//
// The entry is dated just before the first of these leases ended, so that the table records an admin's release and not
// an expiry. It has no other commands, because a lease that began at that time would end too early. If such entries
// keep clients waiting for maxEvictionDelay, the next entry is the clients', and a lease that is over simply expires.
func (s *Service) sealEvictions() bool {
	if s.evictions.ends.Len() == 0 || s.flight.lost {
		return false
	}
	clientsWait := !s.backlog.empty() || s.queues.ready.len > 0
	if !clientsWait || s.evictions.lastEntry != s.flight.number {
		s.evictions.yieldAfter = never
	}
	if clientsWait {
		s.evictions.yieldAfter = min(s.evictions.yieldAfter, s.clock.now+maxEvictionDelay)
	}
	if s.evictions.yieldAfter <= s.clock.now {
		return false
	}
	list, firstEnd := s.takeDueEvictions()
	if len(list) == 0 {
		return false
	}

	s.flight.begin(max(firstEnd-1, s.flight.entry.Elapsed))
	s.evictions.lastEntry = s.flight.number
	for _, e := range list {
		r := tokenRequest{key: e.key, token: e.token, since: s.clock.now, forced: func(bool, error) {}}
		r.revoke = s.table.needsRevoke(e.key)
		s.usage.countTokenRequest(&r, 1)
		s.table.writeTokenRequest(s.flight.addTokenRequest(&r), &r)
	}
	return true
}

// takeDueEvictions returns up to maxRound evictions whose leases are over, and when the first of these ended.
func (s *Service) takeDueEvictions() (list []*eviction, firstEnd time.Duration) {
	ends := &s.evictions.ends
	firstEnd = s.clock.now
	for range maxRound {
		e, ok := ends.First()
		if !ok || e.DueAt() > s.clock.now {
			break
		}
		ends.Remove(e)
		g, exists := s.table.grant(e.key, e.token)
		switch {
		case !exists:
			s.evictions.remove(e.token)
		case g.Deadline > s.clock.now:
			ends.Add(e, g.Deadline, e.token)
		default:
			list = append(list, e)
			firstEnd = min(firstEnd, g.Deadline)
		}
	}
	return list, firstEnd
}
