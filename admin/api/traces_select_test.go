package api

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

// agedTraces has one trace for each of the last minutes. The oldest is only among the slowest.
type agedTraces struct{}

func agedTrace(minutes time.Duration, key, name, outcome string, took time.Duration) Trace {
	return Trace{ID: "1", Key: key, Outcome: outcome, Began: time.Now().Add(-minutes * time.Minute), Took: took, Spans: []Span{{ID: key, Name: name}}}
}

func (agedTraces) Recent() []Trace {
	return []Trace{
		agedTrace(1, "quick", "acquire", "granted", time.Millisecond),
		agedTrace(2, "late", "acquire", "timeout", time.Second),
		agedTrace(3, "gone", "lost", "", 0),
	}
}

func (agedTraces) Slowest(string) []Trace {
	return []Trace{agedTrace(4, "slow", "acquire", "granted", 9*time.Second)}
}

func TestTracesAreSelectedAndOrderedBeforeTheLimitApplies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.api.Traces = agedTraces{}
		for query, want := range map[string]string{
			"order=newest":              "[quick late gone slow]",
			"order=failures&limit=2":    "[gone late]",
			"order=slowest&limit=2":     "[slow late]",
			"order=failures&since=150s": "[late quick]",
			"search=G*NE&limit=1":       "[gone]",
		} {
			var f tracesForm
			w.get("/traces?"+query, &f)
			var keys []string
			for _, row := range f.Traces {
				keys = append(keys, row.Key)
			}
			if got := fmt.Sprint(keys); got != want {
				t.Errorf("%s: got %s, want %s", query, got, want)
			}
		}
	})
}
