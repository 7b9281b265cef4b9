package instance

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/metrics"
)

// countingNode is a node whose own counts the test raises.
type countingNode struct {
	*clusterTotals
	counts metrics.NamespaceCounts
}

func newCountingNode() *countingNode {
	n := &countingNode{}
	n.clusterTotals = newClusterTotals(func() totals {
		return totals{Rejected: map[string]uint64{"keys": n.counts.Busy}, Namespaces: map[string]metrics.NamespaceCounts{"web/": n.counts}}
	})
	return n
}

func (n *countingNode) count(each uint64, deniedKey string) {
	n.counts.Waits.Count += each
	n.counts.Waits.Seconds += float64(each)
	n.counts.LockQuota += each
	n.counts.Busy += each
	if deniedKey != "" {
		n.counts.Denied++
		n.counts.LastDenial = service.Denial{Key: deniedKey}
	}
}

func TestTotalsContinueThroughFailOvers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, started := newCountingNode(), time.Now()
		time.Sleep(time.Hour)
		b := newCountingNode()
		a.count(100, "web/secret")
		b.Inherit(a.Export())
		b.count(20, "")
		a.Inherit(b.Export()) // its own 100 must not count twice
		a.count(3, "")

		got := a.current()
		web := got.Namespaces["web/"]
		if web.Waits.Count != 123 || web.Waits.Seconds != 123 || web.LockQuota != 123 || got.Rejected["keys"] != 123 {
			t.Errorf("got %+v", got)
		}
		if web.Denied != 1 || web.LastDenial.Key != "web/secret" || !got.Since.Equal(started) {
			t.Errorf("got %+v", got)
		}

		a.Inherit(nil) // a leader of an earlier version
		a.count(1, "")
		got = a.current()
		if got.Namespaces["web/"].Waits.Count != 1 || !got.Since.Equal(time.Now()) {
			t.Errorf("after a leader without totals: got %+v", got)
		}
	})
}
