package api

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
)

func TestOverviewSaysWhenToFinalize(t *testing.T) {
	a, b, old := Member{ID: "a", Level: lock.Level}, Member{ID: "b", Level: lock.Level}, Member{ID: "c", Level: 1}
	for name, c := range map[string]struct {
		state   node.State
		members []Member
		want    string
	}{
		"in memory":        {node.State{Serving: true}, nil, ""},
		"finalized":        {node.State{Serving: true, Level: lock.Level}, []Member{a, b}, ""},
		"still replaying":  {node.State{Level: 1}, []Member{a, b}, ""},
		"one node is old":  {node.State{Serving: true, Level: 1}, []Member{a, b, old}, "waiting for c"},
		"all are upgraded": {node.State{Serving: true, Level: 1}, []Member{a, b}, "enables restore and recovery"},
		"recovered":        {node.State{Serving: true, Level: lock.RecoveryLevel}, nil, "already ended rollback"},
		"a single server":  {node.State{Serving: true, Level: 1}, nil, "ticketing upgrade finalize"},
	} {
		u := upgradeOf(&c.state, c.members)
		if (u == nil) != (c.want == "") || u != nil && !strings.Contains(u.Message+u.Hint, c.want) {
			t.Errorf("%s: got %+v, want %q", name, u, c.want)
		}
	}
}

func TestHealthNamesADivergedNode(t *testing.T) {
	members := []Member{{ID: "a", Health: Healthy}, {ID: "b", Health: Healthy}, {ID: "c", Health: Diverged}}
	for state, asked := range map[string]nodeForm{
		StateDegraded:    {ID: "a", Ready: true},
		StateUnavailable: {ID: "c", Role: "stopped"},
	} {
		h := healthOf(&Stats{Node: asked}, members, 0)
		if h.State != state || !strings.Contains(h.Problems[0].Hint, "TicketingStateDiverged") {
			t.Errorf("node %s: got %+v", asked.ID, h)
		}
	}
}
