package recorder

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

// cluster has the nodes a, b and c. They share one history, as if copying took no time.
type cluster struct {
	t       *testing.T
	history *history.Store
	began   time.Time
	kill    map[string]context.CancelFunc

	mu       sync.Mutex
	leader   string
	down     map[string]bool
	changed  map[string]time.Time
	members  []string
	deadlock time.Time // since when there is one
}

func newCluster(t *testing.T) *cluster {
	c := &cluster{
		t: t, history: history.New(1 << 20), began: time.Now(), kill: map[string]context.CancelFunc{},
		leader: "a", down: map[string]bool{}, changed: map[string]time.Time{}, members: []string{"a", "b", "c"},
	}
	c.change(func() {
		for _, id := range c.members {
			c.start(id)
		}
	}, time.Minute)
	return c
}

// change changes the cluster, and lets time pass.
func (c *cluster) change(f func(), then time.Duration) {
	synctest.Wait()
	c.mu.Lock()
	f()
	c.mu.Unlock()
	time.Sleep(then)
}

func (c *cluster) stop(id string) {
	c.down[id], c.changed[id] = true, time.Now()
	c.kill[id]()
}

func (c *cluster) start(id string) {
	c.down[id], c.changed[id] = false, time.Now()
	ctx, cancel := context.WithCancel(c.t.Context())
	c.kill[id] = cancel
	go Run(ctx, Config{
		State: func() node.State { return c.state(id) }, Members: c.memberStates, Deadlocks: c.deadlocks,
		Describe: func(service.Deadlock) string { return "a cycle" }, History: c.history, Logger: slog.New(slog.DiscardHandler),
		Record: func(e events.Event) {
			if e.Kind != events.Started {
				e.Unusual = true
				c.history.Add([]events.Event{e}, 0)
			}
		},
	})
}

func (c *cluster) state(id string) node.State {
	c.mu.Lock()
	defer c.mu.Unlock()
	st := node.State{Clustered: true, ID: id, Role: replica.Follower, Leader: replica.Member{ID: c.leader}}
	switch c.leader {
	case id:
		st.Role, st.Serving = replica.Leader, true
	case "":
		st.Reason = "no leader"
	}
	return st
}

func (c *cluster) memberStates() (list []replica.MemberState) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, id := range c.members {
		m := replica.MemberState{Member: replica.Member{ID: id}, Health: replica.Healthy, For: time.Since(c.changed[id])}
		if c.down[id] {
			m.Health = replica.Unreachable
		}
		list = append(list, m)
	}
	return list
}

func (c *cluster) deadlocks() []service.Deadlock {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.deadlock.IsZero() {
		return nil
	}
	return []service.Deadlock{{{Holds: "x", Token: 7, Waited: time.Hour}, {Holds: "y", Token: 8, Waited: time.Since(c.deadlock)}}}
}

// want compares the entries of some topics, with their times and lengths rounded to 5 s.
func (c *cluster) want(topics []history.Topic, want ...string) {
	c.t.Helper()
	q := history.ActivityQuery{To: units.UnixMicros(time.Now()), Outages: c.history.Outages(0), Topics: topics, Limit: 100}
	var got []string
	for _, e := range c.history.Activity(q).Events {
		at, length := e.At.Time().Sub(c.began), e.Held.Duration()
		line := fmt.Sprint(at.Round(5*time.Second), " ", e.Kind, " ", e.Client, e.Key, " ", length.Round(5*time.Second))
		if e.Ongoing {
			line += " so far"
		}
		got = append(got, line)
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		c.t.Errorf("got\n%q, want\n%q", got, want)
	}
}

func TestOutageWithoutALeaderIsRecordedWithItsNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.change(func() { c.stop("a"); c.stop("b"); c.leader = "" }, 80*time.Second)
		c.change(func() { c.start("b"); c.leader = "b" }, 40*time.Second)
		c.want(nil, "1m0s node_down a 2m0s so far", "1m0s node_down b 1m20s", "1m0s outage  1m20s", "2m20s node_up b 1m20s")
		c.change(func() { c.members = []string{"b", "c"} }, time.Minute)
		c.want([]history.Topic{history.TopicNode}, "1m0s node_down a 2m0s", "1m0s node_down b 1m20s", "2m20s node_up b 1m20s", "3m0s node_removed a 2m0s")
	})
}

