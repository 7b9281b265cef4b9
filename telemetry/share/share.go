// Package share copies data that isn't in the Raft log, such as the history and the console's charts, between the nodes of a
// cluster, so that the data survives a failover. Followers copy continuously from the leader, and a new leader asks each other
// node for anything that it has missed. Start reading at Run.
package share

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/wakeup"
	"github.com/ticketing-io/ticketing/telemetry/charts"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/statefile"
)

// Memory is the history and the charts of a node.
type Memory struct {
	History *history.Store
	Charts  *charts.Charts
	Tables  *ByName[statefile.Table]
	Totals  Totals // may be nil
}

// Totals are counts that a follower inherits from its leader, to continue them if it becomes the leader.
type Totals interface {
	Export() json.RawMessage
	// Inherit gets nil from a leader that has no Totals.
	Inherit(json.RawMessage)
}

// Cursor says what has been copied from another node. All values are Unix times in µs, by its
// clock.
type Cursor struct {
	history.Cursor
	Points int64 `json:"points"`
	// Tables names the tables to send.
	Tables *ByName[int64] `json:"tables,omitempty"`
}

// Part is a part of a node's Memory.
type Part struct {
	History history.Part         `json:"history"`
	Charts  charts.Part          `json:"charts"`
	Tables  map[string]TablePart `json:"tables,omitempty"`
	Totals  json.RawMessage      `json:"totals,omitempty"`
	// Now is the node's clock, as a Unix time in µs.
	Now int64 `json:"now,omitempty"`
}

// Part returns the changes after a cursor, the oldest first.
func (m Memory) Part(after Cursor) Part {
	p := Part{History: m.History.Part(after.Cursor), Charts: m.Charts.Part(after.Points), Tables: m.tableParts(after.Tables.all())}
	p.Now = time.Now().UnixMicro()
	if m.Totals != nil {
		p.Totals = m.Totals.Export()
	}
	return p
}

// Config configures Run.
type Config struct {
	Memory
	State   func() node.State
	Members func() []replica.MemberState
	// Ask sends a GET request to another node and decodes its answer.
	Ask func(ctx context.Context, to replica.Member, path string, query url.Values, into any) error
	// Leads is called when this node becomes the leader.
	Leads  func(id string)
	Logger *slog.Logger
}

// copier copies the Memory of other nodes. Each has a goroutine, so a node that hangs doesn't delay the others.
type copier struct {
	Config
	leads   bool
	sources map[string]*source // by ID; also earlier ones, so that their copies can continue

	mu       sync.Mutex
	complete time.Time // everything before it was copied, from whichever node
}

// Run copies until the context ends.
func Run(ctx context.Context, config Config) {
	c := &copier{Config: config, sources: map[string]*source{}}
	defer c.copyOnlyFrom(ctx, nil)
	for {
		c.step(ctx)
		if !sleep(ctx, wakeup.Until(pause)) {
			return
		}
	}
}

// step starts and stops the copies that this node's role needs.
func (c *copier) step(ctx context.Context) {
	st := c.State()
	if st.Outage() == nil {
		c.History.Serving()
	}
	if st.Leads() != c.leads {
		c.changeRole(ctx, st)
	}
	c.copyOnlyFrom(ctx, c.nodesToCopy(st))
}

// changeRole handles a change between leader and follower.
func (c *copier) changeRole(ctx context.Context, st node.State) {
	knewEverything := c.leads && c.hasCopiedTheOthers()
	c.copyOnlyFrom(ctx, nil)
	if knewEverything {
		c.markComplete(time.Now())
	}
	c.leads = st.Leads()
	if c.leads && st.Clustered {
		c.Leads(st.ID)
	}
}

// hasCopiedTheOthers reports whether a leader has copied at least one node, and all that have answered.
func (c *copier) hasCopiedTheOthers() bool {
	hasCopiedOne := false
	for _, s := range c.sources {
		switch progress(s.progress.Load()) {
		case behind:
			return false
		case caughtUp:
			hasCopiedOne = true
		}
	}
	return hasCopiedOne
}

// nodesToCopy returns the leader on a follower, and all other nodes on the leader.
func (c *copier) nodesToCopy(st node.State) []replica.Member {
	nodes := []replica.Member{st.Leader}
	if c.leads {
		nodes = nil
		for _, m := range c.Members() {
			nodes = append(nodes, m.Member)
		}
	}
	return slices.DeleteFunc(nodes, func(m replica.Member) bool { return m.ID == "" || m.ID == st.ID })
}

// copyOnlyFrom starts to copy these nodes, unless it has before, and stops copying all others.
func (c *copier) copyOnlyFrom(ctx context.Context, nodes []replica.Member) {
	for _, s := range c.sources {
		if !slices.Contains(nodes, s.member) {
			s.stop()
		}
	}
	for _, m := range nodes {
		if c.sources[m.ID] == nil {
			c.sources[m.ID] = &source{copier: c}
		}
		c.sources[m.ID].start(ctx, m)
	}
}

func (c *copier) markComplete(at time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.complete = at
}

// completeUntil returns a time before which this node needs none of another node's changes. Like now, it is in µs,
// by that node's clock.
func (c *copier) completeUntil(now int64) int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	// The wall clock may have been set back, and the monotonic clock stands still while a machine is suspended.
	age := max(time.Since(c.complete), time.Since(c.complete.Round(0)))
	return max(0, now-age.Microseconds()-overlap.Microseconds())
}

// sleep returns false if the context ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
