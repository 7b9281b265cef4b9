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

// AbandonedRelease is a forced release that was waiting for its holders when a leadership ended.
type AbandonedRelease struct {
	Target map[string]string // the action's parameters
	At     units.Millis      // the Unix time at which the next leadership began
}

// AbandonedReleases returns those of a key, and those of several keys. Only a leader knows which releases wait, so the
// next one renews their grants again.
func (s *Store) AbandonedReleases(key string) (list []AbandonedRelease) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range s.log.events[failureRoom] {
		if e.Kind != events.Action || e.Key != key && e.Key != "" {
			continue
		}
		action := e.Operator.Complete(e.Text)
		if action.Outcome != "pending" { // only releases can be
			continue
		}
		if next := slices.IndexFunc(s.leaderships, func(t Term) bool { return t.From > e.At }); next >= 0 {
			list = append(list, AbandonedRelease{action.Fields(), s.leaderships[next].From.Millis()})
		}
	}
	return list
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
