package telemetry

import (
	"encoding/binary"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// deafClient is a connection that ignores its answers.
type deafClient struct{}

func (deafClient) Deliver(service.Answer)        {}
func (deafClient) Flush()                        {}
func (deafClient) Leader(string)                 {}
func (deafClient) End(service.EndReason, string) {}

func startService(t testing.TB, o service.Observer) (*service.Service, *service.Session) {
	s := service.New(local.New(1), service.Config{Limits: service.DefaultLimits(), Observer: o, Profile: true})
	t.Cleanup(s.Close)
	return s, s.Open(deafClient{}, lock.Holder{Name: "web-1"})
}

// unsampled returns telemetry that hashes keys and samples nothing. The caller must shut it down.
func unsampled(t testing.TB, log *slog.Logger) *Telemetry {
	node := config.Default()
	node.Trace.Sample, node.Trace.HashKeys = 0, true
	set, err := Setup(t.Context(), Config{Node: node, Logger: log, Env: func(string) (string, bool) { return "", false }})
	if err != nil {
		t.Fatal(err)
	}
	return set
}

func TestLostLockIsFoundAmongAThousandExpiries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		set := unsampled(t, slog.New(slog.NewTextHandler(&log, nil)))
		s, c := startService(t, set.Service())
		job := wire.Fields{Claim: wire.Claim{1}, Attempt: 1, Options: wire.Options{Job: true}}
		s.Acquire(c, service.Acquire{Key: "backup", Lease: time.Second, Ext: &job})
		for token := 2; token <= 1000; token++ {
			s.Acquire(c, service.Acquire{Key: fmt.Sprint("order:", token), Lease: time.Second})
		}
		<-time.After(1500 * time.Millisecond)
		s.Renew(c, "order:1000", 1000, time.Second)
		s.Release(c, "order:1000", 1000)
		s.Release(c, "backup", 1)
		if err := set.Shutdown(t.Context()); err != nil {
			t.Fatal(err)
		}

		counters := scrape(set)
		for _, want := range []string{
			`namespace_expiries_total{prefix="*"} 1000.0`, `namespace_lost_locks_total{prefix="*"} 1.0`,
			`traces_recorded_total{reason="expired"} 100.0`, `traces_recorded_total{reason="lost"} 1.0`, `traces_rate_limited_total 899.0`,
		} {
			if !strings.Contains(counters, want) {
				t.Errorf("missing in metrics: %s", want)
			}
		}
		text := log.String()
		loss := "fencing_token=1000 lease=1s held=1s request=renew late_by=500ms trace_id=" + set.Traces().Recent()[0].ID.String()
		for part, want := range map[string]int{`WARN msg="lock lost`: 1, loss: 1, "job run failed": 1, "fencing_token=1 ": 0, "order:": 0} {
			if got := strings.Count(text, part); got != want {
				t.Errorf("got %q %d times, want %d, in\n%s", part, got, want, text)
			}
		}
		if lines := strings.Count(text, `WARN msg="lease expired`); lines < 10 || lines > 20 || !strings.Contains(text, "further leases expired") {
			t.Errorf("want a few expiries and the number of the others, got\n%s", text)
		}
	})
}

// lockAndRelease returns a function that uses one lock as a library does.
func lockAndRelease(t testing.TB, o service.Observer) func() {
	s, c := startService(t, o)
	s.Extend(c)
	x, token := wire.Fields{Attempt: 1}, uint64(0)
	return func() {
		token++
		binary.BigEndian.PutUint64(x.Claim[:], token)
		s.Acquire(c, service.Acquire{Key: "order:1", Wait: time.Second, Lease: time.Minute, Ext: &x})
		s.Release(c, "order:1", token)
	}
}

func TestTelemetryAllocatesNothingForAnUntracedLock(t *testing.T) {
	set := unsampled(t, nil)
	defer set.Shutdown(t.Context())
	with := testing.AllocsPerRun(1000, lockAndRelease(t, set.Service()))
	without := testing.AllocsPerRun(1000, lockAndRelease(t, nil))
	if released := set.Counts().Released; with > without || released < 1000 {
		t.Errorf("got %v allocations for each of %d locks, and %v without telemetry", with, released, without)
	}
}

// BenchmarkUntracedLock measures the service together with its metrics and tracer.
func BenchmarkUntracedLock(b *testing.B) {
	set := unsampled(b, nil)
	defer set.Shutdown(b.Context())
	use := lockAndRelease(b, set.Service())
	b.ReportAllocs()
	for b.Loop() {
		use()
	}
}

