//go:build e2e

package deploycmd

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// Replaces a dead node. The new node joins as a non-voter, catches up, and becomes a voter and then the
// leader. Locks stay held meanwhile. The ID of the old node can't be used again.
func TestReplaceADeadNode(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 3, 1)
	token := c.Acquire("k", clitest.LongLease)
	spare := c.Nodes[3]
	dead := c.Running(c.Serving())[0]
	dead.Kill()
	leader := c.Serving()

	spare.Start()
	c.MustOperate(leader, "members", "add", spare.ID, "--raft", spare.Raft, "--client", spare.Addr)
	c.AwaitMembers(leader, spare.ID+" as a member", func(m map[string]apitypes.Member) bool {
		return len(m) == 4 && m[dead.ID].Health == apitypes.Unreachable && m[spare.ID].Level > 0
	})
	c.MustOperate(leader, "members", "promote", spare.ID)
	c.MustOperate(leader, "members", "remove", dead.ID)
	c.AwaitMembers(spare, spare.ID+" as a voter", func(m map[string]apitypes.Member) bool {
		return len(m) == 3 && m[spare.ID].Role == apitypes.RoleVoter
	})
	c.MustOperate(leader, "members", "transfer-leader", spare.ID)
	c.Of(spare).Leader()
	if !c.IsHeld("k") {
		t.Error("k is no longer held")
	}
	if again := c.Acquire("another", clitest.LongLease); again <= token {
		t.Errorf("got token %d after %d", again, token)
	}
	if r := c.Operate(leader, "members", "add", dead.ID, "--raft", dead.Raft, "--client", dead.Addr); r.Code == exitcode.OK {
		t.Errorf("add a member with the ID of a removed one: %v", r)
	}

	// Two of three voters remain, so the vote of the new node is needed.
	c.Running(spare)[0].Kill()
	if !c.IsHeld("k") {
		t.Error("k is no longer held")
	}
}

// A client learns the address of a new leader from the old one, even if it is not configured.
func TestClientFollowsALeaderThatIsNotConfigured(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 1)
	old, spare := c.Nodes[0], c.Nodes[1]
	broker := c.Broker()
	spare.Start()
	c.MustOperate(old, "members", "add", spare.ID, "--raft", spare.Raft, "--client", spare.Addr)
	c.MustOperate(old, "members", "promote", spare.ID)
	c.MustOperate(old, "members", "transfer-leader", spare.ID)
	testenv.Await(t, "a grant by the new leader", func() bool {
		ticket, err := broker.Acquire(t.Context(), "k", 5*time.Second, 5*time.Second, 0)
		if err != nil {
			return false
		}
		ticket.Close()
		return true
	})
	if addr := old.LeaderAddr(); addr != spare.Addr {
		t.Errorf("leader according to the old leader: got %q, want %s", addr, spare.Addr)
	}
}

func TestRemoveTheLeader(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 3, 0)
	c.Acquire("k", clitest.LongLease)
	leader := c.Serving()
	c.MustOperate(c.Running(leader)[0], "members", "remove", leader.ID)
	leader.AwaitLog("removed")
	c.Of(c.Running(leader)...).Leader()
	if !c.IsHeld("k") {
		t.Error("k is no longer held")
	}
}

func TestRemovalThatWouldLoseTheMajorityIsRejected(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 3, 0)
	leader := c.Serving()
	others := c.Running(leader)
	dead, alive := others[0], others[1]
	dead.Kill()
	c.AwaitMembers(leader, dead.ID+" unreachable", func(m map[string]apitypes.Member) bool { return m[dead.ID].Health == apitypes.Unreachable })
	if r := c.Operate(leader, "members", "remove", alive.ID); r.Code == exitcode.OK {
		t.Fatalf("removed one of the two healthy nodes: %v", r)
	}
	c.Acquire("k", clitest.LongLease)
	c.MustOperate(leader, "members", "remove", dead.ID)
	c.Acquire("another", clitest.LongLease)
}

// On Kubernetes, kubectl may run the command in the pod that is being removed.
func TestANodeCanRequestItsOwnRemoval(t *testing.T) {
	t.Parallel()
	for _, role := range []string{"leader", "follower"} {
		t.Run(role, func(t *testing.T) {
			t.Parallel()
			c := clitest.StartCluster(t, 3, 0)
			node := c.Serving()
			if role == "follower" {
				node = c.Running(node)[0]
			}

			c.MustOperate(node, "members", "remove", node.ID) // if the answer is lost, all retries fail
			node.AwaitLog("server failed; shutting down")
			c.Of(c.Running(node)...).Leader()
		})
	}
}

// If a node was removed while it was down, its restart causes no election and no client errors.
func TestRestartOfARemovedNodeIsHarmless(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 3, 0)
	leader := c.Serving()
	removed := c.Running(leader)[0]
	removed.Kill()
	c.MustOperate(leader, "members", "remove", removed.ID)
	broker := c.Broker()
	removed.Start()
	removed.AwaitLog("removed")
	for range 80 { // longer than several election timeouts
		ticket, err := broker.Acquire(t.Context(), "k", testenv.Patience, testenv.Patience, 0)
		if err != nil {
			t.Errorf("acquire: %v", err)
			continue
		}
		if err := ticket.Release(t.Context()); err != nil {
			t.Errorf("release: %v", err)
		}
		time.Sleep(100 * time.Millisecond)
	}
	if addr := leader.LeaderAddr(); addr != leader.Addr {
		t.Errorf("leader: got %q, want %s", addr, leader.Addr)
	}
	// The node remembers that it was removed.
	removed.Kill()
	removed.Start()
	removed.AwaitLog("removed")
}
