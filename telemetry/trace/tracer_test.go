package trace

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
	"unsafe"

	"go.uber.org/goleak"

	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var start = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

// show formats a trace, with times relative to start.
func show(t *Trace) string {
	var b strings.Builder
	for _, s := range t.Spans {
		indent := ""
		if s.Parent.IsValid() {
			indent = "  "
			if s.Parent != t.Spans[0].ID {
				fmt.Fprintf(&b, "%s: parent is not the root\n", s.Name)
			}
		}
		fmt.Fprintf(&b, "%s%s %v–%v", indent, s.Name, s.Start.Sub(start), s.End.Sub(start))
		for _, a := range s.Attributes {
			if a.Key == waitedAttr || a.Key == causeTextAttr || a.Key == causeTimeAttr { // other tests have them
				continue
			}
			fmt.Fprintf(&b, " %s=%s", strings.TrimPrefix(string(a.Key), "ticketing."), a.Value.String())
		}
		for range s.Links {
			b.WriteString(" →")
		}
		if s.Error != "" {
			b.WriteString(" !")
		}
		b.WriteString("\n")
	}
	return b.String()
}

func isHold(t *Trace) bool { return t.Spans[0].Name == spanHold }

// record returns the traces of the events that f reports, the oldest first.
func record(t *testing.T, c Config, f func(*Tracer)) []*Trace {
	t.Helper()
	tracer := New(c)
	f(tracer)
	if err := tracer.Close(context.Background()); err != nil {
		t.Fatal(err)
	}
	list := tracer.Ring().Recent()
	for i, j := 0, len(list)-1; i < j; i, j = i+1, j-1 {
		list[i], list[j] = list[j], list[i]
	}
	return list
}

// acquired reports an acquire whose reply is written 1 ms after its outcome. In between, it overwrites
// the event, as the service does.
func acquired(t *Tracer, e *service.AcquireEvent) {
	reused := *e
	if _, answered := t.Acquire(&reused); answered != nil {
		reused = service.AcquireEvent{Key: "the next event"}
		time.Sleep(time.Until(e.At.Add(e.Waited + time.Millisecond)))
		answered()
	}
}

