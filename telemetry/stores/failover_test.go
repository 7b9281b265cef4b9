package stores

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/charts"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/requests"
	"github.com/ticketing-io/ticketing/telemetry/share"
)

// shop is a cluster whose nodes record and copy as real ones do. In place of Raft, each has its own lock table.
type shop struct {
	leader atomic.Pointer[shopNode]
	cutOff atomic.Bool // followers can't copy

	mu    sync.Mutex
	calls []call
}

// call is what a client knows about one acquire. Its times are Unix times.
type call struct {
	key, client string
	token       uint64 // 0 if the try failed
	at          units.Micros
	released    units.Micros // 0 if the leader died first
}

type shopNode struct {
	*Stores
	id     string
	locks  *service.Service
	memory share.Memory
}

func (s *shop) start(t *testing.T, id string, firstToken uint64) *shopNode {
	n := &shopNode{Stores: New(8<<20, 1<<20), id: id}
	n.locks = service.New(local.New(firstToken), service.Config{Limits: service.DefaultLimits(), Observer: n.Stores})
	lines := charts.New(func() charts.Sample { return charts.Sample{} })
	n.memory = share.Memory{History: n.History, Charts: lines, Tables: n.Tables()}
	t.Cleanup(func() {
		n.locks.Close()
		n.Stop()
		lines.Close()
	})

	n.StartCollecting(n.locks, func() bool { return s.leader.Load() == n }, nil)
	go n.Watch(t.Context(), Node{
		State:       func() node.State { return s.stateOf(n) },
		Members:     func() []replica.MemberState { return nil },
		Connections: func() []server.Connection { return nil },
		Deadlocks:   n.locks.Deadlocks, Ask: s.askLeader, Logger: slog.New(slog.DiscardHandler),
	}, n.memory)
	return n
}

func (s *shop) stateOf(n *shopNode) node.State {
	st := node.State{Clustered: true, ID: n.id, Role: replica.Follower}
	switch leader := s.leader.Load(); leader {
	case nil:
		st.Reason = "no leader"
	case n:
		st.Role, st.Serving, st.Leader.ID = replica.Leader, true, n.id
	default:
		st.Leader.ID = leader.id
	}
	return st
}

func (s *shop) askLeader(_ context.Context, _ replica.Member, _ string, query url.Values, into any) error {
	leader := s.leader.Load()
	if leader == nil || s.cutOff.Load() {
		return errors.New("connection refused")
	}
	var after share.Cursor
	if err := json.Unmarshal([]byte(query.Get("after")), &after); err != nil {
		return err
	}
	data, err := json.Marshal(leader.memory.Part(after))
	if err != nil {
		return err
	}
	return json.Unmarshal(data, into)
}

// tokens receives the token of each answer to a session.
type tokens chan uint64

func (c tokens) Deliver(a service.Answer)    { c <- a.Token }
func (tokens) Flush()                        {}
func (tokens) Leader(string)                 {}
func (tokens) End(service.EndReason, string) {}

// work tries new orders and a few tenants, each on a new connection, until the context ends.
func (s *shop) work(ctx context.Context, pod uint64) {
	random := rand.New(rand.NewPCG(pod, 0))
	for ctx.Err() == nil {
		time.Sleep(time.Duration(1+random.IntN(200)) * time.Millisecond)
		n := s.leader.Load()
		if n == nil {
			continue
		}
		c := call{key: fmt.Sprint("order:", random.IntN(1e6)), client: fmt.Sprintf("shop-%d worker[1]", pod), at: units.UnixMicros(time.Now())}
		if random.IntN(2) == 0 {
			c.key = fmt.Sprintf("tenant/%d/sync", random.IntN(2))
		}
		answers := make(tokens, 2)
		session := n.locks.Open(answers, lock.Holder{Name: c.client, Addr: fmt.Sprint("10.0.0.7:", 30000+random.IntN(30000))})
		n.locks.Acquire(session, service.Acquire{Key: c.key, Owner: 1, Lease: time.Minute})
		c.token = <-answers
		time.Sleep(time.Duration(1+random.IntN(100)) * time.Millisecond)
		if c.token != 0 && s.leader.Load() == n {
			n.locks.Release(session, c.key, c.token)
			c.released = units.UnixMicros(time.Now())
		}
		n.locks.Leave(session)
		s.mu.Lock()
		s.calls = append(s.calls, c)
		s.mu.Unlock()
	}
}

