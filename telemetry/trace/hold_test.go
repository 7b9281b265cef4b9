package trace

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// tree describes each trace by its first span and the parent of that.
func tree(list []*Trace, callers map[string]wire.Trace) string {
	names := map[id]string{}
	for name, caller := range callers {
		names[idOf(&caller)] = name
	}
	for _, t := range list {
		names[id{t.ID, t.Spans[0].ID}] = t.Spans[0].Name
	}
	var lines []string
	for _, t := range list {
		line, first := t.Spans[0].Name, t.Spans[0]
		if first.Error != "" {
			line += "!"
		}
		if first.Parent.IsValid() {
			line += "<" + names[id{t.ID, first.Parent}]
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, " ")
}

func TestHoldAndLossJoinTheTraceOfTheirGrant(t *testing.T) {
	type step = func(*Tracer)
	var none wire.Trace
	caller, later := sampled(1), wire.Trace{0: 1, 16: 2, 24: 1}
	acquire := func(from wire.Trace) step {
		return func(tr *Tracer) {
			decide(tr, service.AcquireEvent{Key: "secret", Result: service.AcquireGranted, Token: 1, Trace: from, Waited: time.Minute})
		}
	}
	release := func(from wire.Trace, job bool) step {
		return func(tr *Tracer) {
			tr.Release(&service.ReleaseEvent{Key: "secret", Current: true, End: service.End{Token: 1, Held: time.Second, Job: job}, Trace: from})
		}
	}
	expire := func(tr *Tracer) {
		tr.Expired(&service.LeaseEvent{Key: "secret", End: service.End{Token: 1, Held: time.Second, Expired: true}})
	}
	lose := func(from wire.Trace) step {
		return func(tr *Tracer) { tr.Lost(&service.LateRequest{Key: "secret", Token: 1, Trace: from}) }
	}
	for name, c := range map[string]struct {
		steps []step
		want  string
	}{
		"a caller":                   {[]step{acquire(caller), release(later, false)}, "acquire<caller hold<caller release<later"},
		"no caller":                  {[]step{acquire(none), release(none, false)}, "acquire hold<acquire release"},
		"a job":                      {[]step{acquire(caller), release(none, true)}, "acquire<caller release<caller"},
		"a failover":                 {[]step{release(later, false)}, "hold<later release<later"},
		"a failover and no context":  {[]step{release(none, false)}, ""},
		"an untraced expiry":         {[]step{expire}, "hold<expire expire"},
		"an untraced loss":           {[]step{expire, lose(unsampled)}, "hold<expire expire lost!<expire"},
		"a caller's loss":            {[]step{acquire(caller), expire, lose(none)}, "acquire<caller hold<caller expire<caller lost!<caller"},
		"a loss after a failover":    {[]step{lose(later)}, "lost!<later"},
		"the same without a context": {[]step{lose(none)}, "lost!"},
	} {
		var exported strings.Builder
		list := record(t, Config{HashKeys: true, Console: &exported}, func(tr *Tracer) {
			for _, do := range c.steps {
				do(tr)
			}
		})
		if got := tree(list, map[string]wire.Trace{"caller": caller, "later": later}); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
		if text := exported.String(); strings.Contains(text, "secret") || strings.Count(text, "key_hash=") != len(list) {
			t.Errorf("%s: want each span with its key's hash, got\n%s", name, text)
		}
	}
}

func TestLossBeginsWhereTheHoldEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(start))
		list := record(t, Config{}, func(tr *Tracer) {
			time.Sleep(11 * time.Second)
			tr.Expired(&service.LeaseEvent{Key: "k", End: service.End{Token: 1, Expired: true, At: time.Now(), Held: 11 * time.Second, Lag: time.Second}})
			time.Sleep(4 * time.Second)
			tr.Lost(&service.LateRequest{Key: "k", Token: 1, At: time.Now(), After: 5 * time.Second, Renewal: true})
		})
		for i, want := range map[int]string{
			0: "hold 0s–10s key=k sampling_reason=expired token=1 hold.outcome=expired held_s=10\n",
			2: "lost 10s–15s key=k sampling_reason=lost token=1 error.type=lost late_s=5 late_request=renew",
		} {
			if got := show(list[i]); !strings.Contains(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
			if span := new(Exporter).span(list[i], &list[i].Spans[0]); span.SpanKind() != trace.SpanKindInternal || span.Parent().IsRemote() {
				t.Errorf("%s is exported as a request", span.Name())
			}
		}
	})
}

func TestDelayedEventDoesNotLengthenItsSpan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		list := record(t, Config{}, func(tr *Tracer) {
			decide(tr, service.AcquireEvent{Result: service.AcquireGone, At: time.Now().Add(-5 * time.Second), Waited: 2 * time.Second, Delayed: 3 * time.Second})
		})
		if got := list[0].Duration(); got != 2*time.Second {
			t.Errorf("got %v, want 2s", got)
		}
	})
}

func TestStandbysAreNotAmongTheSlowest(t *testing.T) {
	var ring *Ring
	recent := record(t, Config{}, func(tr *Tracer) {
		ring = tr.Ring()
		decide(tr, service.AcquireEvent{Key: "leader", Result: service.AcquireGranted, Token: 1, Waited: time.Hour, StoodBy: true})
		decide(tr, service.AcquireEvent{Key: "order", Result: service.AcquireGranted, Token: 2, Waited: time.Second})
	})
	if slowest := ring.Slowest("granted"); len(recent) != 2 || len(slowest) != 1 || slowest[0].Key != "order" {
		t.Errorf("got %d recent traces, and the slowest %v", len(recent), slowest)
	}
}

func TestHTTPRequestsNameTheHTTPPort(t *testing.T) {
	list := record(t, Config{Sample: 1, Address: "locks.example:5225", HTTPPort: 5227}, func(tr *Tracer) {
		decide(tr, service.AcquireEvent{Result: service.AcquireGranted, Token: 1, Stateless: true})
		tr.Release(&service.ReleaseEvent{Current: true, End: service.End{Token: 1, Stateless: true}})
	})
	for _, got := range list[:2] {
		if !slices.Contains(got.Spans[0].Attributes, serverPortAttr.Int(5227)) {
			t.Errorf("got %s", show(got))
		}
	}
}