// The spans of each outcome show where the time went. Only failures that the server caused are
// errors.
func TestSpansOfEachOutcome(t *testing.T) {
	released := service.End{Token: 6, At: start.Add(2 * time.Second), Took: time.Millisecond, Held: 3 * time.Second}
	entry := service.EntryInfo{Index: 9, Term: 2, Commands: 3}
	for _, c := range []struct {
		name  string
		event service.AcquireEvent
		want  string
	}{
		{"granted at once", service.AcquireEvent{Result: service.AcquireGranted, Token: 7, Lease: 30 * time.Second},
			"acquire 0s–1ms key=k sampling_reason=ratio owner=5 token=7 node=n1 outcome=granted role=leader wait_limit_s=0 lease_s=30 queue_position=0\n" +
				"  deliver 0s–1ms\n"},
		{"granted after a release", service.AcquireEvent{Result: service.AcquireGranted, Token: 7, Wait: 5 * time.Second, Waited: 2003 * time.Millisecond,
			Proposed: 2 * time.Second, Position: 4, Behind: released, Entry: entry, Cause: service.WaitCause{Kind: service.CauseQueue}},
			"release 1.999s–2s key=k sampling_reason=ratio token=6 node=n1 held_s=3 →\n" +
				"acquire 0s–2.004s key=k sampling_reason=ratio owner=5 token=7 node=n1 outcome=granted role=leader wait_limit_s=5 lease_s=0 queue_position=4 wait_cause=queue\n" +
				"  queue 0s–2s →\n" +
				"  commit 2s–2.003s raft.index=9 raft.term=2 raft.commands=3\n" +
				"  deliver 2.003s–2.004s\n"},
		{"timed out", service.AcquireEvent{Result: service.AcquireTimedOut, Wait: time.Second, Waited: time.Second, Position: 1},
			"acquire 0s–1.001s key=k sampling_reason=ratio owner=5 node=n1 outcome=timeout role=leader wait_limit_s=1 lease_s=0 queue_position=1\n" +
				"  queue 0s–1s\n" +
				"  deliver 1s–1.001s\n"},
		{"timed out while another client held the key", service.AcquireEvent{Result: service.AcquireTimedOut, Wait: time.Second, Waited: time.Second, Position: 1,
			Behind: service.End{Token: 8, Holder: lock.Holder{Name: "innocent"}},
			Cause:  service.WaitCause{Kind: service.CauseHolder, Token: 6, Holder: lock.Holder{Name: "nightly"}, Held: time.Hour}},
			"acquire 0s–1.001s key=k sampling_reason=ratio owner=5 node=n1 outcome=timeout role=leader wait_limit_s=1 lease_s=0 queue_position=1 wait_cause=holder holder_token=6 holder=nightly →\n" +
				"  queue 0s–1s\n" +
				"  deliver 1s–1.001s\n"},
		{"timed out after its proposal lost to another grant", service.AcquireEvent{Result: service.AcquireTimedOut, Wait: time.Second, Waited: time.Second, Proposed: 100 * time.Millisecond},
			"acquire 0s–1.001s key=k sampling_reason=ratio owner=5 node=n1 outcome=timeout role=leader wait_limit_s=1 lease_s=0 queue_position=0\n" +
				"  queue 0s–1s\n" +
				"  deliver 1s–1.001s\n"},
		{"rejected", service.AcquireEvent{Result: service.AcquireBusy, Refused: service.RefusedWaiters},
			"acquire 0s–1ms key=k sampling_reason=ratio owner=5 node=n1 outcome=busy role=leader wait_limit_s=0 lease_s=0 queue_position=0 rejection_reason=waiters\n" +
				"  deliver 0s–1ms\n"},
		{"unknown", service.AcquireEvent{Result: service.AcquireUnknown, Wait: time.Second, Waited: 500 * time.Millisecond, Proposed: 100 * time.Millisecond},
			"acquire 0s–501ms key=k sampling_reason=ratio owner=5 node=n1 outcome=unknown role=leader wait_limit_s=1 lease_s=0 queue_position=0 !\n" +
				"  queue 0s–100ms\n" +
				"  commit 100ms–500ms\n" +
				"  deliver 500ms–501ms\n"},
		{"cancelled by an identified client", service.AcquireEvent{Result: service.AcquireCancelled, Wait: time.Minute, Waited: time.Second,
			Holder: lock.Holder{Name: "web-3 report.sh[4121]", Addr: "10.0.0.7:4711"}},
			"acquire 0s–1.001s key=k sampling_reason=ratio owner=5 client=web-3 report.sh[4121] client.address=10.0.0.7 client.port=4711 node=n1 outcome=cancelled role=leader wait_limit_s=60 lease_s=0 queue_position=0\n" +
				"  queue 0s–1s\n" +
				"  deliver 1s–1.001s\n"},
		{"sent to a follower", service.AcquireEvent{Result: service.AcquireRedirected},
			"acquire 0s–1ms key=k sampling_reason=ratio owner=5 node=n1 outcome=redirected role=follower wait_limit_s=0 lease_s=0 queue_position=0\n" +
				"  deliver 0s–1ms\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				time.Sleep(time.Until(start))
				c.event.Key, c.event.Owner, c.event.At = "k", 5, start
				traces := record(t, Config{Sample: 1, Node: "n1"}, func(tr *Tracer) {
					if !c.event.Behind.At.IsZero() {
						tr.Release(&service.ReleaseEvent{Key: "k", Current: true, End: c.event.Behind})
					}
					acquired(tr, &c.event)
				})
				got := ""
				for _, trace := range slices.DeleteFunc(traces, isHold) {
					got += strings.ReplaceAll(show(trace), "sampling_reason=link", "sampling_reason=ratio")
				}
				if got != c.want {
					t.Errorf("got\n%swant\n%s", got, c.want)
				}
			})
		})
	}
}

