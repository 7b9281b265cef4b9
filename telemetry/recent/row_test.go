package recent

import (
	"slices"
	"testing"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

// byMinute returns a fact with a harm in each period, counted by the minute as in a stored episode.
func byMinute(period, end units.Millis) (f Fact) {
	for at := units.Millis(9000); at < end; at += period {
		last := len(f.Occurrences) - 1
		if last < 0 || f.Occurrences[last].To/60_000 != at/60_000 {
			f.Add(Occurrence{at, at, 1})
			continue
		}
		f.Occurrences[last].To = at
		f.Occurrences[last].Count++
	}
	return f
}

func TestASteadyRateIsDrawnFlat(t *testing.T) {
	const end = 14 * 60_000
	for _, period := range []int64{1000, 30_000, 45_000, 60_000} {
		f := byMinute(units.Millis(period), end)
		chart := f.Row(0, end).Chart
		steady := chart[1 : chartParts-4] // the harm begins and ends within the range
		if 10*slices.Min(steady) < 9*slices.Max(steady) {
			t.Errorf("a harm every %d ms: got %v", period, chart)
		}
	}
}

func TestRareHarmsAreDrawnApart(t *testing.T) {
	const end = 60 * 60_000
	f := byMinute(10*60_000, end)
	r := f.Row(0, end)
	if bars := slices.DeleteFunc(r.Chart, func(height int64) bool { return height == 0 }); len(bars) != 6 || r.Count != 6 {
		t.Errorf("got the bars %v for %d harms", bars, r.Count)
	}
}
