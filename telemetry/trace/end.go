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

// Expired is like Released, for an expired grant. Within a rate limit, it records every expiry that is not the end of
// a run, and returns the ID of its trace.
func (t *Tracer) Expired(e *service.LeaseEvent) trace.TraceID {
	var noCaller wire.Trace
	if t == nil {
		return trace.TraceID{}
	}
	return t.grantEnded(request{key: e.Key, namespace: e.Namespace, end: e.End}, &noCaller)
}

// unwanted is the quick test that rules out the ends of most grants.
func (t *Tracer) unwanted(e *service.End, from *wire.Trace) bool {
	return !e.Job && *from == (wire.Trace{}) && t.unrecorded(e.Token)
}

// grantEnded decides which spans the end of a grant gets. q has the facts of the end. It returns the trace of an
// expiry or a failed run.
func (t *Tracer) grantEnded(q request, from *wire.Trace) trace.TraceID {
	token := q.end.Token
	spans, known := t.spansOf(token)
	t.place(&q, spans, known, from)
	recorded := t.sampleEnd(&q)
	if recorded {
		t.recordEnd(&q, known)
	}

	spans = q.grant
	staysInMemory := q.reason == ReasonExpired && t.config.Callers == OnlyCallers // so a waiter must not link to it
	if !staysInMemory {
		spans.end = q.id
	}
	if known || spans.end.valid() {
		t.held.remove(token)
		t.ended.set(token, spans)
	}

	if q.mayBeLost() {
		return q.id.trace
	}
	failed, _ := t.failed.get(token)
	return failed.end.trace
}

// mayBeLost reports whether the end of a grant can be followed by Lost.
func (q *request) mayBeLost() bool { return q.end.Expired && !q.end.Job }

// sampleEnd decides whether and why the end of a grant is recorded.
func (t *Tracer) sampleEnd(q *request) (recorded bool) {
	switch {
	case q.grant.acquire.valid():
		q.reason = ReasonLinked
		return true
	case q.parent.valid():
		q.reason = ReasonCaller
		return t.within(&t.callers, callerRate)
	case q.mayBeLost():
		q.reason = ReasonExpired
		return t.within(&t.expiries, lossRate)
	}
	return false
}

// recordEnd records the end of a grant and its hold. known is the result of spansOf.
func (t *Tracer) recordEnd(q *request, known bool) {
	q.id = t.salt.end(q.end.Token).below(q.parent)
	spans := grantSpans{caller: q.grant.caller, end: q.id, state: q.state}
	if known { // otherwise the acquire's span may not exist, so it can't be a parent
		spans.acquire = q.grant.acquire
	}
	q.anchor = anchorOf(spans, q.parent)
	q.endsHold = !q.end.Job && q.end.Held > 0
	if q.mayBeLost() {
		t.expired.set(q.end.Token, spans)
	}
	t.enqueue(*q)
}

// place sets the parent, the tracestate and the links of the end of a grant or a run. spans and known are the results of
// spansOf. It reports whether the request belongs to a trace that is not sampled.
func (t *Tracer) place(q *request, spans grantSpans, known bool, from *wire.Trace) (declined bool) {
	parent, declined := t.caller(from)
	if !known && (declined || parent.valid()) {
		spans = grantSpans{} // the caller has decided about the acquire, too
	}
	if declined {
		q.unsampled = idOf(from).trace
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
