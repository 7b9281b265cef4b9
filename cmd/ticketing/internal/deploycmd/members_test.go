package deploycmd

import (
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

func TestMembersList(t *testing.T) {
	for _, form := range []string{"", "-json"} {
		t.Run("form"+form, func(t *testing.T) {
			clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
				f.Node("a").Answers["/cluster"] = apitypes.Cluster{Clustered: true, Self: "a", Leader: "a", Members: clitest.ExampleMembers}
				args := []string{"members", "list", "--node", "a.example:5226"}
				if form != "" {
					args = append(args, "--json")
				}
				clitest.Golden(t, "cluster/list"+form, f.Run(args...).String())
			})
		})
	}
}

// Without a leader, members list also shows the log of each node. To recover a cluster, you need the newest
// log.
func TestMembersListWithoutALeader(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		for i, id := range []string{"b", "a"} {
			n := f.Node(id)
			n.Fail(clitest.NoLeader)
			n.Answers["/cluster?local=1"] = apitypes.Cluster{Clustered: true, Self: id, Members: clitest.ExampleMembers[1:3],
				Indexes: map[string]uint64{"last_term": 9, "last": uint64(812 - i), "commit": 811, "applied": 811}}
		}
		args := []string{"members", "list", "--node", "a.example:5226", "--node", "b.example:5226", "--node", "c.example:5226"}
		clitest.Golden(t, "cluster/list-no-leader", f.Run(args...).String())
	})
}
