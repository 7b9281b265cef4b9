package trace

import (
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/trace"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// lossRate is how many lost locks are recorded per second, and how many expiries that nothing else has sampled.
const lossRate = 100

// Lost records the error span of a lost lock, and returns its trace ID. Beyond the rate limit, the ID is zero.
func (t *Tracer) Lost(late *service.LateRequest) trace.TraceID {
	if t == nil {
		return trace.TraceID{}
	}
	allowed := t.within(&t.losses, lossRate)
	if !allowed {
		return trace.TraceID{}
	}

	spans, _ := t.expired.get(late.Token)
	t.expired.remove(late.Token)
	if late.GaveUp { // the end of its grant is recorded next
		spans, _ = t.held.get(late.Token)
	}
	q := request{reason: ReasonLost, key: late.Key, namespace: late.Namespace, late: new(*late), state: late.TraceState}
	t.place(&q, spans, true, &late.Trace)
	q.anchor = anchorOf(spans, q.parent)
	end := t.salt.end(late.Token) // in the trace in which an earlier leader has recorded the expiry, if that had no caller
	q.id = id{end.trace, t.childOf(end, lostChild)}.below(q.anchor.id)
	t.enqueue(q)
	return q.id.trace
}

// lostTrace returns the span from the end of a lease to the request that came too late.
func (t *Tracer) lostTrace(q *request) *Trace {
	late := q.late
	noticed := q.clock(late.At)
	span := Span{
		ID: q.id.span, Parent: q.anchor.span, Name: spanLost, Start: noticed.Add(-late.After), End: noticed,
		Error: lossText(late), Links: linksTo(q.grant.acquire),
	}
	operation := "release"
	if late.Renewal {
		operation = "renew"
	}
	span.Attributes = append(t.common(q.key, late.Owner, late.Token, late.Holder, q.reason),
		errorTypeAttr.String(lock.Lost.String()), lateAttr.Float64(late.After.Seconds()), lateRequestAttr.String(operation),
		leaseAttr.Float64(late.Lease.Seconds()), heldAttr.Float64(late.Held.Seconds()))
	span.Attributes = lossReason{late.Loss, late.LossTime}.appendTo(span.Attributes)
	return &Trace{ID: q.id.trace, Key: t.key(q.key), Spans: []Span{span}, hasLocalParent: !q.anchor.isCaller}
}

// lossReason is why a holder has lost its lock, as its release says.
type lossReason struct {
	loss   wire.Loss
	lasted time.Duration
}

// appendTo appends the attributes of the reason, if there is one.
func (r lossReason) appendTo(list []attribute.KeyValue) []attribute.KeyValue {
	if r.loss != 0 {
		list = append(list, lossAttr.String(r.loss.String()))
	}
	if r.lasted != 0 {
		list = append(list, lossTimeAttr.Float64(r.lasted.Seconds()))
	}
	return list
}

// givenUpTexts describes why a holder has given up a lock that the server still had.
var givenUpTexts = map[wire.Loss]string{
	wire.LossMaximum:  "the holder reached its maximum",
	wire.LossNoAnswer: "the holder could not renew the lock in time, because no server answered",
	wire.LossStalled:  "the holder could not renew the lock in time, because its process stood still",
	wire.LossRefused:  "the holder could not renew the lock in time, because the server refused its client token",
}

func lossText(late *service.LateRequest) string {
	switch {
	case late.GaveUp && late.Loss != 0:
		return givenUpTexts[late.Loss]
	case late.GaveUp:
		return "the holder could not renew the lock in time, or reached its maximum"
	case late.InTime():
		return "the lease expired before the release arrived, but the holder had finished or abandoned its work before the expiry"
	}
	return "the lease expired, and its holder may still have been using the lock"
}
