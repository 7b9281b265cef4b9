package api

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
)

func TestOverviewSaysWhatTheFeatureLevelWaitsFor(t *testing.T) {
	type members = []apitypes.Member
	a := apitypes.Member{ID: "a", Level: lock.Level, Health: apitypes.Healthy}
	down := apitypes.Member{ID: "c", Level: lock.Level, Health: apitypes.Unreachable}
	newer := apitypes.Member{ID: "d", Level: lock.Level + 1, Health: apitypes.Healthy}
	at := func(level uint32) node.State { return node.State{Serving: true, Level: level} }
	for name, c := range map[string]struct {
		state   node.State
		members members
		want    string
	}{
		"in memory":         {at(0), nil, ""},
		"the newest level":  {at(lock.Level), members{a, down}, ""},
		"still replaying":   {node.State{Level: 1}, members{a}, ""},
		"one node is newer": {at(lock.Level), members{a, newer}, "waiting for a. Upgrade the remaining nodes"},
		"all are newer":     {at(lock.Level), members{newer}, "can be finalized"},
	} {
		u := upgradeOf(&c.state, c.members)
		if (u == nil) != (c.want == "") || u != nil && !strings.Contains(u.Message+". "+u.Hint, c.want) {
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
