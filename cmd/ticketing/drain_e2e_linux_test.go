//go:build e2e

package main

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// If all nodes of a cluster are upgraded at the same moment, they restart one after the other. None
// restarts while another one is down.
func TestNodesRestartInTurn(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 3, 0)
	type drained struct {
		node   *testcluster.Node
		result result
		down   string // other nodes that don't serve
	}
	turns := make(chan drained, len(c.Nodes))
	for _, n := range c.Nodes {
		go func() {
			d := drained{node: n, result: programResult(t, nil, "drain", "--in-turn", "--node", n.Raft)}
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
		if d.result.code != exitOK || d.down != "" {
			t.Fatalf("%s: %v, other nodes that are down:%s", d.node.ID, d.result, d.down)
		}
		c.stop(d.node)
		d.node.Start()
		d.node.AwaitReady()
	}
}

// A node stays in service while another one is down.
func TestNoRestartWhileAnotherNodeIsDown(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 3, 0)
	n, down := c.Nodes[0], c.Nodes[2]
	down.Kill()
	c.awaitMembers(n, "a missing member", func(m map[string]api.Member) bool { return m[down.ID].Health == api.Unreachable })
	r := c.operate(n, "drain", "--in-turn", "--timeout", "2s")
	if r.code != exitError || !strings.Contains(r.stderr, "The node was not drained. It still has to be restarted.") {
		t.Errorf("got %v", r)
	}
	if n.LeaderAddr() == "" {
		t.Error("the node no longer serves")
	}
}
