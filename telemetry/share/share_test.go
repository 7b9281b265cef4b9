package share

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/charts"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/jobs/runs"
	"github.com/ticketing-io/ticketing/telemetry/statefile"
)

// nodes is a cluster whose nodes copy from each other.
type nodes struct {
	t *testing.T

	mu     sync.Mutex
	leader string
	up     map[string]*one
	// intercept, if set, stands between a node and the one that it asks.
	intercept func(ctx context.Context, to string, after Cursor, answer func(Cursor) Part) (Part, error)
}

func (n *nodes) setIntercept(f func(ctx context.Context, to string, after Cursor, answer func(Cursor) Part) (Part, error)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.intercept = f
}

func (n *nodes) ask(ctx context.Context, to string, after Cursor) (Part, error) {
	n.mu.Lock()
	other, intercept := n.up[to], n.intercept
	n.mu.Unlock()
	switch {
	case other == nil:
		return Part{}, errors.New("connection refused")
	case intercept != nil:
		return intercept(ctx, to, after, other.Part)
	}
	return other.Part(after), nil
}

func (n *nodes) leads(id string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.leader == id
}

func (n *nodes) elect(id string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.leader = id
}

// node returns a running node, or nil.
func (n *nodes) node(id string) *one {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.up[id]
}

type one struct {
	Memory
	stop func()
}

func newNodes(t *testing.T, ids ...string) *nodes {
	n := &nodes{t: t, leader: ids[0], up: map[string]*one{}}
	for _, id := range ids {
		n.start(id)
	}
	t.Cleanup(func() {
		for id := range n.up {
			n.kill(id)
		}
	})
	return n
}

func (n *nodes) start(id string) {
	ctx, cancel := context.WithCancel(context.Background())
	store := history.New(8 << 20)
	lines := charts.New(func() charts.Sample { return charts.Sample{Serving: n.leads(id), Held: 1} })
	started := &one{Memory{History: store, Charts: lines, Tables: &ByName[statefile.Table]{"runs": runs.New(8 << 20), "rows": new(rows)}}, func() { cancel(); lines.Close() }}
	n.mu.Lock()
	n.up[id] = started
	n.mu.Unlock()
	go Run(ctx, Config{
		Memory: started.Memory, Logger: slog.New(slog.DiscardHandler),
		State: func() node.State {
			n.mu.Lock()
			defer n.mu.Unlock()
			st := node.State{Clustered: true, ID: id, Role: replica.Follower, Leader: replica.Member{ID: n.leader}}
			if id == n.leader {
				st.Role = replica.Leader
			}
			return st
		},
		Members: func() []replica.MemberState {
			return []replica.MemberState{{Member: replica.Member{ID: "a"}}, {Member: replica.Member{ID: "b"}}, {Member: replica.Member{ID: "c"}}}
		},
		Ask: func(ctx context.Context, to replica.Member, path string, query url.Values, into any) error {
			var after Cursor
			if path != "/memory" {
				return errors.New("not found")
			}
			if err := json.Unmarshal([]byte(query.Get("after")), &after); err != nil {
				return err
			}
			part, err := n.ask(ctx, to.ID, after)
			if err != nil {
				return err
			}
			data, err := json.Marshal(part)
			if err != nil {
				return err
			}
			return json.Unmarshal(data, into)
		},
		Leads: func(id string) {
			store.Add([]events.Event{{At: time.Now(), Kind: events.Leader, Holder: lock.Holder{Name: id}, Unusual: true}}, 0)
		},
	})
}

func (n *nodes) kill(id string) {
	n.node(id).stop()
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.up, id)
}

// happens adds slow waits to the leader's history.
func (n *nodes) happens(from, to int) {
	for i := range to - from {
		n.node(n.leader).History.Add([]events.Event{{
			At: time.Now(), Kind: events.Granted, Key: fmt.Sprint("k", i), Token: uint64(from + i + 1), Holder: lock.Holder{Name: "web"}, Waited: time.Second, Unusual: true,
		}}, 0)
		time.Sleep(200 * time.Millisecond)
	}
	time.Sleep(2 * pause)
	synctest.Wait()
}