func TestTheTelemetrySaysWhatHappenedToALostLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		set := unsampled(t, slog.New(slog.NewTextHandler(&log, nil)))
		s, c := startService(t, set.Service())
		s.Acquire(c, service.Acquire{Key: "current", Lease: time.Minute})
		s.Acquire(c, service.Acquire{Key: "expired", Lease: 2 * time.Second})
		<-time.After(5 * time.Second)
		s.ReleaseWith(c, 1, "current", 1, &wire.Fields{GaveUp: true, Idle: time.Second})
		s.ReleaseWith(c, 2, "expired", 2, &wire.Fields{GaveUp: true, Idle: 4 * time.Second})
		if err := set.Shutdown(t.Context()); err != nil {
			t.Fatal(err)
		}

		all := log.String() + scrape(set)
		for _, recorded := range set.Traces().Recent() {
			all += recorded.Spans[0].Error
		}
		for _, want := range []string{
			`namespace_lost_locks_total{prefix="*"} 1.0`, `namespace_given_up_locks_total{prefix="*"} 1.0`,
			"lock lost: its holder gave it up", "late_by=3s work_ended_in_time=true",
			"the holder could not renew the lock", "the holder had finished or abandoned its work before the expiry",
		} {
			if !strings.Contains(all, want) {
				t.Errorf("missing: %s", want)
			}
		}
	})
}

// reportedAfter returns the log, and the errors and attributes of the spans, after a client has used the service.
func reportedAfter(t *testing.T, use func(*service.Service, *service.Session)) (logged, traced string) {
	var log strings.Builder
	set := unsampled(t, slog.New(slog.NewTextHandler(&log, nil)))
	use(startService(t, set.Service()))
	if err := set.Shutdown(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, recorded := range set.Traces().Recent() {
		root := recorded.Spans[0]
		traced += fmt.Sprintf("%s (%s):", root.Name, root.Error)
		for _, a := range root.Attributes {
			if name, found := strings.CutPrefix(string(a.Key), "ticketing.loss_"); found {
				traced += " " + name + "=" + a.Value.String()
			}
		}
		traced += ";"
	}
	return log.String(), traced
}

func TestTheReasonForALossIsLoggedOnceAndTracedWithTheLoss(t *testing.T) {
	const (
		explained = "a holder has reported why it lost its lock"
		fields    = "reason=stalled reason_lasted=4.5s"
		inSpan    = "): reason=stalled reason_s=4.5;"
	)
	for name, c := range map[string]struct {
		isJob, hasExpired, renewsFirst bool
		line, span                     string
	}{
		"given up":           {line: "lock lost: its holder gave it up", span: "its process stood still" + inSpan},
		"expired":            {hasExpired: true, line: "lock lost: its holder's request", span: "the lock" + inSpan},
		"renewed too late":   {hasExpired: true, renewsFirst: true, line: explained, span: "the lock):;"},
		"a run was given up": {isJob: true, line: "job run failed", span: "run (the run failed" + inSpan},
		"a run has expired":  {isJob: true, hasExpired: true, line: explained, span: "run expired):;"},
	} {
		synctest.Test(t, func(t *testing.T) {
			logged, traced := reportedAfter(t, func(s *service.Service, client *service.Session) {
				terms := wire.Fields{Claim: wire.Claim{1}, Attempt: 1, Options: wire.Options{Job: c.isJob}}
				s.Acquire(client, service.Acquire{Key: "k", Lease: time.Second, Ext: &terms})
				if c.hasExpired {
					<-time.After(5 * time.Second)
				}
				if c.renewsFirst {
					s.Renew(client, "k", 1, time.Second)
				}
				x := wire.Fields{GaveUp: true, Loss: wire.LossStalled, LossTime: 4500 * time.Millisecond}
				x.Outcome = wire.OutcomeFailed
				s.ReleaseWith(client, 2, "k", 1, &x)
			})
			_, rest, _ := strings.Cut(logged, c.line)
			line, _, _ := strings.Cut(rest, "\n")
			if !strings.Contains(line, fields) || strings.Count(logged, "reason") != 2 {
				t.Errorf("%s: want the reason only in the line %q, got\n%s", name, c.line, logged)
			}
			if !strings.Contains(traced, c.span) {
				t.Errorf("%s: want %q in %q", name, c.span, traced)
			}
		})
	}
}
