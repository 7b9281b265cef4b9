package client

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"
	"go.opentelemetry.io/otel/trace/noop"

	"github.com/ticketing-io/ticketing/core/wire"
)

// recorder is a tracer provider that keeps all spans. If it is disabled, its spans report that
// they are not recorded.
type recorder struct {
	noop.TracerProvider
	disabled bool

	mu    sync.Mutex
	spans []*recorded // in order of their start
	open  int
}

type recorderTracer struct {
	noop.Tracer
	r *recorder
}

type recorded struct {
	noop.Span
	r          *recorder
	parent     *recorded
	name       string
	kind       trace.SpanKind
	start, end time.Time
	attrs      map[attribute.Key]attribute.Value
	status     codes.Code
}

func (r *recorder) Tracer(string, ...trace.TracerOption) trace.Tracer { return recorderTracer{r: r} }

func (t recorderTracer) Start(ctx context.Context, name string, opts ...trace.SpanStartOption) (context.Context, trace.Span) {
	cfg := trace.NewSpanStartConfig(opts...)
	s := &recorded{r: t.r, name: name, kind: cfg.SpanKind(), start: cfg.Timestamp(), attrs: map[attribute.Key]attribute.Value{}}
	s.parent, _ = trace.SpanFromContext(ctx).(*recorded)
	t.r.mu.Lock()
	defer t.r.mu.Unlock()
	t.r.spans = append(t.r.spans, s)
	t.r.open++
	return trace.ContextWithSpan(ctx, s), s
}

func (s *recorded) IsRecording() bool                { return !s.r.disabled }
func (s *recorded) SetStatus(c codes.Code, _ string) { s.status = c }

func (s *recorded) SetAttributes(attrs ...attribute.KeyValue) {
	for _, a := range attrs {
		s.attrs[a.Key] = a.Value
	}
}

func (s *recorded) End(opts ...trace.SpanEndOption) {
	cfg := trace.NewSpanEndConfig(opts...)
	s.end = cfg.Timestamp()
	s.r.mu.Lock()
	defer s.r.mu.Unlock()
	s.r.open--
}

// traced is a broker option that records spans in r.
func traced(r *recorder) func(*Config) { return func(c *Config) { c.TracerProvider = r } }

// root returns the last span with this name. It checks that all spans have ended.
func (r *recorder) root(t testing.TB, name string) *recorded {
	t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.open != 0 {
		t.Fatalf("%d spans have not ended", r.open)
	}
	for i := len(r.spans) - 1; i >= 0; i-- {
		if r.spans[i].name == name {
			return r.spans[i]
		}
	}
	t.Fatalf("no span %s", name)
	return nil
}

// children describes the children of a span as "name from-to", relative to its start.
func (s *recorded) children() string {
	var all []string
	for _, c := range s.r.spans {
		if c.parent == s {
			all = append(all, fmt.Sprintf("%s %s-%s", c.name, c.start.Sub(s.start), c.end.Sub(s.start)))
		}
	}
	return strings.Join(all, ", ")
}

func (s *recorded) wantChildren(t testing.TB, want string) {
	t.Helper()
	if got := s.children(); got != want {
		t.Errorf("children of %s: got\n %s\nwant\n %s", s.name, got, want)
	}
}

// want checks the status and all attributes of a span.
func (s *recorded) want(t testing.TB, failed bool, attrs map[attribute.Key]any) {
	t.Helper()
	if got := s.status == codes.Error; got != failed {
		t.Errorf("%s has status error: got %v, want %v", s.name, got, failed)
	}
	got := map[attribute.Key]any{}
	for k, v := range s.attrs {
		got[k] = v.AsInterface()
	}
	if fmt.Sprint(got) != fmt.Sprint(attrs) {
		t.Errorf("attributes of %s: got\n %v\nwant\n %v", s.name, got, attrs)
	}
}

type attrs = map[attribute.Key]any