// Apart from the hold, the acquire and the end of the grant are separate, short traces, however long the lock is held
// and however often it is renewed.
func TestLongHeldLockHasTwoShortTraces(t *testing.T) {
	const months = 90 * 24 * time.Hour
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(start))
		traces := record(t, Config{Sample: 1}, func(tr *Tracer) {
			acquired(tr, &service.AcquireEvent{Key: "leader", Result: service.AcquireGranted, Token: 7, At: start})
			time.Sleep(months)
			tr.Release(&service.ReleaseEvent{Key: "leader", Current: true, End: service.End{
				Token: 7, Renewals: 1555200, At: time.Now(), Took: time.Millisecond, Held: months,
			}})
		})
		traces = slices.DeleteFunc(traces, isHold)
		if len(traces) != 2 {
			t.Fatalf("got %d traces, want 2", len(traces))
		}
		for _, trace := range traces {
			if trace.Duration() > time.Second || len(trace.Spans) > 2 {
				t.Errorf("want a short trace with at most 2 spans, got %v and %d spans:\n%s", trace.Duration(), len(trace.Spans), show(trace))
			}
		}
		if text := show(traces[1]); !strings.Contains(text, "held_s=7.776e+06 renewals=1555200 →") {
			t.Errorf("want hold time, renewals and a link, got %s", text)
		}
	})
}

// Traces have the current wall clock time, even if the clock was set after the server started.
func TestTracesUseTheWallClockAfterItWasSet(t *testing.T) {
	began := time.Now()
	old := setBack(began, time.Hour) // the clock from which the service derives its times
	traces := record(t, Config{Sample: 1}, func(tr *Tracer) {
		freed := service.End{Token: 6, At: old.Add(-time.Second), Took: time.Second}
		tr.Release(&service.ReleaseEvent{Key: "k", Current: true, End: freed})
		_, answered := tr.Acquire(&service.AcquireEvent{
			Key: "k", Result: service.AcquireGranted, Token: 7, At: old.Add(-10 * time.Second), Waited: 9 * time.Second, Proposed: 8 * time.Second, Behind: freed,
		})
		answered()
	})
	for i, want := range []time.Duration{-2 * time.Second, -10 * time.Second} {
		root := traces[i].Spans[0]
		if off := root.Start.Round(0).Sub(began.Add(want).Round(0)); off.Abs() > time.Minute {
			t.Errorf("%s: start differs by %v from the wall clock", root.Name, off)
		}
		for _, s := range traces[i].Spans {
			if s.End.Round(0).Sub(s.Start.Round(0)) < 0 {
				t.Errorf("%s: end before start: %v to %v", s.Name, s.Start, s.End)
			}
		}
	}
}

// setBack returns at as if the wall clock had been put forward by d since then. Package time has
// no way to create such a time, so this changes the wall seconds, which start at bit 30 of the
// first word.
func setBack(at time.Time, d time.Duration) time.Time {
	*(*uint64)(unsafe.Pointer(&at)) -= uint64(d/time.Second) << 30
	return at
}

// Keys can be personal data. With HashKeys, only their hashes are recorded.
func TestKeysCanBeHashed(t *testing.T) {
	traces := record(t, Config{Sample: 1, HashKeys: true}, func(tr *Tracer) {
		acquired(tr, &service.AcquireEvent{Key: "alice@example", Owner: 1, Result: service.AcquireGranted, Token: 3})
		tr.Release(&service.ReleaseEvent{Key: "alice@example", Current: true, End: service.End{Token: 3}})
	})
	if len(traces) != 2 {
		t.Fatalf("got %d traces, want 2", len(traces))
	}
	for _, trace := range traces {
		if text := show(trace) + trace.Key; strings.Contains(text, "alice") || !strings.Contains(text, "key_hash=") {
			t.Errorf("want a hash instead of the key, got %s", text)
		}
	}
}

