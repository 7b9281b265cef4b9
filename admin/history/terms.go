package history

import (
	"slices"

	"github.com/ticketing-io/ticketing/admin/events"
	recentfacts "github.com/ticketing-io/ticketing/internal/recent"
)

// successionTime is how close to the end of a term the next leader's event must be to count as its result, in µs.
const successionTime = 10e6

// Terms returns the times in which a node served, by their start.
func (s *Store) Terms() []Term {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.terms)
}

// explainLeaders adds the reason to the events of leaders that took over because of a slow disk. Only the previous leader knows
// it, and its term arrives after the event was recorded.
func explainLeaders(all []Event, terms []Term) {
	for i := range all {
		e := &all[i]
		if e.Kind != events.Leader {
			continue
		}
		last := termBefore(e, terms)
		if last.Why == recentfacts.SlowDisk && e.At-last.Until <= successionTime {
			e.Text += ", because the disk of " + last.Node + " was slow"
		}
	}
}

// termBefore returns the last term that another node began before a leader's event, or a zero Term.
func termBefore(leader *Event, terms []Term) Term {
	for _, t := range slices.Backward(terms) {
		if t.Node != leader.Client && t.From < leader.At {
			return t
		}
	}
	return Term{}
}
