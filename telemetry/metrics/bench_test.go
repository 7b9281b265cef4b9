package metrics

import (
	"strconv"
	"testing"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/ticketing-io/ticketing/core/service"
)

// BenchmarkAcquireRelease measures the cost that metrics add under the service's lock: a few
// hundred nanoseconds for an acquire and its release.
func BenchmarkAcquireRelease(b *testing.B) {
	for _, bench := range []struct {
		name      string
		trace     trace.TraceID
		namespace *service.Namespace
	}{{"untraced", trace.TraceID{}, nil}, {"traced", trace.TraceID{1}, nil}, {"namespaces", trace.TraceID{}, &service.Namespace{Prefix: "billing/"}}} {
		b.Run(bench.name, func(b *testing.B) {
			m := New(Config{})
			for i := range 99 {
				m.countsOf(&service.Namespace{Prefix: strconv.Itoa(i)})
			}
			granted := &service.AcquireEvent{Key: "k", Result: service.AcquireGranted, Token: 1, Namespace: bench.namespace}
			released := &service.ReleaseEvent{Key: "k", Current: true, Namespace: bench.namespace}
			for i := range b.N {
				granted.Waited = time.Duration(i%1000) * time.Microsecond
				released.Held = time.Duration(i%1000) * time.Millisecond
				m.Acquire(granted, bench.trace)
				m.Release(released)
			}
		})
	}
}
