package history

import (
	"cmp"
	"maps"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history/journal"
)

// Evidence is what the log and the gaps say about a range. Its times are Unix times.
type Evidence struct {
	// Events has the waits with their tallies, the rejections, the failed runs, the lost locks, and the unusual or stale
	// releases and renewals. The newest comes first. Unlike a query, it doesn't join a client's retries.
	Events       []Event
	Counted      []Counted         // those beyond the log's limits, as far as their keys and causes are known
	Omitted      []units.MicroSpan // the minutes in which still more happened
	DroppedUntil units.Micros      // when the log has last dropped an event, or 0
	JournalGaps  []units.MicroSpan
}

// Evidence returns the events that ended between two Unix times, for the diagnosis.
func (s *Store) Evidence(from, to units.Micros) (found Evidence) {
	s.mu.Lock()
	log, minutes := s.log.clone(), s.minutesWithOmissions(from, to)
	found.DroppedUntil = slices.Max(s.log.lost[:])
	lastOmitted := maps.Clone(s.omitted.last)
	s.mu.Unlock()

	topics := []Topic{TopicWait, TopicRejection, TopicFailure, TopicLost}
	for _, e := range log {
		isOfEndedGrant := e.Kind == events.Released || e.Kind == events.NotCurrent
		isCopy := e.Kind == kindHold // of a failed run or a lost lock, which has an event of its own
		isWanted := e.Key != "" && !isCopy && (isOfEndedGrant || slices.Contains(topics, e.Topic()))
		if isWanted && from <= e.ended() && e.ended() <= to {
			found.Events = append(found.Events, *e)
		}
	}
	slices.SortFunc(found.Events, func(x, y Event) int { return cmp.Compare(y.At, x.At) })
	found.Events = lastAttempts(found.Events)
	known := map[uint32]int{} // by minute
	for _, c := range countedIn(minutes, log) {
		if c.isExplained || c.Kind == events.Expired { // the journal has each expiry
			known[minuteOf(c.At)] += c.N
		}
		if c.isExplained && c.Kind != events.Expired && from <= c.At && c.At <= to {
			c.At = max(c.At, min(lastOmitted[keyMinute{c.Key, minuteOf(c.At)}], to))
			found.Counted = append(found.Counted, c)
		}
	}
	for _, m := range minutes {
		if n := m.Minute.Minute; m.name == "" && int(m.Omitted) > known[n] {
			found.Omitted = append(found.Omitted, units.MicroSpan{From: startOf(n), To: startOf(n+1) - 1})
		}
	}
	found.JournalGaps = gapsIn(s.journalGaps(journal.OfHolds), from, to)
	return found
}

// HoldsSince returns the Unix time before which the journal has dropped its holds, or 0.
func (s *Store) HoldsSince() units.Micros {
	if gap, found := s.firstGap(journal.OfHolds); found {
		return gap.To
	}
	return 0
}

// WasInUse reports whether a request or a hold ended in the minutes between two Unix times.
func (s *Store) WasInUse(from, to units.Micros) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.all, func(m Minute) bool {
		hadRequests := m.Released > 0 || m.Expired > 0 || m.Timeout > 0 || m.Busy > 0 || m.Rejected > 0
		return hadRequests && overlapsMinute(m.Minute, from, to)
	})
}