// Slow acquires and those with an unknown outcome are recorded even if the sample ratio is 0.
func TestSlowAndUnknownAcquiresAreAlwaysRecorded(t *testing.T) {
	for _, c := range []struct {
		name  string
		event service.AcquireEvent
		want  Reason
		kept  bool
	}{
		{"quick", service.AcquireEvent{Result: service.AcquireGranted, Token: 1, Waited: 999 * time.Millisecond}, 0, false},
		{"slow", service.AcquireEvent{Result: service.AcquireGranted, Token: 1, Waited: time.Second}, ReasonSlow, true},
		{"standby", service.AcquireEvent{Result: service.AcquireTimedOut, Wait: 255 * time.Second, Waited: 255 * time.Second}, 0, false},
		{"slow and timed out", service.AcquireEvent{Result: service.AcquireTimedOut, Waited: time.Minute}, ReasonSlow, true},
		{"unknown", service.AcquireEvent{Result: service.AcquireUnknown}, ReasonUnknown, true},
		{"rejected", service.AcquireEvent{Result: service.AcquireBusy}, 0, false},
	} {
		tracer := New(Config{})
		id, answered := tracer.Acquire(&c.event)
		if (answered != nil) != c.kept || id.IsValid() != c.kept {
			t.Errorf("%s: got recorded %v", c.name, answered != nil)
		}
		if answered != nil {
			answered()
			if tracer.Recorded(c.want) != 1 {
				t.Errorf("%s: want reason %v", c.name, c.want)
			}
		}
		if err := tracer.Close(context.Background()); err != nil {
			t.Error(err)
		}
	}
}

// observer passes the events of a service to a tracer.
type observer struct {
	service.NopObserver
	tracer *Tracer
}

func (o observer) AcquireDecided(e *service.AcquireEvent) func() {
	_, answered := o.tracer.Acquire(e)
	return answered
}
func (o observer) ReleaseDecided(e *service.ReleaseEvent) { o.tracer.Release(e) }
func (o observer) LeaseEnded(e *service.LeaseEvent)       { o.tracer.Expired(e) }

// client is a session that releases some of its grants.
type client struct {
	mu     sync.Mutex
	grants []service.Answer
	sent   []func()
}

func (h *client) Deliver(a service.Answer) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if a.Outcome == service.Granted {
		h.grants = append(h.grants, a)
	}
	if a.Sent != nil {
		h.sent = append(h.sent, a.Sent)
	}
}

func (h *client) Flush() {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, f := range h.sent {
		f()
	}
	h.sent = nil
}

// oldest removes and returns the oldest grant.
func (h *client) oldest() (a service.Answer, ok bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.grants) == 0 {
		return a, false
	}
	a, h.grants = h.grants[0], h.grants[1:]
	return a, true
}

func (h *client) Leader(string)                 {}
func (h *client) End(service.EndReason, string) {}

// Every link points to a recorded trace. The end of a grant is recorded if its acquire or the next
// waiter's acquire is.
func TestLinksPointToRecordedTraces(t *testing.T) {
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	rng := rand.New(rand.NewPCG(seed, 0))
	for range 20 {
		synctest.Test(t, func(t *testing.T) {
			links := 0
			traces := record(t, Config{Sample: 0.2}, func(tr *Tracer) {
				s := service.New(local.New(rng.Uint64N(1<<40)+1), service.Config{Limits: service.DefaultLimits(), Observer: observer{tracer: tr}})
				defer s.Close()
				var h client
				c := s.Open(&h, lock.Holder{})
				for i := range uint64(200) {
					s.Acquire(c, service.Acquire{Key: string('a' + rune(rng.IntN(4))), Owner: i + 1, Wait: time.Duration(rng.IntN(4)) * time.Second, Lease: time.Duration(1+rng.IntN(5)) * time.Second})
					h.Flush()
					time.Sleep(time.Duration(rng.IntN(400)) * time.Millisecond)
					synctest.Wait()
					if rng.IntN(2) == 0 {
						continue
					}
					if g, ok := h.oldest(); ok {
						s.Release(c, g.Key, g.Token)
						h.Flush()
					}
				}
				s.Leave(c)
			})
			have := make(map[string]bool)
			for _, trace := range traces {
				if name := trace.ID.String() + trace.Spans[0].ID.String(); have[name] {
					t.Errorf("trace recorded twice:\n%s", show(trace))
				} else {
					have[name] = true
				}
			}
			for _, trace := range traces {
				for _, span := range trace.Spans {
					for _, link := range span.Links {
						links++
						if !have[link.TraceID().String()+link.SpanID().String()] {
							t.Errorf("link to a missing trace:\n%s", show(trace))
						}
					}
				}
			}
			if links == 0 || len(traces) == recentMax {
				t.Errorf("got %d links in %d traces: too few links, or traces were dropped", links, len(traces))
			}
		})
	}
}

