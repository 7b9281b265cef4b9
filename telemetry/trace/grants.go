package trace

import "github.com/ticketing-io/ticketing/core/wire"

// grantsKept is how many current grants the tracer remembers at least, and how many ended ones. It keeps
// at most twice as many. It treats a forgotten grant like one of an earlier leader.
const grantsKept = 8192

// grantSpans are the spans of a grant. Those that are not recorded are zero.
type grantSpans struct {
	caller, acquire, end id
	state                string     // the caller's tracestate, until the grant ends
	run                  wire.Trace // the span that its client has chosen for the run
}

// grants maps tokens to spans. It forgets the older half when the newer one is full.
type grants struct{ newer, older map[uint64]grantSpans }

func (g *grants) get(token uint64) (spans grantSpans, known bool) {
	if spans, known = g.newer[token]; !known {
		spans, known = g.older[token]
	}
	return spans, known
}

// has is get without the copy of the spans.
func (g *grants) has(token uint64) bool {
	_, newer := g.newer[token]
	_, older := g.older[token]
	return newer || older
}

func (g *grants) set(token uint64, spans grantSpans) {
	if g.newer == nil || len(g.newer) == grantsKept {
		g.older, g.newer = g.newer, make(map[uint64]grantSpans)
	}
	g.newer[token] = spans
}

func (g *grants) remove(token uint64) {
	delete(g.newer, token)
	delete(g.older, token)
}

// spansOf returns the spans of a current grant. If the tracer doesn't know it, the ratio has decided.
func (t *Tracer) spansOf(token uint64) (spans grantSpans, known bool) {
	if spans, known = t.held.get(token); !known && t.ratio.samples(t.salt.acquireLow(token)) {
		spans.acquire = t.salt.acquire(token)
	}
	return spans, known
}

// unrecorded reports whether the tracer doesn't know a current grant, and the ratio has left it out.
func (t *Tracer) unrecorded(token uint64) bool {
	return !t.held.has(token) && !t.ratio.samples(t.salt.acquireLow(token))
}
