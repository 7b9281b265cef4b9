package trace

import (
	"go.opentelemetry.io/otel/trace"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// OutcomeRunFailed is the Trace.Outcome of a run that did not succeed.
const OutcomeRunFailed = "run_failed"

// signalExit plus the number of a signal is the exit code that shells and "ticketing run" report for it.
const signalExit = 128

// runErrors describes the endings of a run that are errors.
var runErrors = map[lock.Ending]string{
	lock.Failed:      "the run failed",
	lock.Signalled:   "a signal ended the run",
	lock.TimedOut:    "the run reached its time limit",
	lock.Interrupted: "the run was interrupted",
	lock.Lost:        "the lease of the run expired",
	lock.Revoked:     "an admin released the lock of the run",
}

// Release is Released without its result.
func (t *Tracer) Release(e *service.ReleaseEvent) { t.Released(e) }

// LeaseEnded is Expired without its result.
func (t *Tracer) LeaseEnded(e *service.LeaseEvent) { t.Expired(e) }

// Released records the end of a released grant, if its acquire was recorded or its caller asks for it. If the grant was
// a run of a job that did not succeed, it records that too, and returns its trace ID.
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
	q.parent, q.grant, q.reason = parent, spans, ReasonLinked
	if !spans.acquire.valid() {
		q.reason = ReasonCaller
	}

	if q.reason == ReasonLinked || parent.valid() && t.within(&t.callers) {
		spans.end = t.salt.end(token).below(parent)
		q.id = spans.end
		t.enqueue(q)
	}
	if known || spans.end.valid() {
		t.held.remove(token)
		t.ended.set(token, spans)
	}

	failed := q.end.Job && runErrors[q.ending().Ending] != ""
	if !failed || !t.within(&t.failures) {
		return failedRun
	}
	q.id, q.reason = t.salt.run(token).below(parent), ReasonFailed
	t.enqueue(q)
	return q.id.trace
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

// runTrace returns the span that covers a run that did not succeed.
func (t *Tracer) runTrace(q *request) *Trace {
	e, report := &q.end, q.ending()
	ended := q.clock(e.At)
	span := Span{
		ID: q.id.span, Parent: q.parent.span, Name: SpanRun, Start: ended.Add(-e.Held), End: ended,
		Error: runErrors[report.Ending], Links: linksTo(q.grant.acquire),
	}
	span.Attributes = append(t.common(q.key, e.Owner, e.Token, e.Holder, q.reason), errorTypeAttr.String(report.Ending.String()))
	switch {
	case report.Code == 0: // the holder didn't report one
	case report.Ending == lock.Failed:
		span.Attributes = append(span.Attributes, processExitAttr.Int64(int64(report.Code)))
	case report.Ending == lock.Signalled, report.Ending == lock.Interrupted:
		span.Attributes = append(span.Attributes, processExitAttr.Int64(signalExit+int64(report.Code)))
	}
	span.Attributes = appendReport(span.Attributes, report)
	return &Trace{ID: q.id.trace, Key: t.key(q.key), Outcome: OutcomeRunFailed, Spans: []Span{span}}
}
