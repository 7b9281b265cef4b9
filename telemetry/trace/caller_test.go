package trace

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// sampled returns a context whose trace and span IDs start with n.
func sampled(n byte) wire.Trace { return wire.Trace{0: n, 16: n, 24: 1} }

var unsampled = wire.Trace{0: 9, 16: 9}

func decide(t *Tracer, e service.AcquireEvent) {
	if _, answered := t.Acquire(&e); answered != nil {
		answered()
	}
}

func grantAndRelease(t *Tracer, token uint64, caller wire.Trace, waited time.Duration) {
	decide(t, service.AcquireEvent{Result: service.AcquireGranted, Token: token, Trace: caller, Waited: waited})
	t.Release(&service.ReleaseEvent{Current: true, End: service.End{Token: token}})
}

func TestSamplersAndCallers(t *testing.T) {
	for _, c := range []struct {
		sampler            string
		caller             wire.Trace
		waited             time.Duration
		exported, children int
	}{
		{"", sampled(1), 0, 2, 2},
		{"", wire.Trace{16: 1, 24: 1}, 0, 0, 0}, // no trace ID
		{"", unsampled, time.Minute, 2, 0},
		{"parentbased_always_on", unsampled, 0, 0, 0},
		{"always_on", unsampled, 0, 2, 2},
		{"always_off", sampled(1), 0, 0, 0},
		{"parentbased_always_off", sampled(1), 0, 2, 2},
		{"parentbased_always_off", wire.Trace{}, time.Minute, 0, 0},
	} {
		s, err := ReadSettings(func(name string) (string, bool) {
			return map[string]string{"OTEL_TRACES_SAMPLER": c.sampler}[name], true
		}, 0)
		if err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		children := 0
		for _, got := range record(t, Config{Sample: s.Sample, Callers: s.Callers, Console: &out}, func(tr *Tracer) { grantAndRelease(tr, 1, c.caller, c.waited) }) {
			if got.ID == trace.TraceID(c.caller[:16]) && got.Spans[0].Parent == trace.SpanID(c.caller[16:24]) {
				children++
			}
		}
		if exported := strings.Count(out.String(), " trace "); exported != c.exported || children != c.children {
			t.Errorf("%+v: %d exported, %d children of the caller", c, exported, children)
		}
	}
}

// A flood of sampled callers is limited, and doesn't make the tracer forget a long holder.
func TestFloodOfCallers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const seconds = 3 * grantsKept / callerRate
		list := record(t, Config{}, func(tr *Tracer) {
			decide(tr, service.AcquireEvent{Result: service.AcquireGranted, Token: 1, Trace: sampled(1)})
			for i := range uint64(seconds * 2 * callerRate) {
				if i%(2*callerRate) == 0 {
					time.Sleep(time.Second)
				}
				grantAndRelease(tr, 2+i, sampled(2), 0)
			}
			if n := tr.Recorded(ReasonCaller); n != 1+seconds*callerRate || tr.Limited() != seconds*callerRate {
				t.Errorf("%d recorded and %d limited in %d s", n, tr.Limited(), seconds)
			}
			if n := len(tr.ended.newer) + len(tr.ended.older); n > 2*grantsKept {
				t.Errorf("%d ended grants are kept", n)
			}
			decide(tr, service.AcquireEvent{Result: service.AcquireTimedOut, Trace: sampled(3), Waited: time.Minute, Behind: service.End{Token: 1}})
		})
		last := list[len(list)-1]
		if links := last.Spans[0].Links; last.ID != (trace.TraceID{3}) || len(links) != 1 || links[0].TraceID() != (trace.TraceID{1}) {
			t.Errorf("a slow acquire beyond the limit: got trace %v with links %v", last.ID, links)
		}
	})
}

func TestNewLeaderPutsTheReleaseIntoTheHoldersTrace(t *testing.T) {
	end := service.End{Token: 1, At: start.Add(time.Second)}
	list := record(t, Config{}, func(tr *Tracer) {
		tr.Release(&service.ReleaseEvent{Current: true, End: end, Trace: sampled(1)})
		decide(tr, service.AcquireEvent{Result: service.AcquireGranted, Token: 2, Trace: sampled(2), At: start, Waited: time.Second, Behind: end})
	})
	if len(list) != 2 || list[0].ID != (trace.TraceID{1}) {
		t.Fatalf("got %v", list)
	}
	if link := list[1].Spans[1].Links[0]; link.TraceID() != list[0].ID || link.SpanID() != list[0].Spans[0].ID {
		t.Errorf("the queue links to %v, not to the release", link)
	}
}

func TestAttemptsOfAClaim(t *testing.T) {
	list := record(t, Config{}, func(tr *Tracer) {
		for _, result := range []service.AcquireResult{service.AcquireInterrupted, service.AcquireRedirected} {
			decide(tr, service.AcquireEvent{Result: result, Attempt: 2, Waited: time.Hour}) // not slow yet
		}
		cooldown := service.End{Token: 1, Holder: lock.Holder{Name: "cron"}, Cooldown: time.Minute}
		decide(tr, service.AcquireEvent{Result: service.AcquireGranted, Token: 2, Attempt: 3, Trace: sampled(1), At: start, Behind: cooldown})
		decide(tr, service.AcquireEvent{Result: service.AcquireReclaimed, Reclaimed: true, Token: 2, Attempt: 4, Trace: sampled(1)})
	})
	if len(list) != 2 || list[0].Spans[0].ID == list[1].Spans[0].ID {
		t.Fatalf("got %v, want two different spans", list)
	}
	if got := show(list[0]); !strings.Contains(got, "attempt=3 cooldown_s=60 holder_token=1 last_holder=cron") {
		t.Error(got)
	}
}

func TestReleaseHasTheOutcome(t *testing.T) {
	list := record(t, Config{}, func(tr *Tracer) {
		tr.Release(&service.ReleaseEvent{Current: true, End: service.End{Token: 1}, Trace: sampled(1), Report: lock.Report{Ending: lock.Failed, Code: 3}})
	})
	if got := show(list[0]); !strings.Contains(got, "work.exit_code=3 work.outcome=failed") {
		t.Error(got)
	}
}

func TestReleaseThatAdmitsSeveralReadersIsRecordedOnce(t *testing.T) {
	list := record(t, Config{}, func(tr *Tracer) {
		for i := range uint64(3) {
			decide(tr, service.AcquireEvent{Result: service.AcquireGranted, Token: 2 + i, At: start, Waited: time.Minute, Behind: service.End{Token: 1, At: start}})
		}
	})
	if len(list) != 4 {
		t.Errorf("got %d traces, want three acquires and one release", len(list))
	}
}
