package deploycmd

import (
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

func TestOneOfTwoVotersGetsNoTurn(t *testing.T) {
	for roles, want := range map[string]bool{
		"leader": true, "leader follower": false, "follower leader nonvoter": false, "nonvoter leader follower": true, "leader follower follower": true,
	} {
		clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
			var cluster apitypes.Cluster
			for i, role := range strings.Fields(roles) {
				cluster.Members = append(cluster.Members, apitypes.Member{ID: "abc"[i : i+1], Role: role, Health: apitypes.Healthy})
			}
			a := f.Node("a")
			a.Answers["/node"], a.Answers["/cluster"] = map[string]any{"id": "a", "clustered": true, "durable": true}, cluster
			r := f.Run("drain", "--in-turn", "--timeout", "2500ms", "--node", "a.example:5226")
			if slices.Contains(a.Calls(), "drain") != want || (r.Code == exitcode.OK) != want || strings.Contains(r.Stderr, "both of its voters") == want {
				t.Errorf("%s: got %v", roles, r)
			}
		})
	}
}

func TestDrainIsSentOnlyToTheNamedNode(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		other := f.Node("b")
		file := clitest.WriteFile(t, "ticketing.toml", `insecure = true
[cluster]
node_id = "a"
data_dir = "/tmp"
members = [{id="a",raft="a.example:5226",client="a.example:5225"},{id="b",raft="b.example:5226",client="b.example:5225"}]
`)
		if r := f.Run("drain", "--config", file); r.Code != exitcode.Error {
			t.Errorf("named node is down: %v", r)
		}
		if r := f.Run("drain", "--node", "a.example:5226", "--node", "b.example:5226"); r.Code != exitcode.Usage {
			t.Errorf("two nodes: %v", r)
		}
		if got := other.Calls(); got != nil {
			t.Errorf("another node received %q", got)
		}
	})
}