// Requests that finish faster than they can be processed are dropped and counted.
func TestExcessRequestsAreDroppedAndCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // the clock stands still, so run processes nothing
		tracer := New(Config{Sample: 1})
		for token := range uint64(pendingMax + 100) {
			if _, answered := tracer.Acquire(&service.AcquireEvent{Result: service.AcquireGranted, Token: token + 1}); answered != nil {
				answered()
			}
		}
		if n := tracer.Dropped(); n != 100 {
			t.Errorf("got %d dropped requests, want 100", n)
		}
		if err := tracer.Close(t.Context()); err != nil {
			t.Error(err)
		}
		if n := len(tracer.Ring().Recent()); n != recentMax {
			t.Errorf("got %d traces in memory, want %d", n, recentMax)
		}
	})
}

func TestRingKeepsRecentAndSlowestTraces(t *testing.T) {
	traces := New(Config{Sample: 1})
	for i := range uint64(1000) {
		result := service.AcquireGranted
		if i%2 == 0 {
			result = service.AcquireTimedOut
		}
		took := time.Duration((i*7919)%1000) * time.Millisecond
		q := request{id: newID(rand.Uint64(), rand.Uint64(), rand.Uint64()), acquire: &service.AcquireEvent{Result: result, At: start, Waited: took}, over: start.Add(took)}
		traces.ring.add([]request{q})
	}
	recent := traces.Ring().Recent()
	if len(recent) != recentMax || recent[0].Duration() != time.Duration((999*7919)%1000)*time.Millisecond {
		t.Errorf("got %d traces, the newest with a duration of %v", len(recent), recent[0].Duration())
	}
	for _, outcome := range []string{"granted", "timeout"} {
		slowest := traces.Ring().Slowest(outcome)
		if len(slowest) != slowestMax {
			t.Fatalf("got %d slowest traces", len(slowest))
		}
		for i, trace := range slowest {
			want := 999*time.Millisecond - time.Duration(2*i)*time.Millisecond
			if outcome == "timeout" {
				want -= time.Millisecond
			}
			if trace.Outcome != outcome || trace.Duration() != want {
				t.Errorf("slowest trace %d of %s: got duration %v, want %v", i, outcome, trace.Duration(), want)
			}
		}
	}
	if err := traces.Close(context.Background()); err != nil {
		t.Error(err)
	}
}

// An acquire that is not recorded causes no allocations, and a nil Tracer does nothing.
func TestUnrecordedRequestsDoNotAllocate(t *testing.T) {
	var off *Tracer
	e := service.AcquireEvent{Key: "k", Result: service.AcquireGranted, Token: 1}
	on := New(Config{})
	for name, tracer := range map[string]*Tracer{"off": off, "on": on} {
		if n := testing.AllocsPerRun(100, func() {
			if _, answered := tracer.Acquire(&e); answered != nil {
				t.Error("the acquire was recorded")
			}
			tracer.Release(&service.ReleaseEvent{Key: "k", Current: true, End: service.End{Token: 1}})
		}); n != 0 {
			t.Errorf("%s: got %v allocations, want 0", name, n)
		}
	}
	if off.Ring() != nil || off.Dropped() != 0 || off.Recorded(ReasonRatio) != 0 || off.Close(context.Background()) != nil {
		t.Error("a nil Tracer returned a value")
	}
	if err := on.Close(context.Background()); err != nil {
		t.Error(err)
	}
}