func TestDeadlockIsOneEntryAcrossAChangeOfLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.change(func() { c.deadlock = time.Now() }, 3*time.Minute)
		c.want(nil, "1m0s deadlock x 3m0s so far")
		c.change(func() { c.leader, c.deadlock = "b", time.Time{} }, 5*time.Second) // the waiters look for the leader
		c.change(func() { c.deadlock = time.Now() }, 175*time.Second)
		c.change(func() { c.deadlock = time.Time{} }, time.Minute)
		c.want(nil, "1m0s deadlock x 6m0s")
	})
}

// A slow node learns of its successor late, so its state says only that it has no leader.
func TestALeadershipEndsWithTheSlowDiskAsItsReason(t *testing.T) {
	w, now := &watcher{Config: Config{History: history.New(1 << 20)}}, time.Now()
	w.followLeadership(node.State{Clustered: true, ID: "a", Serving: true}, now)
	w.followLeadership(node.State{Clustered: true, ID: "a", Reason: "no leader", SlowDiskHandOver: true}, now.Add(tickTime))
	if got := w.History.Terms(); len(got) != 1 || got[0].Why != history.WhySlowDisk {
		t.Errorf("got %+v", got)
	}
}

func TestThePlannedEndOfALeadershipIsStoredWhateverItsWords(t *testing.T) {
	for code, want := range map[replica.ReasonCode]history.TermEnd{
		replica.ReasonDraining: history.EndedByDrain,
		replica.ReasonStopping: history.EndedByShutdown,
		replica.ReasonNoLeader: history.OtherEnd,
	} {
		term := history.Term{Why: whyNotServing(node.State{Reason: "any words", ReasonCode: code})}
		if term.End() != want {
			t.Errorf("%s: stored %q", code, term.Why)
		}
	}
}

func TestANodeThatStoodStillDoesNotBlameTheOthersAtOnce(t *testing.T) {
	st, now := node.State{Clustered: true, ID: "a", Reason: "no leader"}, time.Now()
	w := &watcher{runsSince: now.Add(-time.Hour), lastTick: now}
	silent := replica.MemberState{Health: replica.Unreachable}

	w.followLeadership(st, now.Add(tickTime))
	if w.whyDown(st, silent, w.lastTick) == "" {
		t.Error("a running node doesn't record an unreachable one")
	}
	w.followLeadership(st, now.Add(time.Minute))
	if why := w.whyDown(st, silent, w.lastTick); why != "" {
		t.Errorf("right after the stall: got %q", why)
	}
	if w.whyDown(st, silent, w.lastTick.Add(settle)) == "" {
		t.Error("a node that stays unreachable isn't recorded")
	}
}

func TestAStallEndsALeadership(t *testing.T) {
	st, now := node.State{Clustered: true, ID: "a", Role: replica.Leader, Serving: true}, time.Now()
	w := &watcher{Config: Config{History: history.New(1 << 20)}}
	w.followLeadership(st, now)
	resumed := now.Add(time.Minute)
	w.followLeadership(st, resumed)
	if w.leadership.From != units.UnixMicros(resumed) {
		t.Errorf("the leadership %+v includes the stall", w.leadership)
	}
}

func TestANodeWithoutALeaderRecordsTheReturnOfOneThatItMissed(t *testing.T) {
	st, store := node.State{Clustered: true, ID: "a", Role: replica.Follower}, history.New(1<<20)
	other := replica.MemberState{Member: replica.Member{ID: "b"}}
	var recorded []events.Event
	w := &watcher{reported: map[string]bool{}}
	w.Members = func() []replica.MemberState { return []replica.MemberState{other} }
	w.Record = func(e events.Event) {
		recorded = append(recorded, e)
		e.Unusual = true
		store.Add([]events.Event{e}, 0)
	}
	down := time.Now().Truncate(time.Second)
	other.Health = replica.Unreachable
	w.lookAtNodes(st, store.States(), down)
	other.Health = replica.Behind
	w.lookAtNodes(st, store.States(), down.Add(time.Minute))
	if len(recorded) != 2 || recorded[1].Kind != events.NodeUp || recorded[1].Held != time.Minute {
		t.Errorf("got %+v", recorded)
	}
}
