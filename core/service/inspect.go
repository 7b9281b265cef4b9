package service

import (
	"github.com/ticketing-io/ticketing/core/lock"
)

// LongWait is a waiter and its key.
type LongWait struct {
	Key string
	Waiter
}

// Key returns the current state of a key. If this node does not serve, only the name is set. A key that is not
// active has at most a Pause beside that.
func (s *Service) Key(key string) Key {
	s.lock(nil)
	defer s.mu.Unlock()
	return s.view(key)
}

// HasNews reports whether a renewal would tell a holder more than its last one: that its grant has ended or is being
// evicted, or that it should stop. A node that doesn't serve has no news.
func (s *Service) HasNews(key string, token uint64, knowsOfStop bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.role.serves() {
		return false
	}
	g, exists := s.table.grant(key, token)
	hasEnded := !exists || s.evictions.find(key, token) != nil
	return hasEnded || g.Stop != nil && !knowsOfStop
}

// Views calls each with the current state of the given keys. It holds the lock for at most maxRound
// keys at a time, and not while each runs.
func (s *Service) Views(keys []string, each func(Key)) {
	round := make([]Key, 0, min(len(keys), maxRound))
	for len(keys) > 0 {
		n := min(len(keys), maxRound)
		s.lock(nil)
		for _, key := range keys[:n] {
			round = append(round, s.view(key))
		}
		s.mu.Unlock()
		for i := range round {
			each(round[i])
		}
		keys, round = keys[n:], round[:0]
	}
}

// EachKey calls each once for every active key, in no order. A key that changes meanwhile may be
// reported in its old or new state, or not at all; after Mark(true), Marked returns it. EachKey
// locks like Views.
func (s *Service) EachKey(each func(Key)) {
	round := make([]Key, 0, maxRound)
	s.lock(nil)
	defer s.mu.Unlock()
	report := func() {
		s.mu.Unlock()
		for i := range round {
			each(round[i])
		}
		round = round[:0]
		s.lock(nil)
	}
	visited := 0
	add := func(k Key, include bool) {
		if include {
			round = append(round, k)
		}
		visited++
		if visited%maxRound == 0 {
			report() // releases the lock even if no key was found
		}
	}
	for key := range s.table.proposer.Keys() {
		k := s.view(key)
		add(k, k.Token != 0)
	}
	for key := range s.queues.byKey {
		k := s.view(key)
		add(k, k.Token == 0 && k.Active())
	}
	report()
}

// view returns the state of a key. The caller holds the lock.
func (s *Service) view(key string) Key {
	k := Key{Key: key}
	if !s.role.serves() {
		return k
	}
	if g, held := s.table.current(key, s.clock.now); g.Cooling {
		k.Token, k.Cooldown = g.Token, s.table.cooldownLeft(&g)
	} else if g.Slots > 1 {
		k = s.table.sharedView(key, false)
	} else if held {
		k = grantView(&g, s.clock.now)
	}
	return s.completed(k)
}

// completed adds the source, and what concerns the waiters, to the view of a key.
func (s *Service) completed(k Key) Key {
	k.Source = s.sources[k.Token]
	k.Pause = s.table.pause(k.Key)
	q := s.queues.find(k.Key)
	if q == nil {
		return k
	}
	k.Waiters, k.OnlyStandbys = q.parked, s.profile.onlyStandbys(k.Key)
	k.InProgress = q.len() > q.parked
	first := q.waiters.first()
	for first != nil && first.state == arriving {
		first = first.inQueue.next()
	}
	if first != nil {
		k.Oldest = s.clock.now - first.waitStart
	}
	return k
}

// Queue returns the undecided acquires of a key in the order of the queue. It omits the first skip
// ones and returns at most limit. total is the length of the whole queue.
func (s *Service) Queue(key string, skip, limit int) (list []Waiter, total int) {
	s.lock(nil)
	defer s.mu.Unlock()
	q := s.queues.find(key)
	if q == nil {
		return nil, 0
	}
	position := 0
	for w := range q.all() {
		if len(list) >= limit {
			break
		}
		position++
		if position > skip {
			list = append(list, s.viewWaiter(w, position))
		}
	}
	return list, q.len()
}

