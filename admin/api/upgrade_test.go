package api

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
)

func TestOverviewSaysWhenToFinalize(t *testing.T) {
	a, b, old := apitypes.Member{ID: "a", Level: lock.Level}, apitypes.Member{ID: "b", Level: lock.Level}, apitypes.Member{ID: "c", Level: 1}
	for name, c := range map[string]struct {
		state   node.State
		members []apitypes.Member
		want    string
	}{
		"in memory":        {node.State{Serving: true}, nil, ""},
		"finalized":        {node.State{Serving: true, Level: lock.Level}, []apitypes.Member{a, b}, ""},
		"still replaying":  {node.State{Level: 1}, []apitypes.Member{a, b}, ""},
		"one node is old":  {node.State{Serving: true, Level: 1}, []apitypes.Member{a, b, old}, "waiting for c"},
		"all are upgraded": {node.State{Serving: true, Level: 1}, []apitypes.Member{a, b}, "enables restore and recovery"},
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
	members := []apitypes.Member{{ID: "a", Health: apitypes.Healthy}, {ID: "b", Health: apitypes.Healthy}, {ID: "c", Health: apitypes.Diverged}}
	for state, asked := range map[string]apitypes.Node{
		apitypes.StateDegraded:    {ID: "a", Ready: true},
		apitypes.StateUnavailable: {ID: "c", Role: "stopped"},
	} {
		h := healthOf(&apitypes.Stats{Node: asked}, members, 0)
		if h.State != state || !strings.Contains(h.Problems[0].Hint, "TicketingStateDiverged") {
			t.Errorf("node %s: got %+v", asked.ID, h)
		}
	}
}
