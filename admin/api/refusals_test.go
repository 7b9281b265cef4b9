package api

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/limits"
)

type withMembers struct {
	*fakeNode
	members []replica.MemberState
}

func (n withMembers) Members() []replica.MemberState { return n.members }

func TestEachLimitThatRefusesWorkDegradesTheHealthButAllowsARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.api.Node = withMembers{w.node, nil}
		hints := map[string]bool{} // notifications tell problems apart by them
		for _, limit := range limits.All() {
			w.node.state.LimitsReached = limit
			h := w.api.Findings().Health()
			if h.State != apitypes.StateDegraded || len(h.Problems) != 1 || !finding.AllowsRestart(h) {
				t.Fatalf("%s: got %+v, want one problem that allows a restart", limit, h)
			}
			p := h.Problems[0]
			if p.Hint == "" || hints[p.Hint] || p.Topic == "" {
				t.Errorf("%s: got %+v, want a hint of its own and a topic", limit, p)
			}
			if p.Name != "limit/"+limit {
				t.Errorf("%s: got the name %q", limit, p.Name)
			}
			hints[p.Hint] = true
		}
	})
}

func TestTheHealthNamesTheMembersThatRefuseWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.node.state.Clustered, w.node.state.ID, w.node.state.LimitsReached = true, "b", limits.Connections
		w.api.Node = withMembers{w.node, []replica.MemberState{
			{Member: replica.Member{ID: "a"}, LimitsReached: limits.Connections + " of_a_later_version"},
			{Member: replica.Member{ID: "b"}},
			{Member: replica.Member{ID: "c"}},
		}}
		h := w.api.Findings().Health()
		if len(h.Problems) != 1 || !strings.HasPrefix(h.Problems[0].Message, "connection limit reached on node a, b in the last 5 minutes") {
			t.Errorf("got %+v", h.Problems)
		}
	})
}

func TestAShortBurstOfHandshakesShowsButPagesNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.api.Node = withMembers{w.node, nil}
		w.node.state.LimitsReached = limits.Burst(limits.Handshakes)
		h := w.ownHealth()
		if w.api.Findings() != nil || len(h.Problems)+len(h.Warnings) != 0 || len(h.Advisories) != 1 || !strings.HasPrefix(h.Advisories[0].Message, "handshake limit reached") {
			t.Errorf("got %+v", h)
		}
	})
}
