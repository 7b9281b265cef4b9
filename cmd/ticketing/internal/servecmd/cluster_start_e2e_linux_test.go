//go:build e2e

package servecmd

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// If nodes start one after the other, they form one cluster when the last one has started.
func TestClusterWaitsForAllNodesOnFirstStart(t *testing.T) {
	t.Parallel()
	c := clitest.NewCluster(t, 3, 0)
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
	first := c.Acquire("k", clitest.LongLease)
	if !c.IsHeld("k") {
		t.Error("k is not held")
	}
	if again := c.Acquire("another", clitest.LongLease); again <= first {
		t.Errorf("token %d after %d", again, first)
	}
}

func TestNodeKilledDuringTheFirstStartJoins(t *testing.T) {
	t.Parallel()
	c := clitest.NewCluster(t, 3, 0)
	for _, n := range c.Nodes {
		n.Start()
	}
	c.Nodes[0].AwaitLog("preparing to start the cluster")
	c.Nodes[0].Kill()
	time.Sleep(time.Second)
	c.Nodes[0].Start()
	c.Leader()
	c.Acquire("k", clitest.LongLease)
}

// Nodes with existing data don't form a new cluster, even if they are started with a list of members.
func TestClusterKeepsItsLocksAcrossARestart(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 3, 0)
	token := c.Acquire("k", clitest.LongLease)
	c.Kill()
	c.Start()
	if !c.IsHeld("k") {
		t.Error("k is not held after the restart")
	}
	if again := c.Acquire("another", clitest.LongLease); again <= token {
		t.Errorf("token %d after %d", again, token)
	}
	if r := clitest.Run(t, c.Env(), "release", "k", clitest.Decimal(token)); r.Code != exitcode.OK {
		t.Errorf("release with the token from before the restart: %v", r)
	}
}

// A node that shuts down transfers its leadership first. The only error for clients is busy.
func TestRollingRestartKeepsLocks(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 3, 0)
	token := c.Acquire("k", clitest.LongLease)
	var logs strings.Builder
	for _, n := range c.Nodes {
		c.StopCleanly(n)
		if !c.IsHeld("k") {
			t.Fatalf("k is not held after %s was stopped", n.ID)
		}
		logs.WriteString(c.Serving().Log())
		n.Start()
		n.AwaitReady()
	}
	if !strings.Contains(logs.String(), "member announced its shutdown") { // a busy machine may lose a single notice
		t.Error("no leader learned that a restart was planned")
	}
	if r := clitest.Run(t, c.Env(), "release", "k", clitest.Decimal(token)); r.Code != exitcode.OK {
		t.Errorf("release: %v", r)
	}
}

func TestClusterOfOneNodeKeepsItsLocksAfterAKill(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	n := c.Nodes[0]
	token := c.Acquire("k", clitest.LongLease)
	n.Kill()
	n.Start()
	n.AwaitReady()
	if !c.IsHeld("k") {
		t.Error("k is not held after the restart")
	}
	if again := c.Acquire("another", clitest.LongLease); again <= token {
		t.Errorf("token %d after %d", again, token)
	}
}

// A voter that has lost its data must not vote. Otherwise, it could help to elect a leader that doesn't
// have all committed grants.
func TestVoterWithoutItsDataDoesNotVote(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 3, 0)
	leader := c.Serving()
	emptied := c.Running(leader)[0]
	emptied.Kill()
	c.Acquire("k", clitest.LongLease) // only the two other nodes have this grant
	if err := os.RemoveAll(emptied.DataDir); err != nil {
		t.Fatal(err)
	}
	emptied.Start()
	emptied.AwaitLog("its data is missing")

	leader.Kill()
	if r := clitest.Run(t, c.Env(), "acquire", "k", "--lease=30s", "--wait", "10s"); r.Code == exitcode.OK { // longer than several election timeouts
		t.Fatal("k was granted twice: a node without its data voted")
	}
	leader.Start()
	if !c.IsHeld("k") {
		t.Error("k is no longer held")
	}
}

func TestTwoNodesCannotShareADataDirectory(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	const anyPort = "127.0.0.1:0"
	r := clitest.Run(t, nil, "serve", "--config", c.Nodes[0].Config, "--listen", anyPort, "--cluster-listen", anyPort, "--admin-listen", anyPort)
	if r.Code != exitcode.Error || !strings.Contains(r.Stderr, "data directory") {
		t.Errorf("got %v", r)
	}
	c.Acquire("k", clitest.LongLease)
}