func TestSpansOfAcquireAndRelease(t *testing.T) {
	inLab(t, func(l *lab) {
		r := &recorder{}
		b, _, p := l.open(traced(r))
		ctx, caller := r.Tracer("").Start(context.Background(), "job", trace.WithTimestamp(time.Now()))
		var ticket *Ticket
		a := l.begin(func(_ context.Context, a *attempt) {
			a.ticket, a.err = b.Acquire(ctx, "order-42", 5*time.Second, DefaultLease, 0)
		})
		req := p.acquire("order-42")
		l.sleep(3 * time.Second) // another client holds the lock
		p.send(grant(req, 1<<63+5))
		ticket = a.wantTicket()
		rel := l.begin(func(_ context.Context, a *attempt) { a.err = ticket.Release(ctx) })
		p.release("order-42", 1<<63+5)
		l.sleep(time.Second)
		p.send(answer(wire.OpRelease, wire.Request{Token: 1<<63 + 5, Key: "order-42"}))
		wantKinds(t, rel.join().err)
		caller.End()

		acquire := r.root(t, "client.acquire")
		if acquire.parent != caller || acquire.kind != trace.SpanKindClient {
			t.Errorf("acquire: got parent %v, kind %s", acquire.parent, acquire.kind)
		}
		acquire.wantChildren(t, "queue 0s-0s, write 0s-0s, reply 0s-3s")
		acquire.want(t, false, attrs{
			"ticketing.key": "order-42", "ticketing.owner": fmt.Sprint(ticket.Owner()), "ticketing.token": "9223372036854775813",
			"ticketing.wait_s": 5.0, "ticketing.lease_s": 30.0, "ticketing.outcome": "granted",
		})
		release := r.root(t, "client.release")
		if release.parent != caller || release.kind != trace.SpanKindClient {
			t.Errorf("release: got parent %v, kind %s", release.parent, release.kind)
		}
		release.wantChildren(t, "queue 0s-0s, write 0s-0s, reply 0s-1s")
		release.want(t, false, attrs{
			"ticketing.key": "order-42", "ticketing.owner": fmt.Sprint(ticket.Owner()), "ticketing.token": "9223372036854775813",
			"ticketing.outcome": "released",
		})
	})
}

func TestSpanShowsWaitForConnection(t *testing.T) {
	inLab(t, func(l *lab) {
		r := &recorder{}
		n := l.node(testAddr)
		b := l.broker(traced(r))
		a := l.acquire(b, "k", 0)
		l.sleep(2 * time.Second)
		p := n.session(singleReady)
		p.send(grant(p.acquire("k"), 1))
		a.wantTicket()
		r.root(t, "client.acquire").wantChildren(t, "dial 0s-2s, queue 2s-2s, write 2s-2s, reply 2s-2s")
	})
}

func TestSpanShowsWaitForCapacityAndWriter(t *testing.T) {
	inLab(t, func(l *lab) {
		r := &recorder{}
		b, _, p := l.open(traced(r), func(c *Config) { c.MaxPending = 2 })
		p.c.in.setCapacity(0)
		slow := l.acquire(b, "slow", 20*time.Second)
		queued := l.acquire(b, "queued", 20*time.Second)
		waiting := l.acquire(b, "waiting", 20*time.Second)
		l.sleep(time.Second)
		p.c.in.setCapacity(1 << 20)
		p.send(grant(p.acquire("slow"), 1))
		slow.wantTicket()
		p.send(grant(p.acquire("queued"), 2))
		queued.wantTicket()
		p.send(grant(p.acquire("waiting"), 3))
		waiting.wantTicket()
		for key, want := range map[string]string{
			"slow":    "queue 0s-0s, write 0s-1s, reply 1s-1s",
			"queued":  "queue 0s-1s, write 1s-1s, reply 1s-1s",
			"waiting": "place 0s-1s, queue 1s-1s, write 1s-1s, reply 1s-1s",
		} {
			for _, s := range r.spans {
				if s.name == "client.acquire" && s.attrs["ticketing.key"].AsString() == key {
					s.wantChildren(t, want)
				}
			}
		}
	})
}

