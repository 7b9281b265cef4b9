package api

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

// lostLockTraces has the traces of one lock that a standby got and lost.
type lostLockTraces struct{ fakeTraces }

func (lostLockTraces) Recent() (list []Trace) {
	for i, name := range []string{"lost", "expire", "hold", "acquire"} {
		span := Span{ID: name, Name: name, Began: time.Now().Add(-time.Duration(i+1) * time.Second), Took: time.Second}
		span.Attributes = map[string]string{tokenAttribute: "7", "ticketing.standby": fmt.Sprint(name == "acquire")}
		span.Links = []SpanLink{{Trace: "1", Span: "hold"}, {Trace: "2", Span: "hold"}}
		list = append(list, Trace{ID: "1", Began: span.Began, Took: span.Took, Spans: []Span{span}})
	}
	return list
}

func TestTraceListSaysWhatItHasAndHowFarBackItReaches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.api.Traces = lostLockTraces{}
		for query, want := range map[string]string{
			"": "[lost false expire false acquire true] 3000", "?limit=2": "[lost false expire false] 1000", "?outcome=lost": "[lost false] 3000",
		} {
			var f tracesForm
			w.get("/traces"+query, &f)
			var rows []any
			for _, row := range f.Traces {
				rows = append(rows, row.Name, row.Standby)
			}
			if got := fmt.Sprint(rows, f.Reach); got != want {
				t.Errorf("%q: got %s, want %s", query, got, want)
			}
		}
	})
}

func TestTraceShowsTheOtherSpansOfItsGrantAndMarksLinksThatAreGone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.api.Traces = lostLockTraces{}
		var f traceForm
		w.get("/traces/1?span=expire", &f)
		if links := f.Spans[0].Links; links[0].Gone || !links[1].Gone {
			t.Errorf("got the links %v, want only the second gone", links)
		}
		var spans []any
		for _, s := range f.Grant {
			spans = append(spans, s.Name, s.Start)
		}
		if got, want := fmt.Sprint(spans), "[acquire 0 hold 1000 expire 2000 lost 3000]"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}

// runTraces has the trace of a run, which has an outcome like an acquire.
type runTraces struct{ fakeTraces }

func (runTraces) Recent() []Trace {
	return []Trace{{ID: "1", Outcome: "run_ended", Spans: []Span{{Name: "run"}}}}
}

func TestTheTraceOfARunIsNotWordedAsAnAcquire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.api.Traces = runTraces{}
		var f traceForm
		if w.get("/traces/1", &f); f.Words.Text != "" {
			t.Errorf("got %q", f.Words.Text)
		}
	})
}
