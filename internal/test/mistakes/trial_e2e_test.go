//go:build e2e && unix

package mistakes

import (
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// runTrial runs a single server on the data directory of a node, kills it, and returns the token of its key "job".
func runTrial(t *testing.T, c *testcluster.Cluster, n *testcluster.Node) uint64 {
	config, err := os.ReadFile(n.Config)
	if err != nil {
		t.Fatal(err)
	}
	defer putBesideConfig(t, n, "ticketing.toml", config)
	n.Set("cluster", nil)
	n.Set("data_dir", n.DataDir)
	n.Start()
	defer n.Kill()
	return grantOf(t, c.Of(n), "job")
}

// The first node's files still list only itself. On a new machine with another trial, they must start no second cluster.
//
// The node listens only one second for the calls of the other cluster's leader.
func TestTimingTrialGrowsIntoAClusterButNotIntoASecondOne(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Size: 1, Spares: 2, TLS: true, ProductionTimers: true})
	first := c.Nodes[0]
	held := runTrial(t, c, first)
	c.Start()
	for _, n := range c.Spares {
		n.Start()
		operate(t, c, first, "members", "add", n.ID, "--raft", n.Raft, "--client", n.Addr)
		operate(t, c, first, "members", "promote", n.ID)
	}

	first.Kill()
	rest := c.Of(c.Spares...)
	if next := grantOf(t, rest, "next"); next <= held {
		t.Errorf("got the token %d after %d", next, held)
	}
	testenv.Await(t, "a renewal of the trial's lock", func() bool {
		return rest.Leader().Post("renew", `{"key": "job", "token": "%d", "lease": "250s"}`, held).Status == http.StatusOK
	})

	first.EmptyData()
	runTrial(t, c, first)
	first.Start()
	first.AwaitLog("cluster not started yet")
	for end := time.Now().Add(usualStart); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		if answer := first.Post("acquire", `{"key": "next"}`); answer.Token != 0 {
			t.Fatalf("the key has a second holder: %s", answer.Body)
		}
	}
}
