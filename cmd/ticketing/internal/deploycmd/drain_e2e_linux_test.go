//go:build e2e

package deploycmd

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// If all nodes of a cluster are upgraded at the same moment, they restart one after the other. None
// restarts while another one is down.
func TestNodesRestartInTurn(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 3, 0)
	type drained struct {
		node   *testcluster.Node
		result clitest.Result
		down   string // other nodes that don't serve
	}
	turns := make(chan drained, len(c.Nodes))
	for _, n := range c.Nodes {
		go func() {
			d := drained{node: n, result: clitest.Run(t, nil, "drain", "--in-turn", "--node", n.Raft)}
			for _, other := range c.Nodes {
				if other != n && other.LeaderAddr() == "" {
					d.down += " " + other.ID
				}
			}
			turns <- d
		}()
	}
	for range c.Nodes {
		d := <-turns
		if d.result.Code != exitcode.OK || d.down != "" {
			t.Fatalf("%s: %v, other nodes that are down:%s", d.node.ID, d.result, d.down)
		}
		c.StopCleanly(d.node)
		d.node.Start()
		d.node.AwaitReady()
	}
}

// A node stays in service while another one is down.
func TestNoRestartWhileAnotherNodeIsDown(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 3, 0)
	n, down := c.Nodes[0], c.Nodes[2]
	down.Kill()
	c.AwaitMembers(n, "a missing member", func(m map[string]apitypes.Member) bool { return m[down.ID].Health == apitypes.Unreachable })
	r := c.Operate(n, "drain", "--in-turn", "--timeout", "2s")
	if r.Code != exitcode.Error || !strings.Contains(r.Stderr, "The node was not drained. It still has to be restarted.") {
		t.Errorf("got %v", r)
	}
	if n.LeaderAddr() == "" {
		t.Error("the node no longer serves")
	}
}
