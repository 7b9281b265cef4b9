package problems

import (
	"slices"
	"testing"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

// byMinute returns a problem with a harm in each period, counted by the minute as in a stored episode.
func byMinute(period, end units.Millis) *Problem {
	e, _ := Detected("stall", "Stall", "", "time")
	for at := units.Millis(9000); at < end; at += period {
		e.Add(units.Span{From: at, To: at}, 1)
	}
	return &Problem{Parts: []Part{{e.Stored()}}}
}

// always is a range that has every episode of the tests.
var always = units.Span{To: 1 << 50}

func TestASteadyRateIsDrawnFlat(t *testing.T) {
	const end = 14 * 60_000
	for _, period := range []int64{1000, 30_000, 45_000, 60_000} {
		f := byMinute(units.Millis(period), end)
		chart := f.Row(units.Span{To: end}, 0).Chart
		steady := chart[1 : chartParts-4] // the harm begins and ends within the range
		if 10*slices.Min(steady) < 9*slices.Max(steady) {
			t.Errorf("a harm every %d ms: got %v", period, chart)
		}
	}
}

func TestRareHarmsAreDrawnApart(t *testing.T) {
	const end = 60 * 60_000
	f := byMinute(10*60_000, end)
	r := f.Row(units.Span{To: end}, 0)
	if bars := slices.DeleteFunc(r.Chart, func(height int64) bool { return height == 0 }); len(bars) != 6 || r.Count != 6 {
		t.Errorf("got the bars %v for %d harms", bars, r.Count)
	}
}
