package trace

import "github.com/ticketing-io/ticketing/core/service"

// anchor is the parent of the spans that describe a grant instead of a request.
type anchor struct {
	id       // zero if there is none
	isCaller bool
}

// anchorOf chooses the trace in which people will look for a grant: its caller's, or else one of the server's own.
// from is the caller of the current request, and may be zero.
func anchorOf(spans grantSpans, from id) anchor {
	switch {
	case spans.caller.valid():
		return anchor{spans.caller, true}
	case from.valid():
		return anchor{from, true}
	case spans.acquire.valid():
		return anchor{id: spans.acquire}
	}
	return anchor{id: spans.end}
}

// holdTrace returns the span from a grant to the end that q describes.
func (t *Tracer) holdTrace(q *request) *Trace {
	e := &q.end
	own := id{q.anchor.trace, t.childOf(q.id, holdChild)}
	ended, held := q.clock(e.At).Add(-e.Lag), e.Held-e.Lag
	span := Span{ID: own.span, Parent: q.anchor.span, Name: spanHold, Start: ended.Add(-held), End: ended}
	span.Attributes = append(t.common(q.key, e.Owner, e.Token, e.Holder, q.reason),
		holdOutcomeAttr.String(holdOutcome(e)), heldAttr.Float64(held.Seconds()))
	if e.Renewals > 0 {
		span.Attributes = append(span.Attributes, renewalsAttr.Int64(int64(e.Renewals)))
	}
	return &Trace{ID: own.trace, Key: t.key(q.key), Spans: []Span{span}, hasLocalParent: !q.anchor.isCaller}
}

func holdOutcome(e *service.End) string {
	switch {
	case e.Expired:
		return "expired"
	case e.Forced:
		return "forced"
	}
	return "released"
}