// knows checks that a node has the given number of waits, without duplicates, and the changes of
// leader.
func (n *nodes) knows(id string, waits int, leaders string) {
	n.t.Helper()
	seen := map[uint64]int{}
	all := n.up[id].History.Timeline(history.Query{Limit: 1e6})
	for _, e := range all.Events {
		if e.Kind == events.Granted {
			seen[e.Token]++
		}
	}
	led := ""
	for _, e := range n.up[id].History.Leaders(0) {
		led += e.Client
	}
	if len(seen) != waits || len(all.Events) != waits+len(led) || led != leaders {
		n.t.Errorf("node %s: got %d waits, %d events and the leaders %s, want %d waits and the leaders %s", id, len(seen), len(all.Events), led, waits, leaders)
	}
}

func TestHistorySurvivesElectionsAndRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNodes(t, "a", "b", "c")
		n.happens(0, 2000) // more than fit into one part
		for _, id := range []string{"a", "b", "c"} {
			n.knows(id, 2000, "a")
		}
		n.kill("a")
		n.elect("b")
		n.happens(2000, 2010)
		n.knows("b", 2010, "ab")
		n.knows("c", 2010, "ab")

		// A node becomes the leader right after its start, and copies from the others.
		n.kill("c")
		n.start("c")
		n.elect("c")
		n.happens(2010, 2020)
		time.Sleep(retryTime)
		synctest.Wait()
		n.knows("c", 2020, "abc")
		n.knows("b", 2020, "abc")
		n.start("a")
		time.Sleep(10 * time.Second)
		synctest.Wait()
		n.knows("a", 2020, "abc")
		f, _ := n.up["a"].Charts.Span("15m")
		gaps := 0
		for _, v := range f.Series.Held {
			if v == nil {
				gaps++
			}
		}
		if len(f.Series.Held) < 100 || gaps > 4 {
			t.Errorf("charts: got %d points and %d gaps: %s", len(f.Series.Held), gaps, fmt.Sprint(f.Series.Held))
		}
	})
}

func TestANewLeaderLearnsThatItsPredecessorHadASlowDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNodes(t, "a", "b", "c")
		leadership := history.Term{Node: "a", From: units.UnixMicros(time.Now())}
		time.Sleep(time.Minute)
		synctest.Wait()
		leadership.Until = units.UnixMicros(time.Now())
		n.node("a").History.Served(leadership)
		n.elect("b")
		time.Sleep(pause + time.Millisecond) // b has copied from a
		leadership.Ended, leadership.Why = true, history.WhySlowDisk
		n.node("a").History.Served(leadership)
		time.Sleep(time.Minute)
		n.elect("c") // for another reason
		time.Sleep(time.Minute)

		query := history.ActivityQuery{From: leadership.From, To: units.UnixMicros(time.Now()), Text: "because the disk of a was slow", Limit: 10}
		if got := n.node("c").History.Activity(query).Events; len(got) != 1 || got[0].Client != "b" {
			t.Errorf("got %+v, want the election of b", got)
		}
		all := n.node("c").History.Timeline(history.Query{Limit: 10}).Events
		if strings.Count(fmt.Sprint(all), query.Text) != 1 {
			t.Errorf("the timeline must have the reason once: got %+v", all)
		}
	})
}

func TestTablesSurviveElections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const outputs = 200 // more than fit into one part
		n := newNodes(t, "a", "b", "c")
		store := func(id string) *runs.Store { return n.node(id).Tables.all()["runs"].(*runs.Store) }
		output := strings.Repeat("\xff", 4096)
		for i := range outputs {
			store("a").Ended(&service.RunEvent{Key: fmt.Sprint(i), Run: lock.Run{Token: 7}, Output: output}, "")
		}
		if p := n.node("a").Part(Cursor{}); len(p.Tables) > 0 {
			t.Error("a node of an earlier release receives tables")
		}
		time.Sleep(5 * time.Second)
		n.kill("a")
		n.kill("c")
		n.start("c")
		n.elect("c")
		time.Sleep(5 * time.Second)
		for i := range outputs {
			if r, _ := store("c").Find(fmt.Sprint(i), 7); string(r.Output) != output {
				t.Fatalf("output %d has %d bytes", i, len(r.Output))
			}
		}
	})
}
