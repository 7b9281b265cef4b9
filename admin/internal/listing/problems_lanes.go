package listing

import (
	"maps"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// lanesMargin is the least time that NodeLanes shows on each side of a problem, in ms.
const lanesMargin = 30 * units.SecondMillis

// NodeLanes says what each node did in a span. admin/api/openapi.yaml describes its fields.
type NodeLanes struct {
	units.Span
	Lanes []NodeLane `json:"lanes"`
}

// NodeLane has the states of one node. Nothing is recorded about the times between them.
type NodeLane struct {
	Node   string      `json:"node"`
	States []NodeState `json:"states"`
}

// NodeState is a time in which a node was the leader, was down or stood still.
type NodeState struct {
	units.Span
	State string `json:"state"`
}

// nodeLanes returns what the nodes did around a problem's time, or nil if that is no longer known.
func (s *Sources) nodeLanes(problem units.Span, now units.Millis) *NodeLanes {
	margin := max(lanesMargin, problem.Length()/2)
	shown := units.Span{From: problem.From - margin, To: min(problem.To+margin, now)}
	v := reviewOf(s.Past(shown.From, shown.To))
	states := map[string][]NodeState{}
	add := func(node, state string, from, to units.Millis) {
		if part := shown.Shared(units.Span{From: from, To: to}); part.Length() > 0 {
			states[node] = append(states[node], NodeState{part, state})
		}
	}
	for _, t := range v.past.Leaderships {
		add(t.Node, "leader", t.From.Millis(), v.endOfService(t).Millis())
	}
	for _, e := range filtered(v.eventsOf(events.NodeDown), v.isCredible) {
		add(e.Client, "down", timeOf(e).From, timeOf(e).To)
	}
	for _, slot := range v.past.Slots {
		if slot.Stall >= longStall {
			add(slot.Node, "stalled", slot.Resumed-units.MillisOf(slot.Stall), slot.Resumed)
		}
	}
	if len(states) == 0 {
		return nil
	}

	nodes := slices.Concat(v.past.Nodes, slices.Collect(maps.Keys(states)))
	slices.Sort(nodes)
	result := &NodeLanes{Span: shown}
	for _, node := range slices.Compact(nodes) {
		result.Lanes = append(result.Lanes, NodeLane{node, append([]NodeState{}, states[node]...)})
	}
	return result
}
