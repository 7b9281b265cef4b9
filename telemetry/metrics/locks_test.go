package metrics

import (
	"testing"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/ticketing-io/ticketing/core/service"
)

func TestAcquiresAreCountedByOutcome(t *testing.T) {
	for _, test := range []struct {
		result  service.AcquireResult
		outcome string
		waited  bool
	}{
		{service.AcquireGranted, "granted", true},
		{service.AcquireTimedOut, "timeout", true},
		{service.AcquireBusy, "busy", false},
		{service.AcquireCancelled, "cancelled", true},
		{service.AcquireGone, "disconnected", false},
		{service.AcquireExhausted, "exhausted", false},
		{service.AcquireUnknown, "unknown", true},
		{service.AcquireRedirected, "redirected", false},
		{service.AcquireInterrupted, "interrupted", false},
		{service.AcquireReclaimed, "reclaimed", true},
	} {
		m := New(Config{})
		m.Acquire(&service.AcquireEvent{Result: test.result, Waited: time.Second, Position: 3}, trace.TraceID{})
		if value(t, m, "ticketing_acquires_total", test.outcome) != 1 {
			t.Errorf("%s: not counted", test.outcome)
		}
		depth := value(t, m, "ticketing_acquire_queue_depth")
		if !test.waited {
			if depth != 0 {
				t.Errorf("%s: the queue depth was observed", test.outcome)
			}
			continue
		}
		if wait := value(t, m, "ticketing_acquire_wait_seconds", test.outcome); wait != 1 || depth != 1 {
			t.Errorf("%s: got %v waits and %v queue depths, want 1 each", test.outcome, wait, depth)
		}
	}
}

func TestRejectionsAreCountedByReasonAndResource(t *testing.T) {
	for refusal, want := range map[service.Refusal][]string{
		service.RefusedAcquires:    {"at_limit", "acquires"},
		service.RefusedKeys:        {"at_limit", "keys"},
		service.RefusedWaiters:     {"at_limit", "waiters"},
		service.RefusedKeyWaiters:  {"key_limit", "waiters"},
		service.RefusedDraining:    {"draining", "acquires"},
		service.RefusedGracePeriod: {"grace_period", "acquires"},
		service.RefusedNotProposed: {"not_proposed", "acquires"},
	} {
		m := New(Config{})
		m.Acquire(&service.AcquireEvent{Result: service.AcquireBusy, Refused: refusal}, trace.TraceID{})
		total := 0.0
		for _, s := range families(t, m)["ticketing_admission_rejections_total"].GetMetric() {
			total += read(s)
		}
		if value(t, m, "ticketing_admission_rejections_total", want...) != 1 || total != 1 {
			t.Errorf("%v: got %v rejections in total, want one of %v", refusal, total, want)
		}
	}
}

// A grant is counted as released or expired. Its hold time is observed only if it is known.
func TestReleasesAndExpiriesAreCounted(t *testing.T) {
	m := New(Config{})
	m.Release(&service.ReleaseEvent{Current: true, End: service.End{Held: time.Second}})
	m.Release(&service.ReleaseEvent{Current: true}) // granted under an earlier leader
	m.Release(&service.ReleaseEvent{})
	m.LeaseEnded(&service.LeaseEvent{End: service.End{Expired: true, Held: time.Minute, Lag: time.Millisecond}})
	for _, want := range []struct {
		name   string
		labels []string
		value  float64
	}{
		{"ticketing_releases_total", []string{"released"}, 2},
		{"ticketing_releases_total", []string{"not_current"}, 1},
		{"ticketing_hold_seconds", []string{"released"}, 1},
		{"ticketing_hold_seconds", []string{"expired"}, 1},
		{"ticketing_expiries_total", nil, 1},
		{"ticketing_expiry_lag_seconds", nil, 1},
	} {
		if got := value(t, m, want.name, want.labels...); got != want.value {
			t.Errorf("%s%v: got %v, want %v", want.name, want.labels, got, want.value)
		}
	}
}

func TestRenewalsAreCountedByOutcome(t *testing.T) {
	m := New(Config{})
	m.Renewal(&service.RenewEvent{Current: true, Took: time.Millisecond})
	m.Renewal(&service.RenewEvent{Took: time.Second})
	renewed, late := value(t, m, "ticketing_renewals_total", "renewed"), value(t, m, "ticketing_renewals_total", "not_current")
	if renewed != 1 || late != 1 || value(t, m, "ticketing_renewal_seconds") != 2 {
		t.Errorf("got %v renewed and %v not current, want 1 each, and 2 observed times", renewed, late)
	}
}

// A wait of a minute or more without a grant counts as abandoned. Standbys, stopped programs and
// short waits don't.
func TestAbandonedLongWaitsAreCounted(t *testing.T) {
	for _, test := range []struct {
		name  string
		event service.AcquireEvent
		want  float64
	}{
		{"a job that timed out", service.AcquireEvent{Result: service.AcquireTimedOut, Wait: 2 * time.Minute, Waited: 2 * time.Minute}, 1},
		{"a job that cancelled at its own deadline", service.AcquireEvent{Result: service.AcquireCancelled, Wait: time.Minute, Waited: 59500 * time.Millisecond}, 1},
		{"a standby", service.AcquireEvent{Result: service.AcquireTimedOut, Wait: 255 * time.Second, Waited: 255 * time.Second}, 0},
		{"a standby after a change of leader", service.AcquireEvent{Result: service.AcquireTimedOut, Wait: 250 * time.Second, Waited: 250 * time.Second}, 0},
		{"a job with a claim", service.AcquireEvent{Result: service.AcquireTimedOut, Attempt: 2, Wait: time.Hour, Waited: time.Hour}, 1},
		{"a minute minus the time to connect", service.AcquireEvent{Result: service.AcquireTimedOut, Attempt: 1, Wait: 59996 * time.Millisecond, Waited: 59996 * time.Millisecond}, 1},
		{"a fail-over", service.AcquireEvent{Result: service.AcquireInterrupted, Attempt: 1, Wait: time.Hour, Waited: time.Hour}, 0},
		{"a stopped program", service.AcquireEvent{Result: service.AcquireCancelled, Wait: 2 * time.Minute, Waited: time.Minute}, 0},
		{"a short wait", service.AcquireEvent{Result: service.AcquireTimedOut, Wait: 30 * time.Second, Waited: 30 * time.Second}, 0},
		{"a late grant", service.AcquireEvent{Result: service.AcquireGranted, Token: 1, Wait: time.Minute, Waited: time.Minute}, 0},
	} {
		m := New(Config{})
		m.Acquire(&test.event, trace.TraceID{})
		if got := value(t, m, "ticketing_long_waits_abandoned_total"); got != test.want {
			t.Errorf("%s: got %v, want %v", test.name, got, test.want)
		}
	}
}

func TestGateChangesAreCounted(t *testing.T) {
	m := New(Config{})
	m.GateChanged(service.GateWaiters, true)
	m.GateChanged(service.GateWaiters, true)
	m.GateChanged(service.GateWaiters, false)
	rejecting, accepting := value(t, m, "ticketing_admission_transitions_total", "waiters", "rejecting"), value(t, m, "ticketing_admission_transitions_total", "waiters", "accepting")
	if rejecting != 2 || accepting != 1 {
		t.Errorf("got %v changes to rejecting and %v to accepting, want 2 and 1", rejecting, accepting)
	}
}
