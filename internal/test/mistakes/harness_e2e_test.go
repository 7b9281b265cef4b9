//go:build e2e && unix

package mistakes

import (
	"crypto/rand"
	"flag"
	"fmt"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// parallelTests is more than the cores of a small machine, because the tests mostly wait for elections.
const parallelTests = "6"

func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", parallelTests); err != nil {
		panic(err)
	}
	m.Run()
}

// grantOf returns the token of a new grant with the longest lease. It asks the nodes in turn until one grants the key.
func grantOf(t *testing.T, c *testcluster.Cluster, key string) (token uint64) {
	claim := make([]byte, 16)
	rand.Read(claim) // never fails
	testenv.Await(t, "a grant of "+key, func() bool {
		for _, n := range c.Nodes {
			token = n.Post("acquire", `{"key": %q, "lease": "250s", "claim": "%x"}`, key, claim).Token
			if token != 0 {
				return true
			}
		}
		return false
	})
	return token
}

// wantHolder fails the test unless the cluster has a grant.
func wantHolder(t *testing.T, c *testcluster.Cluster, key string, token uint64) {
	t.Helper()
	var answer testcluster.Answer
	testenv.Await(t, "the holders of "+key, func() bool {
		answer = c.Leader().Post("holders", `{"key": %q}`, key)
		return answer.Status == 200
	})
	if !strings.Contains(answer.Body, fmt.Sprintf(`"token":"%d"`, token)) {
		t.Errorf("%s: got %s, want the token %d", key, answer.Body, token)
	}
}

// operate repeats an operator's command until it succeeds. A busy machine can cause an election at any time.
func operate(t *testing.T, c *testcluster.Cluster, n *testcluster.Node, args ...string) {
	t.Helper()
	awaitResult(t, c, n, args, func(r testcluster.Result) bool { return r.Code == 0 })
}

// awaitInStatus waits until "ticketing status" on a node prints a text.
func awaitInStatus(t *testing.T, c *testcluster.Cluster, n *testcluster.Node, text string) {
	t.Helper()
	awaitResult(t, c, n, []string{"status"}, func(r testcluster.Result) bool { return strings.Contains(r.Output, text) })
}

func awaitResult(t *testing.T, c *testcluster.Cluster, n *testcluster.Node, args []string, good func(testcluster.Result) bool) {
	t.Helper()
	var last testcluster.Result
	defer func() {
		if !good(last) {
			t.Logf("%v on %s: exit code %d:\n%s", args, n.ID, last.Code, last.Output)
		}
	}()
	testenv.Await(t, fmt.Sprint(args, " on ", n.ID), func() bool {
		last = n.Command(args...)
		return good(last)
	})
}

// makeLeader transfers the leadership to a node.
func makeLeader(t *testing.T, c *testcluster.Cluster, n *testcluster.Node) {
	testenv.Await(t, n.ID+" to lead", func() bool {
		n.Command("members", "transfer-leader", n.ID) // it fails if the node leads already, or hasn't caught up
		return c.Leader() == n
	})
}
