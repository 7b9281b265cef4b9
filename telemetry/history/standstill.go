package history

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// tokenLag is how far a durable server lets its fencing tokens fall behind its Unix time, in µs.
const tokenLag = units.SecondMicros

// realStart corrects the start of a hold that has lasted through an outage. The lock table's clock stands still between two leaders,
// so such a hold seems to have begun later than it did. Times are Unix times. The caller must hold the lock.
//
// The token and the outages must agree on the correction, because the clock runs on in some outages, and not all tokens are times.
func (s *Store) realStart(token uint64, start, end units.Micros) units.Micros {
	issued := units.Micros(token)
	if start <= issued+tokenLag {
		return start
	}
	// The last grant before an outage seems to begin when the outage ends, or a little later.
	if s.unserved(start-shortestOutage, end) == 0 {
		return start
	}
	earliest := start - s.unserved(issued, end)
	if issued < earliest-maxCorrection {
		return start
	}
	return max(issued, earliest)
}

// unserved adds up the outages that ended between two Unix times. A new leader's first events arrive before its leadership, so the
// time after the last leadership counts too.
func (s *Store) unserved(from, to units.Micros) (sum units.Micros) {
	for i := len(s.leaderships) - 1; i >= 0 && to > from; i-- {
		t := &s.leaderships[i]
		if pause := to - t.Until; pause >= shortestOutage {
			sum += pause
		}
		to = min(to, t.From)
	}
	return sum
}

// withRealLength applies realStart to the end of a hold. It leaves the original event to the watches.
func (s *Store) withRealLength(e *events.Event, at units.Micros) *events.Event {
	start := at - units.MicrosOf(e.Held)
	missing := start - s.realStart(e.Token, start, at)
	if missing == 0 {
		return e
	}
	longer := *e
	longer.Held += missing.Duration()
	return &longer
}

// withRealStarts applies realStart to a copy of some current grants.
func (s *Store) withRealStarts(current []Holding) []Holding {
	s.mu.Lock()
	defer s.mu.Unlock()
	list, now := slices.Clone(current), units.UnixMicros(time.Now())
	for i, h := range list {
		list[i].Granted = s.realStart(h.Token, h.Granted, now)
	}
	return list
}

// RealStart returns when a current grant began, as a Unix time.
func (s *Store) RealStart(token uint64, age time.Duration) units.Micros {
	return units.UnixMicros(time.Now().Add(-s.RealAge(token, age)))
}

// RealAge adds the times in which no node served to the age of a current grant.
func (s *Store) RealAge(token uint64, age time.Duration) time.Duration {
	now := time.Now()
	start := units.UnixMicros(now.Add(-age))
	s.mu.Lock()
	defer s.mu.Unlock()
	return age + time.Duration(start-s.realStart(token, start, units.UnixMicros(now)))*time.Microsecond
}
