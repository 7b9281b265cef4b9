package history

import (
	"slices"
	"strings"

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

// AbandonedReleases returns the Unix times at which a restart or a failover ended the waits of a key's forced releases,
// by fencing token. Only a leader knows which releases wait, so the next one renews those grants again.
func (s *Store) AbandonedReleases(key string) map[string]units.Millis {
	s.mu.Lock()
	defer s.mu.Unlock()
	ends := map[string]units.Millis{}
	for _, e := range s.log.events[failureRoom] {
		if e.Key != key || e.Kind != events.Action {
			continue
		}
		action := e.Operator.Complete(e.Text)
		next := slices.IndexFunc(s.leaderships, func(t Term) bool { return t.From > e.At })
		if action.Action == "force-release" && action.Outcome == "pending" && next >= 0 {
			token := strings.TrimPrefix(action.Target, "token ")
			ends[token] = max(ends[token], s.leaderships[next].From.Millis())
		}
	}
	return ends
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