func TestJournalAndCountsMatchTheClientsThroughFailovers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, began := new(shop), time.Now()
		a, b, c := s.start(t, "a", 1e6), s.start(t, "b", 2e6), s.start(t, "c", 3e6)
		s.leader.Store(a)
		time.Sleep(2 * time.Second)
		ctx, stop := context.WithCancel(t.Context())
		var pods sync.WaitGroup
		for pod := range uint64(6) {
			pods.Go(func() { s.work(ctx, pod) })
		}
		for i, next := range []*shopNode{b, c} {
			time.Sleep(40400 * time.Millisecond)
			s.cutOff.Store(true) // the second leader's last three seconds reach nobody
			time.Sleep(time.Duration(3*i) * time.Second)
			s.leader.Store(nil)
			s.cutOff.Store(false)
			time.Sleep(2 * time.Second)
			s.leader.Store(next)
		}
		time.Sleep(20 * time.Second)
		stop()
		pods.Wait()
		time.Sleep(3 * time.Second)

		s.checkJournal(t, c.memory.History.Timeline(history.Query{Client: func(lock.Holder) bool { return true }, Limit: 1e6}))
		report := c.Requests.Report(requests.Query{From: began, To: time.Now()})
		var gaps []units.MicroSpan
		for _, g := range report.Gaps {
			gaps = append(gaps, units.MicroSpan{From: g.From.Micros(), To: g.To.Micros()})
		}
		s.checkCount(t, "grants of all patterns", int(report.Total.Granted), gaps, func(c call) bool { return c.token != 0 })
		s.checkCount(t, "failed tries of all patterns", int(report.Total.FailedTries), gaps, func(c call) bool { return c.token == 0 })
	})
}

func isInGap(at units.Micros, gaps []units.MicroSpan) bool {
	return slices.ContainsFunc(gaps, func(g units.MicroSpan) bool { return g.From <= at && at <= g.To })
}

func (s *shop) checkJournal(t *testing.T, got history.Timeline) {
	missing := map[call]bool{}
	for _, c := range s.calls {
		if c.released != 0 {
			missing[c] = true
		}
	}
	tries := 0
	for _, e := range got.Events {
		switch e.Kind {
		case events.FailedTries:
			tries += int(e.Tries.Count)
		case events.Released:
			c := call{key: e.Key, client: e.Client, token: e.Token, at: e.At - e.Held.Micros(), released: e.At}
			if !missing[c] {
				t.Fatalf("no client had this hold, or it is listed twice: %+v", c)
			}
			delete(missing, c)
		}
	}
	for c := range missing {
		if !isInGap(c.released, got.Gaps) {
			t.Fatalf("%+v is missing outside the gaps %v", c, got.Gaps)
		}
	}
	if len(missing) == 0 || len(got.Gaps) != 2 || got.TriesSince != 0 {
		t.Errorf("%d holds were lost with the leaders, in the gaps %v; tries are complete since %d", len(missing), got.Gaps, got.TriesSince)
	}
	s.checkCount(t, "failed tries in the journal", tries, got.Gaps, func(c call) bool { return c.token == 0 })
}

// checkCount checks that a count has all calls outside the gaps, and that the gaps don't excuse much.
func (s *shop) checkCount(t *testing.T, what string, got int, gaps []units.MicroSpan, counts func(call) bool) {
	all, outside := 0, 0
	for _, c := range s.calls {
		if !counts(c) {
			continue
		}
		all++
		if !isInGap(c.at, gaps) {
			outside++
		}
	}
	if got < outside || got > all || outside <= all*8/10 {
		t.Errorf("%s: got %d; the clients had %d, and %d of them outside the gaps %v", what, got, all, outside, gaps)
	}
}