func TestSpanDescribesLastAttempt(t *testing.T) {
	inLab(t, func(l *lab) {
		r := &recorder{}
		b, n, p := l.open(traced(r))
		a := l.release(b, "k", 7)
		p.release("k", 7)
		l.sleep(time.Second)
		p.c.Close()
		l.sleep(time.Second)
		next := n.session(singleReady)
		next.send(answer(wire.OpNotCurrent, next.release("k", 7)))
		a.join()
		s := r.root(t, "client.release")
		s.wantChildren(t, "dial 1s-2s, queue 2s-2s, write 2s-2s, reply 2s-2s")
		s.want(t, false, attrs{"ticketing.key": "k", "ticketing.token": "7", "ticketing.outcome": "not_current", "ticketing.attempts": 2})
	})
}

func TestSpanStatus(t *testing.T) {
	for _, test := range []struct {
		outcome string
		failed  bool
		do      func(l *lab, b *Broker, p *peer)
	}{
		{"busy", false, func(l *lab, b *Broker, p *peer) {
			a := l.acquire(b, "k", 0)
			p.send(answer(wire.OpBusy, p.acquire("k")))
			a.wantError("busy")
		}},
		{"timeout", false, func(l *lab, b *Broker, p *peer) {
			a := l.acquire(b, "k", 0)
			p.send(answer(wire.OpTimeout, p.acquire("k")))
			a.wantError("timeout", "held")
		}},
		{"cancelled", false, func(l *lab, b *Broker, _ *peer) {
			ctx, cancel := context.WithCancel(context.Background())
			cancel()
			b.Acquire(ctx, "k", 0, DefaultLease, 0)
		}},
		{"closed", false, func(l *lab, b *Broker, _ *peer) {
			b.Close()
			b.Acquire(context.Background(), "k", 0, DefaultLease, 0)
		}},
		{"insufficient_lease", false, func(l *lab, b *Broker, p *peer) {
			a := l.acquireFor(b, "k", 0, 3*time.Second, 3*time.Second)
			req := p.acquire("k")
			l.sleep(time.Second)
			p.send(grant(req, 1))
			a.wantError("insufficient lease")
		}},
		{"indeterminate", true, func(l *lab, b *Broker, p *peer) {
			a := l.acquire(b, "k", 0)
			p.acquire("k")
			a.cancel()
			a.wantError("indeterminate", "context canceled")
		}},
		{"indeterminate", true, func(l *lab, b *Broker, p *peer) {
			a := l.acquire(b, "k", 0)
			p.acquire("k")
			p.c.Close()
			a.wantError("indeterminate")
		}},
	} {
		t.Run(test.outcome, func(t *testing.T) {
			inLab(t, func(l *lab) {
				r := &recorder{}
				b, _, p := l.open(traced(r))
				test.do(l, b, p)
				s := r.root(t, "client.acquire")
				if got := s.attrs["ticketing.outcome"].AsString(); got != test.outcome || (s.status == codes.Error) != test.failed {
					t.Errorf("got outcome %q, status %s; want %q, status error: %v", got, s.status, test.outcome, test.failed)
				}
			})
		})
	}
	t.Run("not_connected", func(t *testing.T) {
		inLab(t, func(l *lab) {
			r := &recorder{}
			l.acquire(l.broker(traced(r)), "k", 2*time.Second).wantError("timeout", "not connected")
			s := r.root(t, "client.acquire")
			s.wantChildren(t, "dial 0s-2s")
			s.want(t, true, attrs{"ticketing.key": "k", "ticketing.owner": "1", "ticketing.wait_s": 2.0, "ticketing.lease_s": 30.0, "ticketing.outcome": "not_connected"})
		})
	})
	t.Run("invalid_key", func(t *testing.T) {
		inLab(t, func(l *lab) {
			r := &recorder{}
			l.acquire(l.broker(traced(r)), strings.Repeat("k", 1<<10), 0).wantError("invalid key")
			r.root(t, "client.acquire").want(t, false, attrs{"ticketing.wait_s": 0.0, "ticketing.lease_s": 30.0, "ticketing.outcome": "invalid_key"})
		})
	})
}

func TestEveryErrorHasAnOutcome(t *testing.T) {
	for name, kind := range kinds {
		switch kind {
		case ErrConfig, ErrProtocol, ErrDataLost, ErrGracePeriod, context.Canceled, context.DeadlineExceeded:
			continue // calls never return these alone
		case ErrHeld, ErrNested, ErrPeriodOver, ErrNotRecorded, ErrInterrupted, ErrCutOff:
			continue // the first is a timeout, and the others have no span
		}
		if outcome, _ := outcomeOf(kind, ""); strings.ReplaceAll(outcome, "_", " ") != strings.Replace(name, "authentication", "auth", 1) {
			t.Errorf("outcome of %s: got %q", name, outcome)
		}
	}
}

