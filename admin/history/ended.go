package history

import (
	"slices"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/internal/journal"
	"github.com/ticketing-io/ticketing/internal/base/scope"
)

// Holds returns the holds of a scope that reach into a range of Unix times in ms, the earliest end first. It examines only the last
// limit holds. since is the time before which that limit or the journal's size has cut the list off, or 0.
func (s *Store) Holds(within scope.Scope, from, to int64, limit int) (list []*journal.Hold, since int64) {
	if gaps := s.journalGaps(journal.OfHolds); len(gaps) > 0 && gaps[0].isFirst {
		since = gaps[0].To / 1000
	}
	examined := 0
	for r := range s.journal.Newest(journal.Filter{Span: journal.Span{From: 1000 * from, To: 1000*to + 999}, Where: isHold}) {
		if examined == limit {
			since = max(since, r.To/1000)
			break
		}
		examined++
		if within.Contains(r.Key) {
			list = append(list, r.Hold())
		}
	}
	slices.Reverse(list)
	return list, since
}

// leasesMax is how many ordinary holds of one minute are recorded with their lease. That is enough to notice a changed lease, and
// takes almost no room in a busy server's journal.
const leasesMax = 600

// leaseToRecord returns the lease for a hold's record in ms, or 0.
func (s *Store) leaseToRecord(e *events.Event, at int64) uint64 {
	if e.Lease != 0 {
		return uint64(e.Lease.Milliseconds())
	}
	s.intake.turn(minuteOf(at))
	s.intake.now.leases++
	if s.intake.now.leases > leasesMax {
		return 0
	}
	return uint64(e.PlainLease)
}
