package history

import (
	"time"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/history/journal"
)

// A gap is a time for which the history may lack something. A hold is recorded when it ends, so a missing one can have
// begun earlier.

// journalGaps returns the gaps of the journal since the first node began to serve, the oldest first.
func (s *Store) journalGaps(of journal.Series) []units.MicroSpan {
	since, hasServed := s.firstServed()
	if !hasServed {
		return nil
	}
	return units.United(s.journal.Gaps(of, since, units.UnixMicros(time.Now())), 0)
}

// firstGap returns the gap before the journal's oldest record, if there is one.
func (s *Store) firstGap(of journal.Series) (_ units.MicroSpan, found bool) {
	since, _ := s.firstServed()
	gaps := s.journalGaps(of)
	if len(gaps) == 0 || gaps[0].From != since {
		return units.MicroSpan{}, false
	}
	return gaps[0], true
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
func (s *Store) crashGaps() (gaps []units.MicroSpan) {
	for i := 1; i < len(s.leaderships); i++ {
		last, next := s.leaderships[i-1], s.leaderships[i]
		if !last.Ended {
			gaps = append(gaps, units.MicroSpan{From: min(last.Until, next.From), To: next.From})
		}
	}
	return gaps
}

// gapsIn returns the gaps that reach into a range of Unix times.
func gapsIn(gaps []units.MicroSpan, from, to units.Micros) (list []units.MicroSpan) {
	for _, g := range gaps {
		if g.Overlaps(units.MicroSpan{From: from, To: to}) {
			list = append(list, g)
		}
	}
	return list
}
