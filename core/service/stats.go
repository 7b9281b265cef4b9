package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// Stats is a summary of the service's load.
type Stats struct {
	Held         int // grants
	Cooling      int // keys that cool down
	Waiters      int
	Observers    int
	LongestQueue int           // the largest number of waiters of one key
	OldestWait   time.Duration // age of the oldest waiter, or 0
	Overdue      time.Duration // how long ago the wait of an unanswered acquire has ended, or 0
	Acquires     int           // acquires in flight
	Releases     int           // releases in flight
	Renewals     int           // renewals in flight
	Limits       Limits
	Draining     bool
	Gates        [gateCount]GateState

	// Jobs and WatchedJobs are the records in the two rooms. See lock.Summary.
	Jobs, WatchedJobs int
}

// Stats returns the current load. Its cost doesn't grow with the keys or waiters.
func (s *Service) Stats() Stats {
	s.lock(nil)
	defer s.mu.Unlock()
	st := s.usage.stats(s.clock.now)
	st.Held, st.Cooling = s.table.size()
	s.table.read(func(m *lock.Machine) {
		rooms := m.Summary() // the service's own is outdated on a follower
		st.Jobs, st.WatchedJobs = rooms.Jobs, rooms.WatchedJobs
	})
	st.Overdue = s.overdueWait()
	st.Draining = s.role.draining
	return st
}

// overdueWait returns the longest time by which an unanswered acquire has outlasted its wait.
func (s *Service) overdueWait() time.Duration {
	end := s.clock.now
	if w, ok := s.queues.timeouts.First(); ok {
		end = min(end, w.waitEnd)
	}
	for _, p := range s.flight.unsettled() {
		if p.waiter != nil {
			end = min(end, p.waiter.waitEnd)
		}
	}
	return s.clock.now - end
}

// lengths counts the queues of each length, so that Stats finds the longest in constant time.
type lengths struct {
	queues  []int // number of queues by length; empty ones are not counted
	longest int
}

// change records the new length of a queue, which differs from the old one by 1.
func (l *lengths) change(from, to int) {
	for len(l.queues) <= max(from, to) {
		l.queues = append(l.queues, 0)
	}
	if from > 0 {
		l.queues[from]--
	}
	if to > 0 {
		l.queues[to]++
	}
	switch {
	case to > l.longest:
		l.longest = to
	case from == l.longest && l.queues[from] == 0:
		l.longest = to
	}
}
