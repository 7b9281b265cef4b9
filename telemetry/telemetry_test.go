package telemetry

import (
	"log/slog"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/logs"
	"github.com/ticketing-io/ticketing/telemetry/metrics"
)

func setup(t *testing.T, env string, change func(*config.Config)) *Telemetry {
	t.Helper()
	c := config.Default()
	if change != nil {
		change(&c)
	}
	set, err := Setup(t.Context(), Config{Node: c, Env: func(name string) (string, bool) {
		set, value, _ := strings.Cut(env, "=")
		if set != name {
			return "", false
		}
		return value, true
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := set.Shutdown(t.Context()); err != nil {
			t.Error(err)
		}
	})
	return set
}

// scrape returns the metrics in the OpenMetrics format, which includes exemplars.
func scrape(t *Telemetry) string {
	t.Watch(metrics.Sources{})
	req := httptest.NewRequest("GET", "/metrics", nil)
	req.Header.Set("Accept", "application/openmetrics-text; version=1.0.0")
	rec := httptest.NewRecorder()
	t.Metrics().ServeHTTP(rec, req)
	return rec.Body.String()
}

// The exemplar of a slow acquire leads to its trace. A second node in the same process records
// nothing.
func TestExemplarOfSlowAcquireLinksToItsTrace(t *testing.T) {
	unsampled := func(c *config.Config) { c.Trace.Sample = 0 } // so that only slowness can be the reason
	one, other := setup(t, "", unsampled), setup(t, "", unsampled)
	answered := one.Service().AcquireDecided(&service.AcquireEvent{
		Key: "k", Owner: 1, Result: service.AcquireGranted, Token: 5, At: time.Now().Add(-3 * time.Second), Waited: 3 * time.Second,
	})
	if answered == nil {
		t.Fatal("the slow acquire was not recorded")
	}
	answered()
	for len(one.Traces().Recent()) == 0 {
		runtime.Gosched()
	}
	id := one.Traces().Recent()[0].ID.String()
	text := scrape(one)
	for _, want := range []string{`ticketing_acquires_total{outcome="granted"} 1`, `trace_id="` + id + `"`, `ticketing_traces_recorded_total{reason="slow"} 1`} {
		if !strings.Contains(text, want) {
			t.Errorf("missing in metrics: %s", want)
		}
	}
	if text := scrape(other); !strings.Contains(text, `ticketing_acquires_total{outcome="granted"} 0`) || len(other.Traces().Recent()) != 0 {
		t.Error("the other node counted or recorded the acquire")
	}
}

// Single servers that start at the same time grant the same tokens. Their trace IDs must differ,
// because they may export to the same collector. The nodes of a cluster must derive the same IDs,
// so that they can link to each other's traces.
func TestTraceIDsDifferBetweenServersButNotWithinACluster(t *testing.T) {
	idOf := func(change func(*config.Config)) string {
		set := setup(t, "OTEL_TRACES_SAMPLER=always_on", change)
		id, _ := set.tracer.Acquire(&service.AcquireEvent{Result: service.AcquireGranted, Token: 5})
		return id.String()
	}
	if one, other := idOf(nil), idOf(nil); one == other {
		t.Error("two single servers derive the same trace ID")
	}
	node := func(id string) func(*config.Config) {
		return func(c *config.Config) {
			c.Cluster.NodeID, c.Cluster.Members = id, []config.Member{{ID: "a", Raft: "a:5226"}, {ID: "b", Raft: "b:5226"}}
		}
	}
	if idOf(node("a")) != idOf(node("b")) {
		t.Error("two nodes of a cluster derive different trace IDs")
	}
}

// An acquire with an unknown outcome is logged with its trace ID. One that timed out is not
// logged.
func TestAcquireWithUnknownOutcomeIsLoggedWithTraceID(t *testing.T) {
	var log strings.Builder
	set, err := Setup(t.Context(), Config{
		Node: config.Default(), Logger: logs.New(&log, config.LogText, slog.LevelInfo), Env: func(string) (string, bool) { return "", false },
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, result := range []service.AcquireResult{service.AcquireUnknown, service.AcquireTimedOut} {
		if answered := set.Service().AcquireDecided(&service.AcquireEvent{Key: "k\n", Owner: 7, Result: result, At: time.Now(), Waited: time.Minute}); answered != nil {
			answered()
		}
	}
	if err := set.Shutdown(t.Context()); err != nil {
		t.Error(err)
	}
	id := set.Traces().Slowest("unknown")[0].ID.String()
	if text := log.String(); strings.Count(text, "\n") != 1 || !strings.Contains(text, `key="k\n" owner=7 outcome=unknown`) || !strings.Contains(text, "trace_id="+id) {
		t.Errorf("want one line with trace_id=%s, got log:\n%s", id, text)
	}
}

// OTEL_SDK_DISABLED turns off traces, but not metrics.
func TestTracingCanBeTurnedOff(t *testing.T) {
	off := setup(t, "OTEL_SDK_DISABLED=true", func(c *config.Config) { c.Trace.Sample = 1 })
	o := off.Service()
	if o.AcquireDecided(&service.AcquireEvent{Result: service.AcquireUnknown, Waited: time.Minute}) != nil || off.Traces() != nil {
		t.Error("a trace was recorded")
	}
	o.ReleaseDecided(&service.ReleaseEvent{Current: true, End: service.End{Token: 1}})
	o.LeaseEnded(&service.LeaseEvent{End: service.End{Token: 2}})
	o.GateChanged(service.GateKeys, true)
	text := scrape(off)
	for _, want := range []string{`ticketing_acquires_total{outcome="unknown"} 1`, `ticketing_releases_total{outcome="released"} 1`, `ticketing_expiries_total 1`} {
		if !strings.Contains(text, want) {
			t.Errorf("missing in metrics: %s", want)
		}
	}
	if off.Replica() != nil {
		t.Error("a single server has Raft metrics")
	}
	if setup(t, "", func(c *config.Config) { c.Cluster.NodeID = "n1" }).Replica() == nil {
		t.Error("a cluster node has no Raft metrics")
	}
}

func TestInvalidVariableIsLoggedAndItsDefaultUsed(t *testing.T) {
	var log strings.Builder
	set, err := Setup(t.Context(), Config{
		Node: config.Default(), Logger: slog.New(slog.NewTextHandler(&log, nil)),
		Env: func(name string) (string, bool) {
			return map[string]string{"OTEL_TRACES_SAMPLER": "sometimes"}[name], name == "OTEL_TRACES_SAMPLER"
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := set.Shutdown(t.Context()); err != nil {
		t.Error(err)
	}
	if !strings.Contains(log.String(), "OTEL_TRACES_SAMPLER") || set.Traces() == nil {
		t.Errorf("want a warning about OTEL_TRACES_SAMPLER and tracing enabled, got log:\n%s", &log)
	}
}
