package journal

import (
	"cmp"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

// Gaps aren't stored, because a crashed process can't record one. Instead, the blocks say which times they
// cover, and all other times are gaps.

// delays has the time that a record may take to reach the journal, in µs. Failed tries are first added up for a second.
var delays = [seriesCount]units.Micros{OfHolds: units.SecondMicros, OfTries: 2 * units.SecondMicros}

// Served notes that this node has served without a break for a time, and whether that has ended.
func (j *Journal) Served(leadership units.MicroSpan, ended bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for i := range j.series {
		s := &j.series[i]
		if leadership.From != j.leadership || s.open == nil {
			j.beginRun(s, leadership.From)
		}
		s.until = leadership.To - delays[i]
		if ended {
			j.publish(s)
		}
	}
	j.leadership = leadership.From
	if ended {
		j.leadership = 0
	}
}

// Missed notes that records were dropped on their way to the journal, just before a Unix time.
func (j *Journal) Missed(of Series, at units.Micros) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.leadership != 0 {
		j.beginRun(&j.series[of], at)
	}
}

// Gaps returns the times between since and now in which records may have ended that the journal lacks. They can overlap.
func (j *Journal) Gaps(of Series, since, now units.Micros) (gaps []units.MicroSpan) {
	reached := since
	for i, c := range j.covered(of, now) {
		switch {
		case c.From > reached:
			gaps = append(gaps, units.MicroSpan{From: reached, To: c.From})
		case i > 0 && c.To > since: // two runs overlap only if their clocks differ, which must not hide the break
			gaps = append(gaps, units.MicroSpan{From: c.From, To: min(reached, c.To)})
		}
		reached = max(reached, c.To)
	}
	if reached < now {
		gaps = append(gaps, units.MicroSpan{From: reached, To: now})
	}
	return gaps
}

// covered returns the time that each unbroken chain of blocks covers, the earliest first.
func (j *Journal) covered(of Series, now units.Micros) (chains []units.MicroSpan) {
	j.mu.Lock()
	defer j.mu.Unlock()
	s := &j.series[of]
	blocks := slices.DeleteFunc(slices.Clone(s.blocks), func(b *block) bool { return b.from == 0 })
	slices.SortFunc(blocks, func(a, b *block) int { return cmp.Or(cmp.Compare(a.Run, b.Run), cmp.Compare(a.Number, b.Number)) })
	for i, b := range blocks {
		continues := i > 0 && blocks[i-1].closed && blocks[i-1].blockID == blockID{b.Run, b.Number - 1}
		if !continues {
			chains = append(chains, units.MicroSpan{From: b.from, To: b.from})
		}
		chain := &chains[len(chains)-1]
		chain.To = max(chain.To, b.until)
		if b == s.open && j.leadership != 0 {
			chain.To = max(chain.To, now)
		}
	}
	slices.SortFunc(chains, func(a, b units.MicroSpan) int { return cmp.Compare(a.From, b.From) })
	return chains
}
