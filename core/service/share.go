package service

import "github.com/ticketing-io/ticketing/core/lock"

// The table decides each grant. The functions here predict that for a queue whose key can have several
// holders, so that all who fit enter with one entry, and nobody else is proposed.

// holdersOf returns how many places of a key its current grants or its cooldown take.
func holdersOf(g *lock.Grant, held bool) int {
	if !held {
		return 0
	}
	return max(1, g.Holders)
}

// fits reports whether the key has room for an acquire.
func (t *terms) fits(g *lock.Grant, held bool) bool {
	return lock.Fits(holdersOf(g, held), g.Slots, t.slots())
}

// sealShared proposes grants for the head of a ready queue, up to the first waiter that doesn't fit.
func (s *Service) sealShared(q *queue) {
	g, held := s.current(q.key, s.now)
	holders, limit, leaving := max(0, holdersOf(&g, held)-q.leaving), g.Slots, q.leaving > 0
	if q.leaving = 0; holders == 0 {
		limit = lock.Unlimited
	}
	// If a grant fails, all after it must fail too, or they would overtake it. So slots never rise in an entry.
	highest, fresh := uint32(lock.Unlimited), 0
sealing:
	for w := q.waiters.first(); w != nil && len(s.entry.Commands) < maxCommands && !s.regrouping(w); w = q.waiters.first() {
		// The first grant of a key that is free, or that must become free for it, is already counted. A lost entry may still add holders.
		counted := fresh == 0 && (g.Holders == 0 && !s.outcomeLost || w.slots() == 1)
		fits, full := lock.Fits(holders, limit, w.slots()), s.lockRefusal(q)
		switch {
		case w.reclaims && s.attemptOf(&w.terms, q.key) != 0:
			s.proposeGrant(w)
		case w.reclaims: // its grant has ended meanwhile
			s.unclaim(w)
		case !fits && fresh == 0 && !leaving:
			s.parkArriving(w)
			break sealing
		case !fits, w.slots() > highest, !counted && (s.outcomeLost || full != 0 && leaving):
			break sealing // the outcome of this entry will tell
		case !counted && full != 0:
			s.refuse(w, Busy, full)
		default:
			if s.proposeGrant(w); !counted {
				s.reserve(q, 1)
			}
			holders, limit, highest, fresh = holders+1, min(limit, w.slots()), w.slots(), fresh+1
		}
	}
	s.rescheduleShared(q)
}

// unclaim moves an acquire from the head of its queue to the place of its stamp.
func (s *Service) unclaim(w *waiter) {
	q := w.queue
	q.waiters.remove(&w.inQueue)
	if w.reclaims = false; q.parked == 0 {
		s.enqueue(w)
		return
	}
	s.freeAcquireSlot(w)
	s.requeue(w)
}

// lockRefusal returns why a key can't get a further holder, or 0. The gate doesn't count, because it only
// rejects acquires when they arrive.
func (s *Service) lockRefusal(q *queue) Refusal {
	switch {
	case q.space.locksFull():
		return RefusedLockQuota
	case s.activeKeys() >= s.limits.Keys:
		return RefusedKeys
	}
	return 0
}

// reserve counts further grants in progress.
func (s *Service) reserve(q *queue, n int) {
	q.reserved += n
	q.space.locks += n
	s.reserved += n
}

// rescheduleShared lets the first waiter of a queue in if it fits now.
func (s *Service) rescheduleShared(q *queue) {
	if q.shared && q.proposed.len == 0 && q.waiters.len > 0 && s.servingState == serving {
		s.reschedule(q)
		s.arm()
	}
}

// Holders returns a view of each grant of a key, oldest first, without the fields of the queue. It omits
// the first skip ones and returns at most limit. total is the number of all.
func (s *Service) Holders(key string, skip, limit int) (list []Key, total int) {
	s.lock(nil)
	defer s.mu.Unlock()
	if s.servingState != serving {
		return nil, 0
	}
	s.read(func(m *lock.Machine) {
		_, total = m.Version(key)
		for g := range m.Holders(key) {
			if skip--; len(list) >= limit {
				break
			} else if skip < 0 {
				g.Holders = total
				list = append(list, grantView(&g, s.now+m.Now()-m.Elapsed()))
			}
		}
	})
	return list, total
}

// sharedView returns the view of the grant that sets the limit of a key, or of its oldest.
func (s *Service) sharedView(key string, oldest bool) Key {
	k := Key{Key: key}
	s.read(func(m *lock.Machine) {
		all, _ := m.Current(key)
		if oldest {
			for g := range m.Holders(key) {
				all.Token = g.Token
				break
			}
		}
		if g, ok := m.Grant(key, all.Token); ok {
			g.Holders = all.Holders
			k = grantView(&g, s.now+m.Now()-m.Elapsed())
		}
	})
	return k
}
