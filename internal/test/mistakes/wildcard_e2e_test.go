//go:build e2e && unix

package mistakes

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// closeElections is how many elections a test provokes. Not each of them has both candidates in one term.
const closeElections = 2

// secondVote is how long after the first winner a second one would have its vote.
const secondVote = 700 * time.Millisecond

// Two nodes were added without a bundle, and have the same cluster.listen. The third must vote for only one of them.
func TestNodesWithTheSameWildcardAddressGetOneVote(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, testcluster.Options{Size: 1, Spares: 2, Hosts: true, TLS: true, ProductionTimers: true})
	voter, one, other := c.Nodes[0], c.Spares[0], c.Spares[1]
	for _, n := range c.Spares {
		n.Set("cluster.listen", ":5226")
		n.Set("cluster.election_timeout", "4s") // so its first campaign lasts until the voter answers
		n.Start()
		operate(t, c, voter, "members", "add", n.ID, "--raft", n.Raft, "--client", n.Addr)
		operate(t, c, voter, "members", "promote", n.ID)
	}

	all := c.Of(voter, one, other)
	for range closeElections {
		electClosely(t, all, voter, one, other)
		time.Sleep(secondVote)
		if term := termLed(one); term != 0 && term == termLed(other) {
			t.Fatalf("%s and %s both lead in the term %d", one.ID, other.ID, term)
		}
		one.Heal(other)
	}
	wantHolder(t, all, "k", grantOf(t, all, "k"))
}

// electClosely cuts two candidates off from each other, and lets the voter find the requests of both at once.
func electClosely(t *testing.T, all *testcluster.Cluster, voter, one, other *testcluster.Node) {
	makeLeader(t, all, one)
	voter.Kill()
	all.Leader() // so the voter's log is the oldest, and it can't win

	// The voter starts without a leader. The candidates are frozen meanwhile, so that they begin to campaign together.
	other.Freeze()
	one.Cut(other)
	testenv.Await(t, "the leader to step down", func() bool { return termLed(one) == 0 })
	one.Freeze()
	voter.Start()
	testenv.Await(t, "the voter's start", func() bool { return voter.State().Role != "" })
	voter.Freeze()
	one.Thaw()
	other.Thaw()
	time.Sleep(1200 * time.Millisecond) // more than twice the timeout of a heartbeat

	// The voter runs only in steps, so the faster candidate gains no lead.
	testenv.Await(t, "a winner", func() bool {
		voter.Thaw()
		time.Sleep(10 * time.Millisecond)
		voter.Freeze()
		return termLed(one) != 0 || termLed(other) != 0
	})
	voter.Thaw()
}

// termLed returns the term in which a node leads, or 0. Its log wouldn't tell, because a second leader may never serve.
func termLed(n *testcluster.Node) uint64 {
	if state := n.State(); state.Role == "leader" {
		return state.Term
	}
	return 0
}
