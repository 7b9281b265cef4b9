package service

import "time"

// maxWaitersRead bounds the waiters that LongestWaits looks at while it holds the lock. It is the default limit of waiters.
const maxWaitersRead = 16384

// LongestWaits returns the age of the oldest waiter that is not a standby, by the prefix of its namespace. Keys without
// a namespace have the empty prefix.
func (s *Service) LongestWaits() map[string]time.Duration {
	s.lock(nil)
	defer s.mu.Unlock()
	longest := make(map[string]time.Duration)
	w := s.usage.arrivals.first()
	for range min(s.usage.arrivals.len, maxWaitersRead) {
		prefix := prefixOf(w.namespace())
		_, found := longest[prefix]
		if !found && !w.profiled.StandsBy() {
			longest[prefix] = s.clock.now - w.waitStart
		}
		w = w.inArrivals.next()
	}
	return longest
}

// maxStandbys bounds the waiters that Standbys looks at. Standbys wait longest, so they are among the first.
const maxStandbys = 1024

// Standbys returns how many waiters are standbys.
func (s *Service) Standbys() (n int) {
	s.lock(nil)
	defer s.mu.Unlock()
	w := s.usage.arrivals.first()
	for range min(s.usage.arrivals.len, maxStandbys) {
		if w.profiled.StandsBy() {
			n++
		}
		w = w.inArrivals.next()
	}
	return n
}
