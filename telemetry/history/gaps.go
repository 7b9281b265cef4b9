package history

import (
	"cmp"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/history/journal"
)

// Gap is a time for which the history may lack something. A hold is recorded when it ends, so a missing one can have begun earlier.
type Gap struct {
	From, To units.Micros

	isFirst bool // the journal has nothing older
}

// journalGaps returns the gaps of the journal since the first node began to serve, the oldest first.
func (s *Store) journalGaps(of journal.Series) (gaps []Gap) {
	since, hasServed := s.firstServed()
	if !hasServed {
		return nil
	}
	for _, g := range s.journal.Gaps(of, since, units.UnixMicros(time.Now())) {
		gaps = append(gaps, Gap{From: g.From, To: g.To, isFirst: g.From == since})
	}
	return united(gaps)
}

// firstServed returns the Unix time from which on the history should know every hold.
func (s *Store) firstServed() (at units.Micros, hasServed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.leaderships) == 0 {
		return 0, false
	}
	first := s.leaderships[0].From
	lacksLeaderships := len(s.leaderships) == leadershipsMax || s.earlierReleaseServed(s.began, first)
	if lacksLeaderships {
		return s.began, true
	}
	return first, true
}

// crashGaps returns the times after the last that is known of a node that stopped without notice. Its events from then on were neither
// copied nor saved. The caller must hold the lock.
func (s *Store) crashGaps() (gaps []Gap) {
	for i := 1; i < len(s.leaderships); i++ {
		last, next := s.leaderships[i-1], s.leaderships[i]
		if !last.Ended {
			gaps = append(gaps, Gap{From: min(last.Until, next.From), To: next.From})
		}
	}
	return gaps
}

// united sorts gaps, and joins those that touch.
func united(gaps []Gap) (list []Gap) {
	slices.SortFunc(gaps, func(a, b Gap) int { return cmp.Compare(a.From, b.From) })
	for _, g := range gaps {
		last := len(list) - 1
		if last >= 0 && g.From <= list[last].To {
			list[last].To = max(list[last].To, g.To)
		} else {
			list = append(list, g)
		}
	}
	return list
}

// gapsIn returns the gaps that reach into a range of Unix times.
func gapsIn(gaps []Gap, from, to units.Micros) (list []Gap) {
	for _, g := range gaps {
		if g.To >= from && g.From <= to {
			list = append(list, g)
		}
	}
	return list
}
