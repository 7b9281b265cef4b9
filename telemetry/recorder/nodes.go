package recorder

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

// settle is how long a node doesn't trust its view of the others after a start, a stall or an election.
const settle = 5 * time.Second

// lookAtNodes records the members that went down or came back.
//
// The leader records that. Without a leader, each node records what it sees, and the next leader copies it. Such a node may
// be the one that is cut off, so it names itself, and also records the return.
func (w *watcher) lookAtNodes(st node.State, states []history.Event, now time.Time) {
	if !st.Clustered || st.Role == replica.Waiting {
		return
	}
	last := map[string]history.Event{}
	for _, e := range states {
		if e.Kind.OfNode() {
			last[e.Client] = e
		}
	}
	responsible := st.Leads() || st.Leader.ID == ""
	for _, m := range w.Members() {
		known := last[m.ID]
		delete(last, m.ID)
		e := events.Event{At: now.Add(-m.For), Holder: lock.Holder{Name: m.ID}}
		why := w.whyDown(st, m, now)
		isUp := m.Health == replica.Healthy || m.Health == replica.Behind
		switch {
		case why != "" && responsible && !known.Begins():
			e.Kind, e.Text = events.NodeDown, why
			w.reported[m.ID] = true
		case isUp && known.Begins() && (st.Leads() || w.reported[m.ID]):
			e.Kind = events.NodeUp
			delete(w.reported, m.ID)
		default:
			continue
		}
		w.recordChange(e, known)
	}

	for id, known := range last {
		if known.Begins() && w.servedFor(settle, now) {
			w.recordChange(events.Event{At: now, Kind: events.NodeRemoved, Holder: lock.Holder{Name: id}}, known)
		}
	}
}

// whyDown returns why a member counts as down, or "".
func (w *watcher) whyDown(st node.State, m replica.MemberState, now time.Time) string {
	switch {
	case m.Health == replica.Unreachable && now.Sub(w.runsSince) >= settle:
		return history.UnreachableFrom + st.ID
	case m.Health == replica.OutOfService && m.For >= settle && w.servedFor(settle, now):
		if m.Draining {
			return history.OutOfService + history.WhyDrained
		}
		return history.OutOfService + m.Why
	}
	return ""
}
