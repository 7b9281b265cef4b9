package instance

import (
	"encoding/json"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/safedecode"
	"github.com/ticketing-io/ticketing/telemetry/metrics"
)

// totals are the counts of rejected acquires and of the namespaces, since a time. Nodes send them to each other as JSON.
type totals struct {
	Since      time.Time                          `json:"since"`
	Rejected   map[string]uint64                  `json:"rejected"`   // by reason
	Namespaces map[string]metrics.NamespaceCounts `json:"namespaces"` // by prefix; unused ones are missing
}

// clusterTotals continues the totals of the previous leader, so that they don't restart at a fail-over.
// The metrics don't use it: Prometheus adds the nodes' own counters itself.
//
// Invariant: the totals are those inherited, plus what this node has counted since it inherited them.
type clusterTotals struct {
	own func() totals // this node's counts since its start

	mu        sync.Mutex
	inherited totals
	ownThen   totals
}

func newClusterTotals(own func() totals) *clusterTotals {
	return &clusterTotals{own: own, inherited: totals{Since: time.Now()}}
}

// ownTotals returns what this node has counted.
func (i *Instance) ownTotals() totals {
	t := totals{Rejected: refusedOf(i.telemetry.Counts()), Namespaces: map[string]metrics.NamespaceCounts{}}
	current := i.node.Service().Namespaces()
	for n, counts := range i.telemetry.NamespaceCounts(current) {
		t.Namespaces[current[n].Prefix] = counts
	}
	return t
}

// Export implements share.Totals.
func (c *clusterTotals) Export() json.RawMessage {
	data, _ := json.Marshal(c.current()) // all fields can be encoded
	return data
}

// Inherit implements share.Totals. The totals restart if the leader has sent none, because its counts would be missing.
func (c *clusterTotals) Inherit(data json.RawMessage) {
	var leaders totals
	err := safedecode.Records.JSON(data, &leaders)
	if err != nil || leaders.Since.IsZero() {
		leaders = totals{Since: time.Now()}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.inherited, c.ownThen = leaders, c.own()
}

func (c *clusterTotals) since() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.inherited.Since
}

func (c *clusterTotals) current() totals {
	c.mu.Lock()
	defer c.mu.Unlock()
	own := c.own()
	sum := totals{Since: c.inherited.Since, Rejected: map[string]uint64{}, Namespaces: map[string]metrics.NamespaceCounts{}}
	for reason, n := range c.inherited.Rejected {
		sum.Rejected[reason] = n
	}
	for reason, n := range own.Rejected {
		sum.Rejected[reason] += growth(c.ownThen.Rejected[reason], n)
	}
	for prefix, now := range own.Namespaces {
		counts := continueCounts(c.inherited.Namespaces[prefix], c.ownThen.Namespaces[prefix], now)
		if counts != (metrics.NamespaceCounts{}) {
			sum.Namespaces[prefix] = counts
		}
	}
	return sum
}

// continueCounts adds the growth from then to now to a sum.
func continueCounts(sum, then, now metrics.NamespaceCounts) metrics.NamespaceCounts {
	sum.Waits = continueDurations(sum.Waits, then.Waits, now.Waits)
	sum.Holds = continueDurations(sum.Holds, then.Holds, now.Holds)
	sum.LockQuota += growth(then.LockQuota, now.LockQuota)
	sum.WaiterQuota += growth(then.WaiterQuota, now.WaiterQuota)
	sum.Busy += growth(then.Busy, now.Busy)
	if denied := growth(then.Denied, now.Denied); denied > 0 {
		last := now.LastDenial
		sum.Denied += denied
		sum.LastDenial = service.Denial{Op: last.Op, Key: last.Key, Identity: last.Identity, Holder: last.Holder}
		sum.LastDenialAt = now.LastDenialAt
	}
	return sum
}

func continueDurations(sum, then, now metrics.Durations) metrics.Durations {
	if now.Count != then.Count {
		sum.Count += growth(then.Count, now.Count)
		sum.Seconds += growth(then.Seconds, now.Seconds)
		sum.Longest = max(sum.Longest, now.Longest)
	}
	return sum
}

// growth returns how much a counter has grown. It restarts if reloads remove its namespace and add it again.
func growth[N uint64 | float64](then, now N) N {
	if now < then {
		return now
	}
	return now - then
}
