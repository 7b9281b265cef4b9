package metrics

import (
	"testing"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/ticketing-io/ticketing/core/service"
)

// Counts includes buffered events. Its waits are those of granted acquires only, because standbys
// time out for months.
func TestCountsIncludeBufferedEvents(t *testing.T) {
	m := New(Config{})
	for range 3 {
		m.Acquire(&service.AcquireEvent{Result: service.AcquireGranted, Token: 1, Waited: 20 * time.Millisecond}, trace.TraceID{})
	}
	m.Acquire(&service.AcquireEvent{Result: service.AcquireTimedOut, Waited: 2 * time.Second}, trace.TraceID{})
	m.Acquire(&service.AcquireEvent{Result: service.AcquireBusy, Refused: service.RefusedDropped}, trace.TraceID{})
	m.Release(&service.ReleaseEvent{Current: true, End: service.End{Forced: true}})
	m.Release(&service.ReleaseEvent{})
	m.LeaseEnded(&service.LeaseEvent{})
	c := m.Counts()
	if c.Acquires[service.AcquireGranted] != 3 || c.Acquires[service.AcquireTimedOut] != 1 || c.Refusals[service.RefusedDropped] != 1 ||
		c.Released != 1 || c.Expired != 1 {
		t.Errorf("unexpected counts: %+v", c)
	}
	if n := count(m.forced); n != 1 {
		t.Errorf("got %d forced releases, want 1", n)
	}
	if n := len(c.Waits); n == 0 || n != len(c.Bounds)+1 || c.Waits[n-1] != 3 {
		t.Fatalf("got waits %v for bounds %v, want 3 in total", c.Waits, c.Bounds)
	}
	for i, bound := range c.Bounds {
		want := uint64(0)
		if bound >= 0.02 {
			want = 3
		}
		if c.Waits[i] != want {
			t.Errorf("got %d waits of at most %v s, want %d", c.Waits[i], bound, want)
		}
	}
}

// A recorded acquire that waits longer than the last bound counts only in the total.
func TestCountsOfWaitsBeyondTheLastBound(t *testing.T) {
	m := New(Config{})
	m.Acquire(&service.AcquireEvent{Result: service.AcquireGranted, Token: 1, Waited: time.Second}, trace.TraceID{1})
	m.Acquire(&service.AcquireEvent{Result: service.AcquireGranted, Token: 2, Waited: 2000 * time.Hour}, trace.TraceID{2})
	c := m.Counts()
	if n := len(c.Waits); n != len(queueBuckets)+1 || len(c.Bounds) != n-1 || c.Waits[n-1] != 2 || c.Waits[n-2] != 1 {
		t.Errorf("got waits %v for bounds %v, want 1 up to the last bound and 2 in total", c.Waits, c.Bounds)
	}
}
