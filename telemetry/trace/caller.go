package trace

import (
	"encoding/binary"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/ticketing-io/ticketing/core/wire"
)

// Callers says what the sampling decision of a request's caller means.
type Callers uint8

const (
	// FollowCallers lets the caller decide instead of the ratio.
	FollowCallers Callers = iota
	// IgnoreCallers applies the ratio to the caller's trace ID instead.
	IgnoreCallers
	// OnlyCallers is FollowCallers, but all other traces stay in memory.
	OnlyCallers
)

// callerRate is how many requests per second are recorded because their callers ask for it. So callers
// cost no more than the default ratio does at 100,000 acquires per second.
const callerRate = 1000

// caller returns the span that sent a request, if that is sampled. declined means that the request
// belongs to a trace that is not.
func (t *Tracer) caller(c *wire.Trace) (parent id, declined bool) {
	if *c == (wire.Trace{}) { // most requests
		return id{}, false
	}
	parent = idOf(c)
	if !parent.valid() {
		return id{}, false
	}
	sampled := isSampled(c)
	if t.config.Callers == IgnoreCallers {
		sampled = t.ratio.samples(binary.BigEndian.Uint64(parent.trace[8:]))
	}
	if !sampled {
		return id{}, true
	}
	return parent, false
}

func idOf(c *wire.Trace) id { return id{trace.TraceID(c[:16]), trace.SpanID(c[16:24])} }

func isSampled(c *wire.Trace) bool { return trace.TraceFlags(c[24]).IsSampled() }

// rate counts the traces of one kind in the current second. It is guarded by the service's lock.
type rate struct {
	second   time.Time
	inSecond int
}

// within counts a trace, and reports whether a limit per second allows it.
func (t *Tracer) within(r *rate, limit int) bool {
	if now := time.Now(); now.Sub(r.second) >= time.Second {
		r.second, r.inSecond = now, 0
	}
	if r.inSecond == limit {
		t.limited.Add(1)
		return false
	}
	r.inSecond++
	return true
}

// Limited returns how many runs, expiries, losses, and requests that their callers had sampled, exceeded the rate limit.
func (t *Tracer) Limited() uint64 {
	if t == nil {
		return 0
	}
	return t.limited.Load()
}
