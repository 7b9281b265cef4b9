package metrics

import (
	"strings"
	"testing"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/ticketing-io/ticketing/core/service"
)

func TestTeamCanGraphItsOwnLocks(t *testing.T) {
	m := New(Config{})
	orders := &service.Namespace{Prefix: "order:"}
	m.Watch(Sources{
		Namespaces:   func() []service.NamespaceUse { return []service.NamespaceUse{{Namespace: orders}} },
		LongestWaits: func() map[string]time.Duration { return map[string]time.Duration{"order:": 4 * time.Second} },
	})
	for _, e := range []service.AcquireEvent{
		{Namespace: orders, Result: service.AcquireGranted, Token: 1, Waited: 200 * time.Millisecond},
		{Namespace: orders, Result: service.AcquireGranted, Token: 2, Waited: time.Hour, StoodBy: true},
		{Namespace: orders, Result: service.AcquireTimedOut, Waited: time.Second},
		{Namespace: orders, Result: service.AcquireTimedOut, Wait: time.Second},
		{Namespace: orders, Result: service.AcquireTimedOut, Wait: time.Hour, StoodBy: true},
		{Result: service.AcquireCancelled},
	} {
		m.Acquire(&e, trace.TraceID{})
	}
	m.AttemptRefused(&service.AcquireEvent{Namespace: orders, Result: service.AcquireBusy, Refused: service.RefusedKeys})
	m.Release(&service.ReleaseEvent{Namespace: orders, Current: true, End: service.End{Held: 5 * time.Second}})
	for range 4 {
		m.LeaseEnded(&service.LeaseEvent{Namespace: orders, End: service.End{Held: 48 * time.Hour}})
	}
	m.Renewal(&service.RenewEvent{Late: &service.LateRequest{Namespace: orders, First: true}})
	for _, late := range []*service.LateRequest{nil, {Namespace: orders}, {Namespace: orders, First: true}, {Namespace: orders, First: true, Job: true}} {
		m.Release(&service.ReleaseEvent{Late: late})
	}

	text := scrape(t, m, "text/plain").Body.String()
	for _, want := range []string{
		`acquires_total{outcome="granted",prefix="order:*"} 2`, `acquires_total{outcome="timeout",prefix="order:*"} 3`,
		`failures_total{prefix="order:*",reason="failed_try"} 1`, `failures_total{prefix="order:*",reason="timeout"} 1`,
		`acquires_total{outcome="cancelled",prefix="*"} 1`, `acquires_total{outcome="timeout",prefix="*"} 0`,
		`acquires_total{outcome="busy",prefix="order:*"} 0`, `rejections_total{prefix="order:*",reason="busy"} 1`,
		`expiries_total{prefix="order:*"} 4`, `lost_locks_total{prefix="order:*"} 2`, `lost_locks_total{prefix="*"} 0`,
		`wait_duration_seconds_bucket{prefix="order:*",le="0.1"} 0`, `wait_duration_seconds_bucket{prefix="order:*",le="0.25"} 1`,
		`wait_duration_seconds_count{prefix="order:*"} 1`, `wait_seconds_count{prefix="order:*"} 2`,
		`hold_duration_seconds_bucket{prefix="order:*",le="5"} 1`, `hold_duration_seconds_bucket{prefix="order:*",le="+Inf"} 5`,
		`wait_duration_seconds_sum{prefix="order:*"} 0.2`,
		`longest_wait_seconds{prefix="order:*"} 4`, `longest_wait_seconds{prefix="*"} 0`,
	} {
		if !strings.Contains(text, "ticketing_namespace_"+want+"\n") {
			t.Errorf("missing: %s", want)
		}
	}
	if got := value(t, m, "ticketing_admission_rejections_total", "at_limit", "keys"); got != 1 || m.Counts().Retried != 1 {
		t.Errorf("got %v rejections, want the attempt that was retried", got)
	}
}
