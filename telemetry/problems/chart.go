package problems

import (
	"cmp"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

const (
	// chartParts is into how many parts a row's chart divides the list's range.
	chartParts = 48
	// shortPause is the longest time between two counts that the chart draws as continuous.
	shortPause = 65 * second
)

// ChartOf spreads some counts over the parts of a range, in hundredths. It returns nil if there are none.
func ChartOf(counts []Count, asked units.Span) []int64 {
	if len(counts) == 0 {
		return nil
	}
	chart, width := make([]int64, chartParts), asked.Length()/chartParts+1
	for _, c := range withoutPauses(counts) {
		for at := max(c.From, asked.From); at <= min(c.To, asked.To); {
			part := (at - asked.From) / width
			end := min(asked.From+(part+1)*width, c.To+1)
			chart[part] += max(1, 100*max(1, c.N)*int64(end-at)/int64(c.Length()+1))
			at = end
		}
	}
	return chart
}

// withoutPauses sorts counts, and extends each over a short pause before it. Harm is stored by the minute, so
// a steady rate would otherwise be drawn as clumps. The first of a series gets the pause that follows it.
func withoutPauses(list []Count) []Count {
	slices.SortFunc(list, func(a, b Count) int { return cmp.Compare(a.To, b.To) })
	pauseBefore := func(i int) units.Millis {
		if i == 0 || i == len(list) || list[i].From-list[i-1].To > shortPause {
			return 0
		}
		return max(0, list[i].From-list[i-1].To)
	}
	extended := slices.Clone(list)
	for i := range extended {
		if extended[i].N > 0 {
			extended[i].From -= cmp.Or(pauseBefore(i), pauseBefore(i+1))
		}
	}
	return extended
}
