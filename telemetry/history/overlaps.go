package history

import (
	"cmp"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history/journal"
)

// lateRequestsMax is how many late requests one call of Overlaps examines, apart from those of the same microsecond.
const lateRequestsMax = 500

// LastLateRequest returns the Unix time at which this process last got a request that can reveal an overlap, or 0.
func (s *Store) LastLateRequest() units.Micros {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.intake.lastLate
}

// Overlaps returns the lost locks whose possible overlap was revealed after one Unix time and up to another, the oldest first.
// Each has that time in At, so adjacent ranges never have the same lock. If the range has too many late requests, the list
// covers it only until an earlier time. current is like Query.Holders, but must not be nil.
func (s *Store) Overlaps(after, upTo units.Micros, current func(key string) []Holding) (list []Event, until units.Micros) {
	log := s.lossEvents()
	until = upTo
	requests := s.lateRequests(after, upTo, log)
	if len(requests) > lateRequestsMax {
		until = requests[lateRequestsMax-1].At
	}

	examined := map[staleRequest]bool{}
	for _, e := range requests {
		id := staleRequest{key: e.Key, token: e.Token}
		if e.At > until || examined[id] {
			continue
		}
		examined[id] = true
		l := s.lossOf(&e, log[e.Token])
		if !l.isLate() {
			continue
		}
		holding := current(e.Key)
		e.Kind, e.Late = l.end, s.lateOf(l, holding)
		if e.Late.Overlap == nil {
			continue
		}
		e.At = s.revealedAt(l, holding)
		e.Client, e.Address = cmp.Or(l.holder.Name, e.Client), cmp.Or(l.holder.Addr, e.Address)
		if after < e.At && e.At <= until {
			list = append(list, e)
		}
	}
	slices.SortFunc(list, oldestFirst)
	return list, until
}

func oldestFirst(a, b Event) int { return newestFirst(b, a) }

func mayRevealOverlap(r *journal.Record) bool {
	return r.Kind == journal.StaleRelease || r.Kind == journal.StaleRenewal || r.Has(journal.StillRunning)
}

// lateRequests returns the times, grants and clients of the requests in a range that can reveal an overlap, the oldest first. The log
// reaches further back than the journal, but only the journal has all of a burst.
func (s *Store) lateRequests(after, upTo units.Micros, log map[uint64][]*Event) (list []Event) {
	add := func(e Event) {
		if after < e.At && e.At <= upTo {
			list = append(list, e)
		}
	}
	for _, ofToken := range log {
		for _, e := range ofToken {
			if e.Kind == events.NotCurrent || e.GaveUp() {
				add(Event{At: e.At, Key: e.Key, Token: e.Token, Client: e.Client, Address: e.Address})
			}
		}
	}
	span := units.MicroSpan{From: after, To: upTo}
	for r := range s.journal.Oldest(journal.Filter{Span: span, Where: mayRevealOverlap}) {
		add(Event{At: r.To, Key: r.Key, Token: r.Token, Client: r.Name, Address: r.Address()})
	}
	slices.SortFunc(list, oldestFirst)
	return list
}

// revealedAt returns the arrival of the first request that shows the overlap of a loss.
func (s *Store) revealedAt(l *loss, current []Holding) units.Micros {
	renewed, released := l.arrivals[renewal], l.arrivals[release]
	hasBothInOrder := 0 < renewed && renewed < released
	if !hasBothInOrder {
		return cmp.Or(released, renewed)
	}
	others, _ := s.holdsDuring(l.key, l.ended, renewed, current)
	if l.firstConflict(others) != nil {
		return renewed
	}
	return released
}
