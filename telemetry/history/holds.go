package history

import (
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// kindHold is the kind of the stored event for a hold that made others wait long. Its waiters would push it out of the key's last
// holders. The event is the end of the grant, whose kind is in Text. Queries list it as a grant and an end.
const kindHold events.Kind = "hold"

// blamedMax is how many holds are remembered at least as the cause of a wait.
const blamedMax = 2048

// blame notes the hold that has caused a long wait.
func (s *Store) blame(k *key, wait *Event) {
	token := wait.Cause.Token
	if wait.Cause.Kind != events.CauseHolder || wait.Waited < units.MillisOf(events.SlowWait) {
		return
	}
	if _, known := s.intake.blamed.get(token); !known {
		s.intake.blamed.set(token, false, blamedMax)
		s.keepIfBlamed(k, token)
	}
}

// keepIfBlamed keeps a hold once it has both ended and been blamed.
func (s *Store) keepIfBlamed(k *key, token uint64) {
	kept, blamed := s.intake.blamed.get(token)
	if !blamed || kept {
		return
	}
	h := k.find(token)
	if h == nil || h.End == "" {
		return
	}
	hold := h.end(k.name)
	hold.Kind, hold.Text = kindHold, string(h.End)
	s.keep(&hold)
	s.intake.blamed.set(token, true, blamedMax)
}

// addHolds adds the grants and ends of the kept holds, unless they are known from elsewhere.
func (r *reading) addHolds() {
	for _, e := range r.holds {
		h := Holding{
			Holder: Holder{e.Token, e.Client, e.Address}, Details: e.Details, Granted: e.At - e.Held.Micros(),
			End: events.Kind(e.Text), Ended: e.At, Renewals: e.Renewals, Cooldown: uint32(e.Cooldown),
		}
		r.add(new(h.event(e.Key)))
		r.add(new(h.end(e.Key)))
	}
}