func TestConcurrentCallsHaveTheirOwnSpans(t *testing.T) {
	inLab(t, func(l *lab) {
		r := &recorder{}
		l.node(testAddr).set(func(n *fakeNode) { n.auto = grantEverything(singleReady) })
		b := l.broker(traced(r))
		const callers, calls = 32, 20
		var wg sync.WaitGroup
		for i := range callers {
			wg.Go(func() {
				for range calls {
					ticket, err := b.Acquire(context.Background(), fmt.Sprint("k", i), time.Minute, DefaultLease, 0)
					if err != nil {
						t.Error(err)
						return
					}
					ticket.Close()
				}
			})
		}
		wg.Wait()
		synctest.Wait()
		count := map[string]int{}
		for _, s := range r.spans {
			count[s.name]++
			if s.end.Before(s.start) || s.parent != nil && (s.start.Before(s.parent.start) || s.end.After(s.parent.end)) {
				t.Errorf("span %s from %s to %s is outside of its parent", s.name, s.start, s.end)
			}
		}
		for _, name := range []string{"client.acquire", "client.release"} {
			if count[name] != callers*calls {
				t.Errorf("got %d spans %s, want %d", count[name], name, callers*calls)
			}
		}
		for _, name := range []string{"queue", "write", "reply"} {
			if count[name] != 2*callers*calls {
				t.Errorf("got %d spans %s, want %d", count[name], name, 2*callers*calls)
			}
		}
	})
}

func TestUnrecordedSpanHasNoChildren(t *testing.T) {
	inLab(t, func(l *lab) {
		r := &recorder{disabled: true}
		l.node(testAddr).set(func(n *fakeNode) { n.auto = grantEverything(singleReady) })
		l.acquire(l.broker(traced(r)), "k", 0).wantTicket()
		if s := r.root(t, "client.acquire"); len(r.spans) != 1 || len(s.attrs) != 0 {
			t.Errorf("got %d spans with %d attributes, want 1 with 0", len(r.spans), len(s.attrs))
		}
	})
}

// onlyBelowRecorder is a provider that records only spans below those of its recorder. So it
// doesn't affect other tests when it is the global provider.
type onlyBelowRecorder struct {
	noop.TracerProvider
	r *recorder
}

type onlyBelowTracer struct {
	noop.Tracer
	r *recorder
}

func (m onlyBelowRecorder) Tracer(string, ...trace.TracerOption) trace.Tracer {
	return onlyBelowTracer{r: m.r}
}

func (t onlyBelowTracer) Start(ctx context.Context, name string, opts ...trace.SpanStartOption) (context.Context, trace.Span) {
	if _, ours := trace.SpanFromContext(ctx).(*recorded); !ours {
		return ctx, noop.Span{}
	}
	return recorderTracer{r: t.r}.Start(ctx, name, opts...)
}

func TestTracingWithoutProviderAllocatesNothing(t *testing.T) {
	if !isPlaceholderProvider(otel.GetTracerProvider()) {
		t.Skip("an earlier run of this test has set the global provider, which can't be undone")
	}
	ctx := context.Background()
	free := func(name string, spans spanStarter) {
		t.Helper()
		var s *span
		if n := testing.AllocsPerRun(100, func() { s = spans.start(ctx, spanAcquire, time.Second) }); n != 0 || s != nil {
			t.Errorf("%s: got %v allocations, span: %v; want none", name, n, s != nil)
		}
	}
	global := newTracing(nil)
	free("no provider is set", global)
	free("there is to be none", newTracing(noop.NewTracerProvider()))

	r := &recorder{}
	otel.SetTracerProvider(onlyBelowRecorder{r: r})
	ctx, caller := recorderTracer{r: r}.Start(ctx, "job")
	s := global.start(ctx, spanAcquire, time.Second)
	if s == nil || s.Span.(*recorded).parent != caller {
		t.Error("a provider that was set later receives no spans")
	}
}
