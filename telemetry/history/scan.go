package history

import (
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history/journal"
)

// Scan visits the ends of a query's holds, the newest first, and then its failed tries and stored timeouts. It reads at most
// q.Limit holds and as many tries, and returns the times in which holds may be missing. An event is valid only during its visit.
func (s *Store) Scan(q Query, visit func(*Event)) []units.MicroSpan {
	s.mu.Lock()
	gaps, log := s.crashGaps(), s.log.clone()
	s.mu.Unlock()
	gaps = append(gaps, s.journalGaps(journal.OfHolds)...)

	if unread := s.scanJournal(&q, journal.OfHolds, visit); unread != 0 {
		gaps = append(gaps, units.MicroSpan{From: q.Since, To: unread})
	}
	s.scanJournal(&q, journal.OfTries, visit)
	for _, e := range slices.Backward(log) {
		isWanted := e.Kind == events.Timeout && q.inRange(e) && q.hasKey(e.Key) && q.isOfClient(e)
		if isWanted {
			visit(e)
		}
	}
	return gapsIn(units.United(gaps, 0), q.Since, q.Until)
}

// scanJournal returns the Unix time at which the query's limit has stopped it, or 0.
func (s *Store) scanJournal(q *Query, series journal.Series, visit func(*Event)) (unread units.Micros) {
	span := units.MicroSpan{From: q.Since, To: q.Until}
	f := journal.Filter{Series: series, Key: q.Key, Hint: q.hint(), Span: span, Where: q.wantedRecords()}
	var e Event
	var details events.Details
	read := 0
	for r := range s.journal.Newest(f) {
		if read == q.Limit {
			return r.To
		}
		read++
		details = events.Details{Outcome: r.Outcome, Slots: uint32(r.Slots), Source: r.Source, Errored: r.Errored}
		e = Event{At: r.To, Key: r.Key, Client: r.Name, Address: r.Address(), Details: &details}
		e.Held, e.Lease, e.Cooldown = (r.To - r.From).Millis(), units.Millis(r.Lease), units.Millis(r.Cooldown)
		e.Waited, e.Standby = units.Millis(r.Waited), r.Standby
		switch {
		case isHold(r):
			e.Kind = endKinds[r.Kind]
			visit(&e)
		case r.Kind == journal.Tries:
			e.Kind = events.FailedTries
			visit(&e)
		}
	}
	return 0
}

// WaitOf returns how long one of a key's last holders waited for its grant in ms, and whether it was a standby.
func (s *Store) WaitOf(key string, token uint64) (waited units.Millis, wasStandby bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	k := s.keys[key]
	if k == nil || k.find(token) == nil {
		return 0, false
	}
	return k.find(token).Waited, k.waitOf(token).Standby
}

// Skips returns the starts of a job that were skipped as already done, the oldest first.
// Only the last ones are kept, and isFull means that there may have been earlier ones.
func (s *Store) Skips(key string) (list []Event, isFull bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	k := s.keys[key]
	if k == nil {
		return nil, false
	}
	for _, e := range k.skips {
		if e.Kind == events.Skipped {
			list = append(list, *e)
		}
	}
	return list, len(k.skips) == skipsMax
}
