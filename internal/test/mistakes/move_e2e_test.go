//go:build e2e && unix

package mistakes

import (
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// moveTime is longer than nodes need to agree to new addresses and to elect a leader.
const moveTime = 7 * time.Second

// configureAddresses writes the nodes' current Raft fields to their files.
func configureAddresses(c *testcluster.Cluster) {
	for _, n := range c.Nodes {
		n.Set("cluster.listen", n.Raft)
		n.SetMembers(c.Nodes...)
	}
}

// awaitStoredAddresses waits until the log has the nodes' current addresses.
func awaitStoredAddresses(t *testing.T, c *testcluster.Cluster) {
	t.Helper()
	awaitResult(t, c, c.Leader(), []string{"members", "list"}, func(r testcluster.Result) bool {
		return !slices.ContainsFunc(c.Nodes, func(n *testcluster.Node) bool {
			return !regexp.MustCompile(n.ID + " .*healthy.* " + n.Raft + " ").MatchString(r.Output)
		})
	})
}

func wantNoLeader(t *testing.T, nodes ...*testcluster.Node) {
	t.Helper()
	time.Sleep(moveTime)
	if slices.ContainsFunc(nodes, (*testcluster.Node).Ready) {
		t.Fatal("a node has a leader")
	}
}

func TestNodesThatSwapAddressesKeepTheirLocks(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, testcluster.Options{TLS: true, ProductionTimers: true})
	token := grantOf(t, c, "held")
	n := c.Nodes
	swaps := []func(){
		func() { n[0].Raft, n[1].Raft, n[2].Raft = n[1].Raft, n[2].Raft, n[0].Raft },
		func() { n[0].Raft, n[1].Raft = n[1].Raft, n[0].Raft },
	}
	for _, swap := range swaps {
		c.Kill()
		swap()
		configureAddresses(c)
		c.Start()
		awaitStoredAddresses(t, c)
		wantHolder(t, c, "held", token)
	}

	t.Log("from now on, a majority is enough again")
	c.Kill()
	two := c.Of(n[0], n[1])
	two.Start()
	if next := grantOf(t, two, "next"); next <= token {
		t.Errorf("got the token %d after %d", next, token)
	}
}

// Bare nodes have no TLS, so only the IDs and the data tell them apart.
func TestCopiesOnNewAddressesElectNoLeaderBesideTheirOriginals(t *testing.T) {
	t.Parallel()
	originals := testcluster.Start(t, testcluster.Options{Bare: true, ProductionTimers: true})
	copies := testcluster.New(t, testcluster.Options{Bare: true, ProductionTimers: true})
	originals.Kill()
	for i, n := range copies.Nodes {
		n.RevertData(originals.Nodes[i].DataDir)
	}
	originals.Start()
	witness := copies.Nodes[0]
	witness.Start()
	awaitInStatus(t, copies, witness, "has answered at its old address")

	t.Log("the other copies never see an original")
	originals.Kill()
	copies.Nodes[1].Start()
	copies.Nodes[2].Start()
	awaitInStatus(t, copies, copies.Nodes[1], "node n1 doesn't agree")
	wantNoLeader(t, copies.Nodes...)

	t.Log("an admin says that they are not copies")
	copies.Kill()
	copies.Start()
	awaitStoredAddresses(t, copies)
}

func TestAnOutdatedListDoesNotBringBackANodeThatStayedBehind(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, testcluster.Options{})
	moved := c.Follower()
	moved.Kill()
	rest := c.Of(c.Running()...)
	operate(t, c, rest.Leader(), "members", "add", moved.ID, "--raft", testenv.FreeAddr(t), "--client", moved.Addr)

	c.Kill()
	moved.Start() // at its old address, which all lists still have
	rest.Start()
	wantNoLeader(t, moved)
}

func TestAMoveWaitsForAVoterWithoutData(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, testcluster.Options{ProductionTimers: true})
	c.Kill()
	for _, n := range c.Nodes {
		n.Raft = testenv.FreeAddr(t)
	}
	configureAddresses(c)
	c.Nodes[2].EmptyData()
	for _, n := range c.Nodes {
		n.Start()
	}
	awaitInStatus(t, c, c.Nodes[0], "node n3 must answer at "+c.Nodes[2].Raft)
	wantNoLeader(t, c.Nodes...)
}

func TestDisksThatWereCopiedTooEarlyLoseNoGrantInAMove(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, testcluster.Options{})
	c.Kill()
	early := map[*testcluster.Node]string{}
	for _, n := range c.Nodes {
		early[n] = n.CopyData()
	}
	c.Start()
	token := grantOf(t, c, "late")
	current := c.Leader()
	c.Kill()

	for _, n := range c.Nodes {
		n.Raft = testenv.FreeAddr(t)
		if n != current {
			n.RevertData(early[n])
			n.Flags = nil // it would win the election
		}
	}
	configureAddresses(c)
	c.Start()
	wantHolder(t, c, "late", token)
}
