//go:build e2e && unix

package mistakes

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// All machines return to a snapshot of their disks. A grant is lost, but its token is not repeated, and its holder is told.
func TestTokensRiseAfterAReturnToAnOlderCopy(t *testing.T) {
	t.Parallel()
	for name, o := range map[string]testcluster.Options{"single server": {Single: true}, "cluster": {ProductionTimers: true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := testcluster.Start(t, o)
			kept := grantOf(t, c, "kept")
			copies := copyAll(c)
			lost := grantOf(t, c, "lost")
			highest := lost
			for i := range 5 {
				highest = grantOf(t, c, fmt.Sprint("later-", i))
			}

			for range 2 { // the second return also loses the grants after the first
				c.Kill()
				time.Sleep(time.Second) // tokens follow the clock in steps of this size, and a quick machine returns sooner
				for i, n := range c.Nodes {
					n.RevertData(copies[i])
				}
				c.Start()
				next := grantOf(t, c, "lost")
				if next <= highest {
					t.Errorf("got the token %d after %d", next, highest)
				}
				highest = next
			}
			wantHolder(t, c, "kept", kept)

			var answer testcluster.Answer
			testenv.Await(t, "the answer to a renewal", func() bool {
				answer = c.Leader().Post("renew", `{"key": "lost", "token": "%d"}`, lost)
				return answer.Status != 0 && answer.Status < 500
			})
			if answer.Code != "not_current" || !strings.Contains(answer.Body, `"lost":true`) {
				t.Errorf("renewal of the lost grant: got %s", answer.Body)
			}
			for _, n := range c.Nodes {
				awaitInStatus(t, c, n, "lost grants")
			}
			operate(t, c, c.Nodes[0], "status") // any client can cause the warning, so the health stays
		})
	}
}

// copyAll returns a copy of each data directory, all of the same moment.
func copyAll(c *testcluster.Cluster) (copies []string) {
	for _, n := range c.Nodes {
		n.Freeze()
	}
	for _, n := range c.Nodes {
		copies = append(copies, n.CopyData())
	}
	for _, n := range c.Nodes {
		n.Thaw()
	}
	return copies
}
