package trace

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	otlp "go.opentelemetry.io/proto/otlp/trace/v1"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

func lockedRun(token uint64, ending lock.Ending, code uint32) *service.RunEvent {
	began := time.Duration(start.UnixNano())
	e := &service.RunEvent{Key: "k", Run: lock.Run{Token: token, Start: began, End: began + time.Minute}}
	e.Run.Report = lock.Report{Ending: ending, Code: code}
	end := service.End{Token: token, Job: true, EndsRun: true, At: start.Add(time.Minute), Held: time.Minute}
	e.Release = &service.ReleaseEvent{Key: "k", Current: true, End: end, Report: e.Run.Report}
	return e
}

func watchedRun(token uint64, ending lock.Ending, code uint32) *service.RunEvent {
	e := lockedRun(token, ending, code)
	e.Run.Watch, e.Release = 99, nil
	return e
}

// Sampling is off and the call has no trace, so only the failure can cause a span.
func TestEachRunThatDidNotSucceedIsAnError(t *testing.T) {
	for _, c := range []struct {
		*service.RunEvent
		want string
	}{
		{lockedRun(7, lock.Failed, 3), "error.type=failed process.exit.code=3 work.exit_code=3 work.outcome=failed"},
		{watchedRun(7, lock.Failed, 3), "watched=true error.type=failed process.exit.code=3 work.exit_code=3 work.outcome=failed"},
		{lockedRun(7, lock.Signalled, 9), "error.type=signalled process.exit.code=137 work.signal=9 work.outcome=signalled"},
		{lockedRun(7, lock.Interrupted, 15), "error.type=interrupted process.exit.code=143 work.outcome=interrupted"},
		{lockedRun(7, lock.TimedOut, 0), "error.type=timed_out work.outcome=timed_out"},
		{lockedRun(7, lock.Lost, 0), "error.type=lost work.outcome=lost"},
		{lockedRun(7, lock.Revoked, 0), "error.type=revoked work.outcome=revoked"},
		{lockedRun(7, lock.Succeeded, 0), ""},
		{lockedRun(7, lock.CutShort, 0), ""},
		{watchedRun(7, lock.Finished, 0), ""},
	} {
		id := ""
		list := record(t, Config{}, func(tracer *Tracer) {
			id = Text(tracer.RunEnded(c.RunEvent))
			if c.Release != nil && Text(tracer.Released(c.Release)) != id {
				t.Errorf("%v: the release names another trace", c.Run.Ending)
			}
		})
		if c.want == "" {
			if len(list) > 0 || id != "" {
				t.Errorf("%v: got %d traces and the ID %q", c.Run.Ending, len(list), id)
			}
			continue
		}
		want := "run 0s–1m0s key=k sampling_reason=failed token=7 " + c.want + " !\n"
		if len(list) != 1 || show(list[0]) != want || list[0].ID.String() != id {
			t.Errorf("got %+v with the ID %q, want %s", list, id, want)
		}
	}
}

func TestASampledSuccessHasASpanWithItsOwnTimes(t *testing.T) {
	e := watchedRun(7, lock.Succeeded, 0)
	e.Run.Start -= 72 * time.Hour
	e.Run.End -= 72 * time.Hour
	list := record(t, Config{Sample: 1}, func(tracer *Tracer) { tracer.RunEnded(e) })
	if len(list) != 1 {
		t.Fatalf("got %+v", list)
	}
	span := list[0].Spans[0]
	if span.Name != SpanRun || span.Error != "" || !span.Start.Equal(start.Add(-72*time.Hour)) || list[0].Duration() != time.Minute {
		t.Errorf("got %+v", span)
	}
}

func TestAChosenSpanIsPromisedExactlyIfASuccessExportsIt(t *testing.T) {
	wanted := sampled(1)
	offered := wanted
	offered[24] = 0
	for _, c := range []struct {
		config Config
		span   wire.Trace
		want   bool
	}{
		{Config{}, wanted, true},
		{Config{}, offered, false},
		{Config{Sample: 1}, offered, true},
		{Config{Callers: OnlyCallers}, wanted, true},
		{Config{Callers: IgnoreCallers}, wanted, false},
		{Config{Callers: IgnoreCallers, Sample: 1}, offered, true},
	} {
		var exported strings.Builder
		c.config.Console = &exported
		e := watchedRun(7, lock.Succeeded, 0)
		e.Span = c.span
		promised := false
		list := record(t, c.config, func(tracer *Tracer) {
			promised = tracer.ExportsSpan(c.span)
			tracer.RunEnded(e)
		})
		hasItsID := len(list) == 1 && idOf(&c.span) == id{list[0].ID, list[0].Spans[0].ID}
		if promised != c.want || hasItsID != c.want || (exported.Len() > 0) != c.want {
			t.Errorf("%+v: promised: %t; got %+v", c, promised, list)
		}
	}
	record(t, Config{Sample: 1}, func(tracer *Tracer) {
		if tracer.ExportsSpan(wanted) {
			t.Error("a server without an exporter promises a span")
		}
	})
}

