package instance

import (
	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/telemetry/trace"
)

// traces provides the traces in memory to the console.
type traces struct{ ring *trace.Ring }

// Recent returns the latest traces, newest first.
func (t traces) Recent() []api.Trace { return tracesOf(t.ring.Recent()) }

// Slowest returns the slowest acquires with an outcome, slowest first.
func (t traces) Slowest(outcome string) []api.Trace { return tracesOf(t.ring.Slowest(outcome)) }

func tracesOf(list []*trace.Trace) []api.Trace {
	all := make([]api.Trace, 0, len(list))
	for _, t := range list {
		all = append(all, traceOf(t))
	}
	return all
}

func traceOf(t *trace.Trace) api.Trace {
	out := api.Trace{
		ID: t.ID.String(), Key: t.Key, Outcome: t.Outcome, Began: t.Spans[0].Start, Took: t.Duration(),
	}
	for i := range t.Spans {
		s := spanOf(&t.Spans[i])
		if i == 0 {
			out.Owner, out.KeptFor = s.Attributes["ticketing.owner"], s.Attributes["ticketing.sampling_reason"]
		}
		out.Spans = append(out.Spans, s)
	}
	return out
}

func spanOf(s *trace.Span) api.Span {
	out := api.Span{
		ID: s.ID.String(), Name: s.Name, Began: s.Start, Took: s.End.Sub(s.Start), Error: s.Error,
		Attributes: make(map[string]string, len(s.Attributes)),
	}
	if s.Parent.IsValid() {
		out.Parent = s.Parent.String()
	}
	for _, a := range s.Attributes {
		out.Attributes[string(a.Key)] = a.Value.String()
	}
	for _, l := range s.Links {
		out.Links = append(out.Links, api.SpanLink{Trace: l.TraceID().String(), Span: l.SpanID().String()})
	}
	return out
}
