package trace

import (
	"go.opentelemetry.io/otel/trace"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// Release is Released without its result.
func (t *Tracer) Release(e *service.ReleaseEvent) { t.Released(e) }

// LeaseEnded is Expired without its result.
func (t *Tracer) LeaseEnded(e *service.LeaseEvent) { t.Expired(e) }

// Released records the end of a released grant, if its acquire was recorded or its caller asks for it. If the grant was
// a run that did not succeed, it returns the ID of the trace that RunEnded has recorded for it.
func (t *Tracer) Released(e *service.ReleaseEvent) (failedRun trace.TraceID) {
	if t == nil || !e.Current || t.unwanted(&e.End, &e.Trace) {
		return failedRun
	}
	return t.grantEnded(request{key: e.Key, namespace: e.Namespace, end: e.End, report: e.Report, state: e.TraceState}, &e.Trace)
}

// Expired is like Released, for an expired grant.
func (t *Tracer) Expired(e *service.LeaseEvent) (failedRun trace.TraceID) {
	var noCaller wire.Trace
	if t == nil || t.unwanted(&e.End, &noCaller) {
		return failedRun
	}
	return t.grantEnded(request{key: e.Key, namespace: e.Namespace, end: e.End}, &noCaller)
}

// unwanted is the quick test that rules out the ends of most grants.
func (t *Tracer) unwanted(e *service.End, from *wire.Trace) bool {
	return !e.Job && *from == (wire.Trace{}) && t.unrecorded(e.Token)
}

// grantEnded decides which spans the end of a grant gets. q has the facts of the end.
func (t *Tracer) grantEnded(q request, from *wire.Trace) (failedRun trace.TraceID) {
	token := q.end.Token
	spans, known := t.spansOf(token)
	t.place(&q, spans, known, from)
	parent := q.parent
	spans = q.grant
	q.reason = ReasonLinked
	if !spans.acquire.valid() {
		q.reason = ReasonCaller
	}

	if q.reason == ReasonLinked || parent.valid() && t.within(&t.callers, callerRate) {
		spans.end = t.salt.end(token).below(parent)
		q.id = spans.end
		t.enqueue(q)
	}
	if known || spans.end.valid() {
		t.held.remove(token)
		t.ended.set(token, spans)
	}

	failed, _ := t.failed.get(token)
	return failed.end.trace
}

// place sets the parent, the tracestate and the links of the end of a grant or a run. spans and known are the results of
// spansOf. It reports whether the request belongs to a trace that is not sampled.
func (t *Tracer) place(q *request, spans grantSpans, known bool, from *wire.Trace) (declined bool) {
	parent, declined := t.caller(from)
	if !known && (declined || parent.valid()) {
		spans = grantSpans{} // the caller has decided about the acquire, too
	}
	leftTrace := spans.caller.valid() && parent.trace != spans.caller.trace
	if leftTrace {
		parent = spans.caller
	}
	if leftTrace || q.state == "" {
		q.state = spans.state
	}
	spans.state = ""
	q.parent, q.grant = parent, spans
	return declined
}

// ending returns how a grant ended. It is zero if its holder released it without a report.
func (q *request) ending() lock.Report {
	switch {
	case q.end.Expired:
		return lock.Report{Ending: lock.Lost}
	case q.end.Forced:
		return lock.Report{Ending: lock.Revoked}
	}
	return q.report
}
