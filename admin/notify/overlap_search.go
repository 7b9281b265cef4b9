package notify

import (
	"time"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

const (
	// overlapDelay is how long a possible overlap waits for its note. In that time, a release can clear the holder, and a new
	// leader copies the history.
	overlapDelay = 30 * time.Second
	// overlapPoll is the time between two searches of the history.
	overlapPoll = 10 * time.Second
	// maxOverlaps is how many overlaps a leader remembers. It forgets the oldest first.
	maxOverlaps = 10_000
)

// overlap is a lost lock whose work may have overlapped with another holder's.
type overlap struct {
	*history.Event
	program string
}

// revealed returns the Unix time at which the overlap became known. It is the same on all nodes.
func (o overlap) revealed() time.Duration { return o.At.Duration() }

// overlapSearch collects the overlaps for one leadership, because a busy server's journal forgets them before a note is due.
type overlapSearch struct {
	term     uint64
	began    time.Time // zero unless the node leads
	nextAt   time.Time
	searched units.Micros // the Unix time up to which found is complete
	found    []overlap    // views share it, so its elements never change
}

// advance returns the overlaps of the last maxEventAge if a search is due, and otherwise nil.
func (s *overlapSearch) advance(c Config, v *view) []overlap {
	if !v.leads {
		*s = overlapSearch{}
		return nil
	}
	oldest := units.UnixMicros(v.now.Add(-maxEventAge))
	if s.began.IsZero() || s.term != v.state.Term {
		*s = overlapSearch{term: v.state.Term, began: v.now, nextAt: v.now.Add(overlapDelay), searched: oldest}
	}
	if v.now.Before(s.nextAt) {
		return nil
	}
	s.nextAt = v.now.Add(overlapPoll)
	s.search(c, units.UnixMicros(v.now.Add(-overlapDelay)))
	for len(s.found) > maxOverlaps || len(s.found) > 0 && s.found[0].At < oldest {
		s.found = s.found[1:]
	}
	return s.found
}

// search adds the overlaps up to a Unix time. It reads the journal only if that can have any.
func (s *overlapSearch) search(c Config, upTo units.Micros) {
	coversEarlierLeaders := s.searched >= units.UnixMicros(s.began)
	if coversEarlierLeaders && c.History.LastLateRequest() <= s.searched {
		s.searched = max(s.searched, upTo)
		return
	}
	list, until := c.History.Overlaps(s.searched, upTo, c.Holders)
	for _, e := range list {
		s.found = append(s.found, overlap{&e, grouping.ProgramOf(lock.Holder{Name: e.Client, Addr: e.Address})})
	}
	s.searched = max(s.searched, until)
}
