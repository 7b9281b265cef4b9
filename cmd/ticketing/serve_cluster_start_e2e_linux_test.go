//go:build e2e

package main

import (
	"os"
	"strings"
	"testing"
	"time"
)

// longLease is longer than any of these tests.
const longLease = 250 * time.Second

// If nodes start one after the other, they form one cluster when the last one has started.
func TestClusterWaitsForAllNodesOnFirstStart(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, 0)
	for i, n := range c.Nodes {
		n.Start()
		if i == len(c.Nodes)-1 {
			break
		}
		time.Sleep(2 * time.Second)
		for _, early := range c.Nodes[:i+1] {
			if addr := early.LeaderAddr(); addr != "" {
				t.Errorf("%s has the leader %s before all nodes have started", early.ID, addr)
			}
			early.AwaitLog(c.Nodes[2].ID) // the log names the missing nodes
		}
	}
	first := c.acquire("k", longLease)
	if !c.isHeld("k") {
		t.Error("k is not held")
	}
	if again := c.acquire("another", longLease); again <= first {
		t.Errorf("token %d after %d", again, first)
	}
}

func TestNodeKilledDuringTheFirstStartJoins(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, 0)
	for _, n := range c.Nodes {
		n.Start()
	}
	c.Nodes[0].AwaitLog("preparing to start the cluster")
	c.Nodes[0].Kill()
	time.Sleep(time.Second)
	c.Nodes[0].Start()
	c.Leader()
	c.acquire("k", longLease)
}

// Nodes with existing data don't form a new cluster, even if they are started with a list of members.
func TestClusterKeepsItsLocksAcrossARestart(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 3, 0)
	token := c.acquire("k", longLease)
	c.Kill()
	c.Start()
	if !c.isHeld("k") {
		t.Error("k is not held after the restart")
	}
	if again := c.acquire("another", longLease); again <= token {
		t.Errorf("token %d after %d", again, token)
	}
	if r := ticketing(t, c.env(), "release", "k", decimal(token)); r.code != exitOK {
		t.Errorf("release with the token from before the restart: %v", r)
	}
}

// A node that shuts down transfers its leadership first. The only error for clients is busy.
func TestRollingRestartKeepsLocks(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 3, 0)
	token := c.acquire("k", longLease)
	for _, n := range c.Nodes {
		c.stop(n)
		if !c.isHeld("k") {
			t.Fatalf("k is not held after %s was stopped", n.ID)
		}
		n.Start()
		n.AwaitReady()
	}
	if r := ticketing(t, c.env(), "release", "k", decimal(token)); r.code != exitOK {
		t.Errorf("release: %v", r)
	}
}

func TestClusterOfOneNodeKeepsItsLocksAfterAKill(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, 0)
	n := c.Nodes[0]
	token := c.acquire("k", longLease)
	n.Kill()
	n.Start()
	n.AwaitReady()
	if !c.isHeld("k") {
		t.Error("k is not held after the restart")
	}
	if again := c.acquire("another", longLease); again <= token {
		t.Errorf("token %d after %d", again, token)
	}
}

// A voter that has lost its data must not vote. Otherwise, it could help to elect a leader that doesn't
// have all committed grants.
func TestVoterWithoutItsDataDoesNotVote(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 3, 0)
	leader := c.serving()
	emptied := c.Running(leader)[0]
	emptied.Kill()
	c.acquire("k", longLease) // only the two other nodes have this grant
	if err := os.RemoveAll(emptied.DataDir); err != nil {
		t.Fatal(err)
	}
	emptied.Start()
	emptied.AwaitLog("its data is missing")

	leader.Kill()
	if r := ticketing(t, c.env(), "acquire", "k", "--wait", "10s"); r.code == exitOK { // longer than several election timeouts
		t.Fatal("k was granted twice: a node without its data voted")
	}
	leader.Start()
	if !c.isHeld("k") {
		t.Error("k is no longer held")
	}
}

func TestTwoNodesCannotShareADataDirectory(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, 0)
	const anyPort = "127.0.0.1:0"
	r := programResult(t, nil, "serve", "--config", c.Nodes[0].Config, "--listen", anyPort, "--cluster-listen", anyPort, "--admin-listen", anyPort)
	if r.code != exitError || !strings.Contains(r.stderr, "data directory") {
		t.Errorf("got %v", r)
	}
	c.acquire("k", longLease)
}
