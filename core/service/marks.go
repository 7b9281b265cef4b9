package service

// maxMarks bounds the marked keys between two calls of Marked, to 2 MiB. At 100,000 requests per
// second, that is enough for half a second.
const maxMarks = 1 << 17

// marks records the keys that changed since the last call of Marked.
//
// Invariant: while it is on, each key whose view has changed is in keys, or missed is set.
type marks struct {
	on     bool
	missed bool     // other keys may have changed, too
	keys   []string // may contain duplicates
}

// Mark starts or stops recording the keys that change. There can be only one reader.
func (s *Service) Mark(on bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.marks = marks{on: on, missed: on}
}

// Marked returns the keys that changed since the last call, possibly with duplicates. It reuses buf
// for the next ones. If missed is true, other keys may have changed too, and the caller must read
// all keys again with EachKey. That is so on the first call, after too many changes, when the
// serving state changed, and when the outcome of an entry was lost.
func (s *Service) Marked(buf []string) (keys []string, missed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	keys, missed = s.marks.keys, s.marks.missed
	s.marks.keys, s.marks.missed = buf[:0], false
	return keys, missed
}

// add records that the result of Key has changed, or will change before the lock is released.
func (m *marks) add(key string) {
	if !m.on {
		return
	}
	if len(m.keys) < maxMarks {
		m.keys = append(m.keys, key)
	} else {
		m.missAll()
	}
}

// missAll records that any key may have changed.
func (m *marks) missAll() { m.missed = true }
