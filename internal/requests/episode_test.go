package requests

import (
	"slices"
	"testing"
)

func TestShortWaitsAreAChangeOnlyAfterManyRequestsWithoutThem(t *testing.T) {
	for name, c := range map[string]struct {
		requestsPerStep, meanWait float64
		changes                   int
	}{
		"a new program with short waits": {negligible, 24e3, 0},
		"a lucky start":                  {5, 24e3, 0},
		"a known program":                {50, 24e3, 1},
		"a new program with long waits":  {negligible, 1e6, 1},
	} {
		before := slices.Repeat([]ratio{{0, c.requestsPerStep}}, 5)
		after := slices.Repeat([]ratio{{10 * c.meanWait, 10}}, 60)
		if got := episodesOf(waitFigure, slices.Concat(before, after)); len(got) != c.changes {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
