package service

import "time"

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

// addArrival adds a parked acquire to the arrivals, ordered by the start of the wait. It searches
// from the end: an acquire that is parked only after its grant failed must go before some later
// ones.
func (s *Service) addArrival(w *waiter) {
	if w.inArrivals.listed() {
		return
	}
	w.queue.space.waiters++
	place := s.arrivals.tail
	for place != nil && place.element.waitStart > w.waitStart {
		place = place.before
	}
	s.arrivals.insert(&w.inArrivals, w, place)
}

// overdueWait returns the longest time by which an unanswered acquire has outlasted its wait.
func (s *Service) overdueWait() time.Duration {
	end := s.now
	if w, ok := s.waits.First(); ok {
		end = min(end, w.waitEnd)
	}
	for i := 0; s.inFlight && i < len(s.proposals); i++ {
		if w := s.proposals[i].waiter; w != nil {
			end = min(end, w.waitEnd)
		}
	}
	return s.now - end
}
