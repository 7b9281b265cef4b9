package trace

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	otlp "go.opentelemetry.io/proto/otlp/trace/v1"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

func failedRun(token uint64) *service.ReleaseEvent {
	return &service.ReleaseEvent{
		Key: "k", Current: true, End: service.End{Token: token, Job: true, At: start.Add(time.Minute), Held: time.Minute},
		Report: lock.Report{Ending: lock.Failed, Code: 3},
	}
}

// Sampling is off and the call has no trace, so only the failure can cause a span.
func TestEachRunThatDidNotSucceedIsAnError(t *testing.T) {
	reported := func(ending lock.Ending, code uint32) func(*service.ReleaseEvent) {
		return func(e *service.ReleaseEvent) { e.Report = lock.Report{Ending: ending, Code: code} }
	}
	for i, c := range []struct {
		change func(*service.ReleaseEvent)
		want   string
	}{
		{reported(lock.Failed, 3), "error.type=failed process.exit.code=3 work.exit_code=3 work.outcome=failed"},
		{reported(lock.Signalled, 9), "error.type=signalled process.exit.code=137 work.signal=9 work.outcome=signalled"},
		{reported(lock.Interrupted, 15), "error.type=interrupted process.exit.code=143 work.outcome=interrupted"},
		{reported(lock.TimedOut, 0), "error.type=timed_out work.outcome=timed_out"},
		{func(e *service.ReleaseEvent) { e.Expired = true }, "error.type=lost work.outcome=lost"},
		{func(e *service.ReleaseEvent) { e.Forced = true }, "error.type=revoked work.outcome=revoked"},
		{reported(lock.Succeeded, 0), ""},
		{reported(lock.CutShort, 0), ""},
		{reported(0, 0), ""},
		{func(e *service.ReleaseEvent) { e.Job = false }, ""},
	} {
		e, id := failedRun(7), ""
		c.change(e)
		list := record(t, Config{}, func(tracer *Tracer) {
			if e.Expired {
				id = Text(tracer.Expired(&service.LeaseEvent{Key: e.Key, End: e.End}))
			} else {
				id = Text(tracer.Released(e))
			}
		})
		if c.want == "" {
			if len(list) > 0 || id != "" {
				t.Errorf("case %d: got %d traces and the ID %q", i, len(list), id)
			}
			continue
		}
		want := "run 0s–1m0s key=k sampling_reason=failed token=7 " + c.want + " !\n"
		if len(list) != 1 || show(list[0]) != want || list[0].ID.String() != id {
			t.Errorf("case %d: got %+v with the ID %q, want %s", i, list, id, want)
		}
	}
}

func TestFailedRunsHaveARateLimitOfTheirOwn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		record(t, Config{}, func(tracer *Tracer) {
			for range callerRate {
				decide(tracer, service.AcquireEvent{Result: service.AcquireTimedOut, Trace: sampled(1)})
			}
			for token := range uint64(callerRate + 5) {
				tracer.Release(failedRun(token + 1))
			}
			if got := tracer.Recorded(ReasonFailed); got != callerRate || tracer.Limited() != 5 {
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
		e := failedRun(7)
		e.Output = "a secret"
		tracer.Release(e)
		if err := tracer.Close(t.Context()); err != nil {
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

func TestWaitAndPlaceAttributes(t *testing.T) {
	for _, hashed := range []bool{false, true} {
		list := record(t, Config{Sample: 1, Address: "locks.example:5225", HashKeys: hashed}, func(tracer *Tracer) {
			decide(tracer, service.AcquireEvent{
				Result: service.AcquireTimedOut, Wait: time.Hour, Waited: 12 * time.Second, Namespace: &service.Namespace{Prefix: "web/"},
			})
		})
		got := map[string]string{}
		for _, a := range list[0].Spans[0].Attributes {
			got[string(a.Key)] = a.Value.String()
		}
		right := got["ticketing.wait_limit_s"] == "3600" && got["ticketing.waited_s"] == "12" && got["server.address"] == "locks.example"
		if !right || got["server.port"] != "5225" || (got["ticketing.namespace"] == "web/") == hashed {
			t.Errorf("with hashed keys %t: got %v", hashed, got)
		}
	}
}
