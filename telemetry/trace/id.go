package trace

import (
	"encoding/binary"

	"go.opentelemetry.io/otel/trace"
)

// salt makes the IDs of different clusters unique, so that they can use the same collector.
type salt uint64

// Purposes of the hashes of a token.
const (
	acquireHigh = iota + 1
	acquireLow
	acquireRoot
	endHigh
	endLow
	endRoot
	runHigh
	runLow
	runRoot
)

// The numbers of the spans whose IDs derive from the end of a grant.
const (
	holdChild = iota + 1
	lostChild
)

// id identifies a trace by its ID and that of its root span.
type id struct {
	trace trace.TraceID
	span  trace.SpanID
}

func (i id) valid() bool { return i.span != trace.SpanID{} && i.trace != trace.TraceID{} }

// below moves a span into the trace of its parent, if it has one.
func (i id) below(parent id) id {
	if parent.valid() {
		i.trace = parent.trace
	}
	return i
}

// acquire returns the ID of the acquire that was granted with token. It depends only on the token,
// so that the trace of the grant's end can link to it, even on another node.
func (s salt) acquire(token uint64) id {
	return newID(s.mix(token, acquireHigh), s.acquireLow(token), s.mix(token, acquireRoot))
}

// acquireLow returns the lower half of an acquire's trace ID. It decides whether the acquire is
// sampled.
func (s salt) acquireLow(token uint64) uint64 { return s.mix(token, acquireLow) }

// end returns the ID of the release or expiry that ends the grant with token.
func (s salt) end(token uint64) id {
	return newID(s.mix(token, endHigh), s.mix(token, endLow), s.mix(token, endRoot))
}

// run returns the ID of the span that covers the run with token, unless its client has chosen one.
func (s salt) run(token uint64) id {
	return newID(s.mix(token, runHigh), s.mix(token, runLow), s.mix(token, runRoot))
}

func newID(high, low, span uint64) (i id) {
	binary.BigEndian.PutUint64(i.trace[:8], high)
	binary.BigEndian.PutUint64(i.trace[8:], low)
	binary.BigEndian.PutUint64(i.span[:], span|1) // an ID of zeros is invalid
	return i
}

// mix hashes a token for one purpose. It hashes the token before it adds the purpose. Otherwise,
// the hashes of neighboring tokens for different purposes could be equal.
func (s salt) mix(token, use uint64) uint64 { return splitmix64(splitmix64(token+uint64(s)) + use) }

// splitmix64 is the finalizer of the SplitMix64 generator. Each bit of the result depends on all
// bits of z.
func splitmix64(z uint64) uint64 {
	z += 0x9e3779b97f4a7c15
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

// ratio is the sample ratio as an upper bound for the upper 63 bits of the lower half of a trace
// ID.
type ratio uint64

// newRatio converts a ratio from 0 to 1.
func newRatio(fraction float64) ratio {
	const all = 1 << 63
	switch {
	case fraction <= 0:
		return 0
	case fraction >= 1:
		return all
	}
	return ratio(fraction * all)
}

// samples reports whether a trace with this lower half of its ID is sampled. It decides like the
// sampler of the OpenTelemetry SDK, so that all participants of a trace agree.
func (r ratio) samples(low uint64) bool { return ratio(low>>1) < r }

// Text returns a trace ID in hexadecimal, or "" for the zero ID.
func Text(id trace.TraceID) string {
	if id == (trace.TraceID{}) {
		return ""
	}
	return id.String()
}