// No request ends a lost run, so its span must come from its acquire.
func TestALostRunKeepsItsChosenSpanAndIsTheParentOfItsRequests(t *testing.T) {
	span := sampled(1)
	list := record(t, Config{Console: io.Discard}, func(tracer *Tracer) {
		decide(tracer, service.AcquireEvent{Key: "k", Result: service.AcquireGranted, Token: 7, At: start, Job: true, Span: span})
		e := lockedRun(7, lock.Lost, 0)
		e.Expiry, e.Release = &service.LeaseEvent{Key: "k", End: e.Release.End}, nil
		e.Expiry.Expired = true
		tracer.RunEnded(e)
		tracer.Expired(e.Expiry)
	})
	if len(list) != 3 {
		t.Fatalf("got %+v", list)
	}
	for _, got := range list {
		root, want := got.Spans[0], idOf(&span)
		isRun := root.Name == SpanRun && root.ID == want.span && !root.Parent.IsValid()
		isBelowRun := root.Name != SpanRun && root.Parent == want.span
		if got.ID != want.trace || !isRun && !isBelowRun {
			t.Errorf("got %+v", got)
		}
	}
}

func TestALossAndItsResultAreTwoSpans(t *testing.T) {
	list := record(t, Config{}, func(tracer *Tracer) {
		tracer.RunEnded(watchedRun(7, lock.Lost, 0))
		tracer.RunEnded(watchedRun(7, lock.Failed, 1))
	})
	if len(list) != 2 || list[0].Spans[0].ID == list[1].Spans[0].ID {
		t.Errorf("got %+v", list)
	}
}

func TestFailedRunsHaveARateLimitOfTheirOwn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		record(t, Config{Sample: 1}, func(tracer *Tracer) {
			for range callerRate {
				decide(tracer, service.AcquireEvent{Result: service.AcquireTimedOut, Trace: sampled(1)})
			}
			for token := range uint64(runRate + 5) {
				tracer.RunEnded(watchedRun(2*token+1, lock.Succeeded, 0))
				tracer.RunEnded(watchedRun(2*token+2, lock.Failed, 1))
				time.Sleep(50 * time.Microsecond)
			}
			got := tracer.Recorded(ReasonFailed)
			if got != runRate || tracer.Limited() != 10 {
				t.Errorf("%d are recorded and %d limited", got, tracer.Limited())
			}
		})
	})
}

func TestCollectorGetsTheFailureAndTheTracestate(t *testing.T) {
	for state, want := range map[string]string{"vendor=a:1,other=2": "vendor=a:1,other=2", "no equals sign": ""} {
		var r receiver
		r.start(t, ProtocolHTTP)
		tracer, caller := exporting(t, ProtocolHTTP), sampled(1)
		decide(tracer, service.AcquireEvent{Key: "k", Result: service.AcquireGranted, Token: 7, At: start, Trace: caller, TraceState: state})
		e := lockedRun(7, lock.Failed, 3)
		e.Output = "a secret"
		tracer.RunEnded(e)
		tracer.Release(e.Release)
		err := tracer.Close(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		var failed []string
		for _, s := range r.spans {
			if s.TraceState != want || string(s.TraceId) != string(caller[:16]) || strings.Contains(s.String(), e.Output) {
				t.Errorf("got %v", s)
			}
			if s.Status.GetCode() == otlp.Status_STATUS_CODE_ERROR && string(s.ParentSpanId) == string(caller[16:24]) {
				failed = append(failed, s.Name+" links to "+s.Links[0].Attributes[0].Value.GetStringValue())
			}
		}
		if fmt.Sprint(failed) != "[run links to acquire]" {
			t.Errorf("the errors below the caller are %q", failed)
		}
	}
}
