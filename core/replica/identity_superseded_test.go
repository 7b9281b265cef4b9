package replica

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"
)

// The admin recovers one node, and later another one, while the first is running behind a partition.
func TestTheEarlierOfTwoRivalRecoveriesStopsWhenThePartitionEnds(t *testing.T) {
	for name, lag := range map[string]time.Duration{"correct clocks": 0, "the later one's clock is behind": time.Hour} {
		t.Run(name, func(t *testing.T) {
			var isPartitioned atomic.Bool
			options := func(o *Options) {
				ask := o.Ask
				o.Ask = func(ctx context.Context, who Member) (Status, error) {
					if isPartitioned.Load() {
						return Status{}, errors.New("no route to host")
					}
					return ask(ctx, who)
				}
				if o.NodeID == "b" {
					o.WallClock = func() time.Time { return time.Now().Add(-lag) }
				}
			}
			inMesh(t, 3, options, func(t *testing.T, m *mesh) {
				recoverAlone := func(n *meshNode) {
					planRecovery(t, []*meshNode{n}, true, n)
					m.reboot(t, n)
					m.run(time.Minute)
				}
				earlier, later := m.nodes[0], m.nodes[1]
				m.end(t)
				recoverAlone(earlier)
				m.reboot(t, later) // it learns of the first recovery, and stops
				m.run(time.Minute)

				isPartitioned.Store(true)
				recoverAlone(later)
				if !earlier.service.Serves() || !later.service.Serves() {
					t.Fatalf("want two rivals, got %+v and %+v", earlier.Status(), later.Status())
				}

				isPartitioned.Store(false)
				m.run(successorPause + time.Second)
				if st := earlier.Status(); earlier.service.Serves() || st.Successor == nil {
					t.Errorf("the earlier recovery has not stopped: %+v", st)
				}
				if !later.service.Serves() {
					t.Errorf("the later recovery has stopped: %+v", later.Status())
				}
			})
		})
	}
}
