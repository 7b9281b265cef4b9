//go:build e2e && linux

package mistakes

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// A new client avoids the originals only if a moved node answers within a fraction of a second.
func TestTimingClientOfMovedNodesAndTheirOriginalsUsesOnlyTheMovedOnes(t *testing.T) {
	t.Parallel()
	for _, size := range []int{1, 3} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			t.Parallel()
			o := testcluster.Options{Bare: true, Size: size, Flags: testcluster.SlowTimers}
			originals, moved := testcluster.Start(t, o), testcluster.New(t, o)
			both := originals.Of(slices.Concat(originals.Nodes, moved.Nodes)...)
			running := brokerFor(t, both)
			wantOnMoved := func(key string, token uint64) {
				t.Helper()
				testenv.Await(t, "the moved cluster to have "+key, func() bool {
					return strings.Contains(moved.Command("holder", key, "--json").Output, fmt.Sprint(token))
				})
			}

			held := ticketFrom(t, originals, running, "held")
			originals.Kill()
			for i, n := range moved.Nodes {
				n.RevertData(originals.Nodes[i].DataDir)
			}
			moved.Start()
			wantOnMoved("held", held.Token())
			ticketFrom(t, moved, running, "free") // a grace period would block this grant

			originals.Start()
			for i := range 5 {
				old, fresh := fmt.Sprint("of-a-running-client-", i), fmt.Sprint("of-a-new-client-", i)
				wantOnMoved(old, ticketFrom(t, moved, running, old).Token())
				wantOnMoved(fresh, ticketFrom(t, moved, brokerFor(t, both), fresh).Token())
			}
		})
	}
}
