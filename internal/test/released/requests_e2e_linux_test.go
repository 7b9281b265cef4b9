//go:build e2e

package released_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// namedKeys is enough for a learned pattern.
const namedKeys = 40

// copyTime is usually enough for the counts to reach a follower.
const copyTime = 3 * time.Second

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

func TestRequestCountsSurviveAMixedClusterAndARollback(t *testing.T) {
	t.Parallel()
	all, current, old := newCluster(t, t.TempDir()), testenv.Program(t), released.Program(t, released.Latest)
	launch(all[0], current)
	all[1:].start(old)
	rowOf := func(prefix string) string { return fmt.Sprintf(`"pattern":"%s*","program":"web-* shop"`, prefix) }
	prefixes := []string{"new:", "old:"}
	for from, prefix := range prefixes {
		// On a busy machine, a short leadership can end before its counts are copied. Its time is then a gap.
		testenv.AwaitNoError(t, grantsLimit, func() error {
			all.lead(t, from)
			all.lockNames(t, prefix)
			time.Sleep(copyTime)
			all.lead(t, 1-from)
			out := all.awaitAdmin(t, `"requests"`, "profile", "--json")
			if !strings.Contains(out, rowOf(prefix)) {
				return fmt.Errorf("the next leader has no row for %s: %s", prefix, out)
			}
			return nil
		})
	}

	// Only the file that today's program has written remains.
	for _, n := range all {
		n.Stop()
	}
	for _, n := range all[1:] {
		check(t, os.RemoveAll(filepath.Join(n.DataDir, ".requests")))
	}
	all.start(old)
	all.lead(t, 0)
	for _, prefix := range prefixes {
		all.awaitAdmin(t, rowOf(prefix), "profile", "--json")
	}
}
