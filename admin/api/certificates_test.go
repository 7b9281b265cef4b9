package api

import (
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/core/config/facts"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/certs"
)

// factsNode is a node that knows only facts.
type factsNode struct {
	Node
	state   node.State
	members []replica.MemberState
}

func (n factsNode) State() node.State              { return n.state }
func (n factsNode) Members() []replica.MemberState { return n.members }

func TestCertificatesOfAllNodesAreWatched(t *testing.T) {
	ends := func(use string, days int) *facts.Facts {
		end := time.Now().AddDate(0, 0, days).Add(-time.Hour * 2)
		return &facts.Facts{Certificates: []certs.Term{{Use: use, NotBefore: end.AddDate(-5, 0, 0), NotAfter: end}}}
	}
	hints := map[string]bool{}
	for _, c := range []struct {
		follower       *facts.Facts
		state, message string
		restart        bool
	}{
		{nil, apitypes.StateHealthy, "", true}, // an earlier release
		{ends(certs.UseAdmin, 91), apitypes.StateHealthy, "", true},
		{ends(certs.UseAdmin, 90), apitypes.StateHealthy, "a certificate of node b expires at", true},
		{ends("cluster_ca", 15), apitypes.StateHealthy, "a CA of node b expires at", true},
		{ends(certs.UseCluster, 14), apitypes.StateDegraded, "a certificate of node b expires at", true},
		{ends(certs.UseCluster, 0), apitypes.StateDegraded, "a certificate of node b expired at", false},
	} {
		a := newWorld(t).api
		a.Node = factsNode{
			Node:    a.Node,
			state:   node.State{ID: "a", Facts: ends(certs.UseCluster, 1000)},
			members: []replica.MemberState{{Member: replica.Member{ID: "b"}, Facts: c.follower}},
		}
		h := diagnose(*a.status.collectServer(&apitypes.Stats{}, a.Node.Members()))
		notices := append(h.Problems, h.Warnings...)
		if h.State != c.state || finding.AllowsRestart(h) != c.restart || len(notices) != min(len(c.message), 1) {
			t.Errorf("%q: got %+v, allows a restart: %t", c.message, h, finding.AllowsRestart(h))
		}
		for _, n := range notices {
			if !strings.HasPrefix(n.Message, c.message) || hints[n.Hint] {
				t.Errorf("got %+v, want %q and a hint of its own, so that the webhook posts it", n, c.message)
			}
			hints[n.Hint] = true
		}
	}
}

func TestOnlyHarmlessProblemsAllowARestart(t *testing.T) {
	ending, down := apitypes.Notice{Kind: apitypes.KindCertificateEnding}, apitypes.Notice{Message: "node b is unreachable"}
	for i, c := range []struct {
		health apitypes.Health
		want   bool
	}{
		{apitypes.Health{State: apitypes.StateDegraded, Problems: []apitypes.Notice{ending, {}}, Deadlocks: []apitypes.Deadlock{{}}}, true},
		{apitypes.Health{State: apitypes.StateDegraded, Problems: []apitypes.Notice{down, ending}}, false},
		{apitypes.Health{State: apitypes.StateUnavailable}, false},
		{apitypes.Health{}, false},
	} {
		if got := finding.AllowsRestart(c.health); got != c.want {
			t.Errorf("case %d: got %t", i, got)
		}
	}
}
