//go:build e2e

package released_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// namedKeys is enough for a learned pattern.
const namedKeys = 40

// lockNames locks keys that end in different names.
func (all servers) lockNames(t *testing.T, prefix string) {
	config := client.Config{Name: "web-1 shop"}
	for _, n := range all {
		config.Addrs = append(config.Addrs, n.Addr)
	}
	broker, err := client.New(config)
	check(t, err)
	defer broker.Close()
	for i := range namedKeys {
		ticket, err := broker.Acquire(t.Context(), fmt.Sprintf("%s%c%c", prefix, 'g'+i/10, 'g'+i%10), testenv.Patience, time.Minute, 0)
		check(t, err)
		ticket.Release(t.Context())
	}
}

func TestRequestCountsSurviveAMixedClusterAndARollbackTo070(t *testing.T) {
	t.Parallel()
	all, current, old := newCluster(t, t.TempDir()), testenv.Program(t), released.Program(t, released.V0_7)
	launch(all[0], current)
	all[1:].start(old)
	for i, prefix := range []string{"new:", "old:"} {
		all.lead(t, i)
		all.lockNames(t, prefix)
	}
	checkBoth := func(leader int) {
		all.lead(t, leader)
		for _, pattern := range []string{"new:*", "old:*"} {
			// An election on a busy machine can cost a few counts.
			all.awaitAdmin(t, fmt.Sprintf(`"pattern":%q,"program":"web-* shop"`, pattern), "profile", "--json", pattern)
		}
	}
	checkBoth(1)
	checkBoth(0)

	// Only the file that today's program has written remains.
	for _, n := range all {
		n.Stop()
	}
	for _, n := range all[1:] {
		check(t, os.Remove(filepath.Join(n.DataDir, ".requests")))
	}
	all.start(old)
	checkBoth(0)
}
