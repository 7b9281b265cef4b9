package diagnosis

import (
	"slices"
	"testing"

	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/internal/recent"
)

func TestOnlyAKeyThatIsAlwaysHeldCanLackAHolder(t *testing.T) {
	interrupted := []int{0, 600, 720, 3600}
	for name, c := range map[string]struct {
		holds    []int // pairs of a start and an end
		change   func(*Past)
		isListed bool
	}{
		"an interruption":   {holds: interrupted, isListed: true},
		"a quick restart":   {holds: []int{0, 600, 620, 3600}},
		"one migration":     {holds: []int{0, 600}},
		"a brief follow-up": {holds: []int{0, 600, 720, 725, 3590, 3600}},
		"regular batches":   {holds: []int{0, 600, 720, 1320, 1440, 3600}},
		"another program":   {holds: interrupted, change: func(p *Past) { p.Holds[1].Client = "ops migrate[1]" }},
		"unknown holders":   {holds: interrupted, change: func(p *Past) { p.HoldersOf = nil }},
		"a failover":        {holds: interrupted, change: func(p *Past) { p.Leaderships = []history.Term{{From: 1000 * atSecond(700)}} }},
	} {
		t.Run(name, func(t *testing.T) {
			p := newHour()
			p.HoldersOf = func(string) []history.Holding { return nil }
			for times := range slices.Chunk(c.holds, 2) {
				p.work("web-1 shop[1]", times[0], times[0]+1, func(_ int, h *history.Hold) { h.Key, h.To = "leader", atSecond(times[1]) })
			}
			if c.change != nil {
				c.change(p)
			}
			isListed := slices.ContainsFunc(ReviewOf(p).Facts, func(f recent.Fact) bool { return f.Title == titleNoHolder && f.Neutral })
			if isListed != c.isListed {
				t.Errorf("got %+v", ReviewOf(p).Facts)
			}
		})
	}
}

func TestTheListSaysIfItChecksOnlySomeKeysForAHolder(t *testing.T) {
	for keys, want := range map[int]bool{maxTenuredKeys: false, maxTenuredKeys + 1: true} {
		p := newHour()
		p.HoldersOf = func(string) []history.Holding { return nil }
		p.work("shards[1]", 0, keys, func(_ int, h *history.Hold) { h.To = atSecond(600) })
		if got := slices.ContainsFunc(ReviewOf(p).Gaps, func(g recent.Gap) bool { return g.Partial }); got != want {
			t.Errorf("%d keys: got %+v", keys, ReviewOf(p).Gaps)
		}
	}
}
