package history

import (
	"cmp"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// subject is what a lasting state is about: a node that is down, or a grant in a deadlock.
type subject struct {
	node  string
	token uint64
}

// subject returns what an event is about, if it begins or ends a lasting state.
func (e *Event) subject() (_ subject, ok bool) {
	switch e.Kind {
	case events.NodeDown, events.NodeUp, events.NodeRemoved:
		return subject{node: e.Client}, true
	case events.Deadlock, events.DeadlockEnded:
		return subject{token: e.Token}, true
	}
	return subject{}, false
}

// Begins reports whether the event begins a lasting state.
func (e *Event) Begins() bool { return e.Kind == events.NodeDown || e.Kind == events.Deadlock }

func (s *Store) noteState(e *Event) {
	about, ok := e.subject()
	if !ok {
		return
	}
	if last := s.states[about]; last == nil || last.At < e.At {
		s.states[about] = e
	}
}

func (s *Store) forgetState(evicted *Event) {
	if about, ok := evicted.subject(); ok && s.states[about] == evicted {
		delete(s.states, about)
	}
}

// States returns the last event about each node and each deadlock, in no order. A new leader continues from them.
func (s *Store) States() (list []Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range s.states {
		list = append(list, *e)
	}
	return list
}

// withStates replaces the events about lasting states as withLengths does.
func withStates(log []*Event, now units.Micros) (list []*Event) {
	var changes []Event
	for _, e := range log {
		if _, lasting := e.subject(); lasting {
			changes = append(changes, *e)
		} else {
			list = append(list, e)
		}
	}
	for _, e := range withLengths(changes, now) {
		list = append(list, &e)
	}
	return list
}

// withLengths gives the beginning of each state its length, until now if it has not ended. Several nodes can see the same
// change, so it drops repeats. It also drops the end of a deadlock, which adds nothing then.
func withLengths(changes []Event, now units.Micros) (list []Event) {
	slices.SortFunc(changes, func(a, b Event) int { return cmp.Compare(a.At, b.At) })
	const ended = -1
	begun := map[subject]int{} // the index in list
	for _, e := range changes {
		about, _ := e.subject()
		at, known := begun[about]
		switch {
		case known && e.Begins() == (at != ended): // a repeat
		case e.Begins():
			e.Held, e.Ongoing = max(0, now-e.At).Millis(), true
			begun[about] = len(list)
			list = append(list, e)
		case known:
			e.Held = (e.At - list[at].At).Millis()
			list[at].Held, list[at].Ongoing = e.Held, false
			fallthrough
		default:
			begun[about] = ended
			if !known || e.Kind != events.DeadlockEnded {
				list = append(list, e)
			}
		}
	}
	return list
}

// Reach returns the Unix times at which recording began, and since which no operator's action was dropped.
func (s *Store) Reach() (began, completeSince units.Micros) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.began, s.completeSince("", TopicAction)
}
