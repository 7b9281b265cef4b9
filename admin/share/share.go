// Package share copies data that isn't in the Raft log, such as the history and the console's charts, between the nodes of a
// cluster, so that the data survives a failover. Followers copy continuously from the leader, and a new leader asks each other
// node once for anything that it has missed. Start reading at Run.
package share

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/url"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/charts"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/statefile"
	"github.com/ticketing-io/ticketing/internal/base/wakeup"
)

const (
	// pause is how often a follower asks the leader. That much history is lost if the leader fails.
	pause = 500 * time.Millisecond
	// restFactor limits copying to 1 % of a CPU core: the pause is this many times as long as the
	// last part took.
	restFactor = 100
	// morePause is the shortest pause if there are more parts, and pauseMax the longest.
	morePause = 100 * time.Millisecond
	pauseMax  = 2 * time.Second
	// askTime is the timeout of a request.
	askTime = 5 * time.Second
	// retryTime is when a leader asks a node again that did not answer.
	retryTime = 10 * time.Second
	// leadershipEndTime is how long a former leader may take to record the end of its leadership.
	leadershipEndTime = time.Second
	// overlap is how far a copy goes back when it continues from another node, because the clocks
	// may differ.
	overlap = time.Minute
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
	// Tables names the tables to send. A node of an earlier release asks for none.
	Tables *ByName[int64] `json:"tables,omitempty"`
}

// Part is a part of a node's Memory.
type Part struct {
	History history.Part         `json:"history"`
	Charts  charts.Part          `json:"charts"`
	Tables  map[string]TablePart `json:"tables,omitempty"`
	Totals  json.RawMessage      `json:"totals,omitempty"`
}

// Part returns the changes after a cursor, the oldest first.
func (m Memory) Part(after Cursor) Part {
	p := Part{History: m.History.Part(after.Cursor), Charts: m.Charts.Part(after.Points), Tables: m.tableParts(after.Tables.all())}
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

// copier copies the Memory of other nodes.
type copier struct {
	Config
	leads     bool
	since     time.Time            // when leads last changed
	complete  Cursor               // everything before it was copied, from whichever node
	from      string               // the node to copy from
	at        Cursor               // what was copied from it
	lastAsked map[string]time.Time // on a leader: when it last asked each node
	copied    map[string]bool      // on a leader: the nodes that it has copied completely
}

// Run copies until the context ends.
func Run(ctx context.Context, c Config) {
	copier := &copier{Config: c, complete: c.cursorAt(0)}
	for {
		select {
		case <-time.After(copier.step(ctx)):
		case <-ctx.Done():
			return
		}
	}
}

// step copies one part and returns the pause before the next one. The usual pause ends at a shared tick. That
// only shortens it, so no more history is lost with a leader.
func (c *copier) step(ctx context.Context) time.Duration {
	st := c.State()
	leads := st.Leads()
	if st.Outage() == nil {
		c.History.Serving()
	}
	if leads != c.leads {
		c.setLeads(leads, st)
	}
	from, ok := c.source(st)
	if !ok {
		return wakeup.Until(pause)
	}
	if from.ID != c.from {
		c.from, c.at = from.ID, c.complete.back()
	}
	began := time.Now()
	more, err := c.copy(ctx, from)
	rest := min(restFactor*time.Since(began), pauseMax)
	switch {
	case err != nil:
		c.Logger.Debug("cannot copy the history from another node", "node", from.ID, "error", err)
	case more:
		delete(c.lastAsked, from.ID)
		return max(rest, morePause)
	case leads && c.awaitsEndOfLeadership(from.ID, began):
		c.lastAsked[from.ID] = began.Add(leadershipEndTime - retryTime) // so source asks again after leadershipEndTime
	case leads:
		c.copied[from.ID] = true
	default:
		c.complete = c.at
	}
	if rest > pause {
		return rest
	}
	return wakeup.Until(pause)
}

// awaitsEndOfLeadership reports whether a new leader has asked its predecessor too early to learn why that node stopped serving.
func (c *copier) awaitsEndOfLeadership(id string, asked time.Time) bool {
	isOpen := func(t history.Term) bool { return t.Node == id && !t.Ended }
	return asked.Sub(c.since) < leadershipEndTime && slices.ContainsFunc(c.History.Terms(), isOpen)
}

// setLeads handles a change between leader and follower.
func (c *copier) setLeads(leads bool, st node.State) {
	if c.leads && len(c.copied) > 0 { // it knew everything that happened until now
		c.complete = c.cursorAt(time.Now().UnixMicro())
	}
	c.leads, c.from, c.since = leads, "", time.Now()
	c.lastAsked, c.copied = map[string]time.Time{}, map[string]bool{}
	if leads && st.Clustered {
		c.Leads(st.ID)
	}
}

// source returns the node to copy from. For a follower, that is the leader. For a leader, it is
// each other node until it was copied completely.
func (c *copier) source(st node.State) (replica.Member, bool) {
	if !c.leads {
		return st.Leader, st.Leader.ID != "" && st.Leader.ID != st.ID
	}
	for _, m := range c.Members() {
		if m.ID != st.ID && !c.copied[m.ID] && time.Since(c.lastAsked[m.ID]) >= retryTime {
			c.lastAsked[m.ID] = time.Now()
			return m.Member, true
		}
	}
	return replica.Member{}, false
}

func (c *copier) copy(ctx context.Context, from replica.Member) (more bool, err error) {
	after, err := json.Marshal(c.at)
	if err != nil {
		return false, err
	}
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	var p Part
	if err := c.Ask(ctx, from, "/memory", url.Values{"after": {string(after)}}, &p); err != nil {
		return false, err
	}
	c.History.Merge(&p.History)
	c.Charts.Merge(&p.Charts)
	if c.Totals != nil && !c.leads {
		c.Totals.Inherit(p.Totals)
	}
	tables, more := c.mergeTables(p.Tables)
	c.at = Cursor{p.History.Next, p.Charts.Next, &tables}
	return more || p.History.More, nil
}

// back returns the cursor for continuing from another node.
func (c Cursor) back() Cursor {
	by := overlap.Microseconds()
	tables := ByName[int64]{}
	for name, stamp := range c.Tables.all() {
		tables[name] = max(0, stamp-by)
	}
	return Cursor{history.Cursor{Events: max(0, c.Events-by), Keys: max(0, c.Keys-by)}, max(0, c.Points-by), &tables}
}

// cursorAt returns the cursor after everything up to a Unix time in µs.
func (m Memory) cursorAt(at int64) Cursor {
	tables := ByName[int64]{}
	for name := range m.Tables.all() {
		tables[name] = at
	}
	return Cursor{history.Cursor{Events: at, Keys: at}, at, &tables}
}
