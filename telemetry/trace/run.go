package trace

import (
	"encoding/binary"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// The values of Trace.Outcome for a run.
const (
	OutcomeRunFailed = "run_failed" // it did not succeed
	outcomeRunEnded  = "run_ended"  // it succeeded, or reported no outcome
)

// signalExit plus the number of a signal is the exit code that shells and "ticketing run" report for it.
const signalExit = 128

// runRate is how many failed runs are recorded per second, and how many others. A fleet ends thousands at once.
const runRate = 10_000

// runErrors describes the endings of a run that are errors.
var runErrors = map[lock.Ending]string{
	lock.Failed:      "the run failed",
	lock.Signalled:   "a signal ended the run",
	lock.TimedOut:    "the run reached its time limit",
	lock.Interrupted: "the run was interrupted",
	lock.Lost:        "the lease of the run expired",
	lock.Revoked:     "an admin released the lock of the run",
}

// ExportsSpan implements service.RunTracer.
func (t *Tracer) ExportsSpan(span wire.Trace) bool {
	exports := t != nil && (t.config.Exporter != nil || t.config.Console != nil)
	return exports && t.samplesSpan(&span)
}

// samplesSpan reports whether the span that a client has chosen is recorded. With the sampled flag, the client counts as
// its caller. Otherwise, it leaves the decision to the ratio.
func (t *Tracer) samplesSpan(span *wire.Trace) bool {
	asked, undecided := t.caller(span)
	byRatio := undecided && t.config.Callers != OnlyCallers && t.ratio.samples(binary.BigEndian.Uint64(span[8:16]))
	return asked.valid() || byRatio
}

// RunEnded records the span of a run that has failed or is sampled, and returns its trace ID. Otherwise, the ID is zero.
func (t *Tracer) RunEnded(e *service.RunEvent) trace.TraceID {
	if t == nil {
		return trace.TraceID{}
	}
	q := request{key: e.Key, namespace: e.Namespace, state: e.TraceState, run: new(e.Run), end: service.End{Holder: e.Holder}}
	spans, known, span := grantSpans{}, false, e.Span
	switch {
	case e.Release != nil:
		q.end, q.loss = e.Release.End, lossReason{e.Release.Loss, e.Release.LossTime}
		spans, known = t.spansOf(e.Run.Token)
	case e.Expiry != nil:
		q.end = e.Expiry.End
		spans, known = t.spansOf(e.Run.Token)
	}
	if span == (wire.Trace{}) { // only its acquire has brought it
		span = spans.run
	}
	declined := t.place(&q, spans, known, &e.Trace)
	q.wanted = t.samplesSpan(&span)
	t.identify(&q, idOf(&span))

	limit := &t.successes
	byRatio := !idOf(&span).valid() && !declined && t.ratio.samples(t.salt.acquireLow(e.Run.Token))
	switch {
	case e.Failed():
		q.reason, limit = ReasonFailed, &t.failures
	case q.parent.valid() || q.wanted && isSampled(&span):
		q.reason = ReasonCaller
	case q.wanted || byRatio:
		q.reason = ReasonRatio
	default:
		return trace.TraceID{}
	}
	if !t.within(limit, runRate) {
		return trace.TraceID{}
	}
	if q.reason == ReasonFailed && e.Run.Watch == 0 {
		t.failed.set(e.Run.Token, grantSpans{end: q.id})
	}
	t.enqueue(q)
	return q.id.trace
}

// identify sets the ID of a run's span. chosen is the one that its client has chosen, and may be zero.
func (t *Tracer) identify(q *request, chosen id) {
	switch {
	case !chosen.valid():
		q.id = t.salt.run(q.run.Token).below(q.parent)
	case q.parent == chosen, q.parent.trace != chosen.trace: // it has no caller, and is itself the parent of its acquire
		q.id, q.parent = chosen, id{}
	default:
		q.id = chosen
	}
	givenUp := q.run.Watch != 0 && (q.run.Ending == lock.Lost || q.run.Ending == lock.Finished)
	if givenUp || q.run.Late { // a loss and the result that corrects it each have a span
		q.id.span = t.childOf(q.id, int(q.run.End))
	}
}

// runTrace returns the span that covers a run.
func (t *Tracer) runTrace(q *request) *Trace {
	run := q.run
	run.Report = run.Plain()
	span := Span{
		ID: q.id.span, Parent: q.parent.span, Name: SpanRun, Start: time.Unix(0, int64(run.Start)), End: time.Unix(0, int64(run.End)),
		Error: runErrors[run.Ending], Links: linksTo(q.grant.acquire),
		Attributes: t.common(q.key, q.end.Owner, run.Token, q.end.Holder, q.reason),
	}
	if run.Watch != 0 {
		span.Attributes = append(span.Attributes, watchedAttr.Bool(true))
	}
	if run.Watch != 0 && run.Ending == lock.Lost {
		span.Error = "the run stopped reporting"
	}

	outcome := outcomeRunEnded
	if span.Error != "" {
		outcome = OutcomeRunFailed
		span.Attributes = append(span.Attributes, errorTypeAttr.String(run.Ending.String()))
	}
	switch {
	case run.Code == 0: // the holder didn't report one
	case run.Ending == lock.Failed:
		span.Attributes = append(span.Attributes, processExitAttr.Int64(int64(run.Code)))
	case run.Ending == lock.Signalled, run.Ending == lock.Interrupted:
		span.Attributes = append(span.Attributes, processExitAttr.Int64(signalExit+int64(run.Code)))
	}
	span.Attributes = appendReport(span.Attributes, run.Report)
	span.Attributes = q.loss.appendTo(span.Attributes)
	return &Trace{ID: q.id.trace, Key: t.key(q.key), Outcome: outcome, Spans: []Span{span}}
}