func (s *Service) viewWaiter(w *waiter, position int) Waiter {
	now := s.clock.now
	why := s.profile.explain(w, 0)
	return Waiter{
		ID: w.id, Position: position, Owner: w.owner, Holder: w.session.holder, Lease: w.lease,
		Waited: now - w.waitStart, Left: max(0, w.waitEnd-now), InProgress: w.state == proposed, Slots: w.share().Slots,
		Cause: s.profile.causeOf(w, &why), Standby: w.profiled.StandsBy(), Holding: w.holding(),
	}
}

// LongestHeld returns the keys with the oldest grants, oldest first, at most limit. Each describes its
// oldest grant.
func (s *Service) LongestHeld(limit int) []Key {
	s.lock(nil)
	defer s.mu.Unlock()
	var list []Key
	for _, key := range s.table.proposer.Oldest(limit) {
		k := s.view(key)
		if k.Holders > 1 {
			k = s.completed(s.table.sharedView(key, true))
		}
		if k.Held {
			list = append(list, k)
		}
	}
	return list
}

// maxLongestScan bounds the waiters that Longest examines, because it holds the lock meanwhile.
const maxLongestScan = 1000

// Longest returns the first waiter of each key, longest wait first, at most limit. It only examines
// the maxLongestScan oldest waiters.
func (s *Service) Longest(limit int) []LongWait {
	s.lock(nil)
	defer s.mu.Unlock()
	var list []LongWait
	w := s.usage.arrivals.first()
	for scanned := 0; w != nil && scanned < maxLongestScan && len(list) < limit; scanned++ {
		if next := w.queue.proposed.first(); w.inQueue.prev() == nil && (next == nil || next == w) {
			list = append(list, LongWait{Key: w.key, Waiter: s.viewWaiter(w, 1)})
		}
		w = w.inArrivals.next()
	}
	return list
}

// WaitsOf returns the undecided acquires of matching clients, grouped by session, at most limit.
func (s *Service) WaitsOf(matches func(lock.Holder) bool, limit int) []LongWait {
	s.lock(nil)
	defer s.mu.Unlock()
	var list []LongWait
	for c := s.sessions.open.first(); c != nil; c = c.inSessions.next() {
		if c.waiters.len == 0 || !matches(c.holder) {
			continue
		}
		for w := c.waiters.first(); w != nil; w = w.inSession.next() {
			if len(list) == limit {
				return list
			}
			list = append(list, LongWait{Key: w.key, Waiter: s.viewWaiter(w, w.queue.positionOf(w))})
		}
	}
	return list
}

// maxPosition is the last position that positionOf counts to.
const maxPosition = 256

// positionOf returns the position of a waiter in its queue, starting at 1, or 0 beyond maxPosition.
func (q *queue) positionOf(w *waiter) int {
	n := 1
	if w.state != proposed {
		n += q.proposed.len
	}
	for place := w.inQueue.before; place != nil; place = place.before {
		n++
		if n > maxPosition {
			return 0
		}
	}
	return n
}

// Holders returns a view of each grant of a key, oldest first, without the fields of the queue. It omits
// the first skip ones and returns at most limit. total is the number of all.
func (s *Service) Holders(key string, skip, limit int) (list []Key, total int) {
	return s.HoldersAfter(key, 0, skip, limit)
}

// HoldersAfter is like Holders, but begins after the grant with a token. Unlike skip, that costs no time for the earlier ones.
func (s *Service) HoldersAfter(key string, token uint64, skip, limit int) (list []Key, total int) {
	s.lock(nil)
	defer s.mu.Unlock()
	if !s.role.serves() {
		return nil, 0
	}
	s.table.read(func(m *lock.Machine) {
		_, total = m.Version(key)
		position := 0
		for g := range m.HoldersAfter(key, token) {
			if len(list) >= limit {
				break
			}
			position++
			if position > skip {
				g.Holders = total
				k := grantView(&g, s.clock.now+m.Now()-m.Elapsed())
				k.Source = s.sources[g.Token]
				list = append(list, k)
			}
		}
	})
	return list, total
}

// sharedView returns the view of the grant that sets the limit of a key, or of its oldest.
func (t *table) sharedView(key string, oldest bool) Key {
	k := Key{Key: key}
	t.read(func(m *lock.Machine) {
		all, _ := m.Current(key)
		if oldest {
			for g := range m.Holders(key) {
				all.Token = g.Token
				break
			}
		}
		if g, ok := m.Grant(key, all.Token); ok {
			g.Holders = all.Holders
			k = grantView(&g, t.clock.now+m.Now()-m.Elapsed())
		}
	})
	return k
}
