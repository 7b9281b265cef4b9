package runs

// ID names a run.
type ID struct {
	Key   string
	Token uint64
}

// Keep names the runs to which open incidents link, and replaces the earlier list. Newer runs don't evict them, also if
// they arrive only later. They can use half of each pool. Beyond that, they are evicted like others.
func (s *Store) Keep(ids []ID) {
	linked := make(map[ID]bool, len(ids))
	for _, id := range ids {
		linked[id] = true
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	earlier := s.linked
	s.linked = linked
	for id := range earlier {
		if e := s.entryOf(id); e != nil && !linked[id] {
			s.pools[e.pool()].unpin(e)
		}
	}
	for _, id := range ids {
		if e := s.entryOf(id); e != nil {
			s.pools[e.pool()].pin(e)
		}
	}
}

func (s *Store) entryOf(id ID) *entry {
	at, found := s.position(id.Key, id.Token)
	if !found {
		return nil
	}
	return s.keys[id.Key][at]
}

func (e *entry) isPinned() bool { return e.inPool == nil }

// pin takes a run out of the order of eviction, if there is room for that.
func (p *pool) pin(e *entry) {
	if e.isPinned() || p.pinned+e.size() > p.limit/2 {
		return
	}
	p.entries.Remove(e.inPool)
	e.inPool = nil
	p.pinned += e.size()
}

// unpin returns a run to the order of eviction as the newest one, because people still follow the link of a closed incident.
func (p *pool) unpin(e *entry) {
	if e.isPinned() {
		e.inPool = p.entries.PushBack(e)
		p.pinned -= e.size()
	}
}
