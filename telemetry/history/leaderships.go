package history

import (
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// successionTime is how close to the end of a leadership the next leader's event must be to count as its result, in µs.
const successionTime = 10 * units.SecondMicros

// Terms returns the times in which a node served, by their start.
func (s *Store) Terms() []Term {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.leaderships)
}

// explainLeaders adds the reason to the events of leaders that took over because of a slow disk. Only the previous leader knows
// it, and its leadership arrives after the event was recorded.
func explainLeaders(all []Event, leaderships []Term) {
	for i := range all {
		e := &all[i]
		if e.Kind != events.Leader {
			continue
		}
		last := leadershipBefore(e, leaderships)
		if last.End() == EndedBySlowDisk && e.At-last.Until <= successionTime {
			e.Text += ", because the disk of " + last.Node + " was slow"
		}
	}
}

// leadershipBefore returns the last leadership that another node began before a leader's event, or a zero Term.
func leadershipBefore(leader *Event, leaderships []Term) Term {
	for _, t := range slices.Backward(leaderships) {
		if t.Node != leader.Client && t.From < leader.At {
			return t
		}
	}
	return Term{}
}
