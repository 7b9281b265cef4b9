package diagnosis

import (
	"fmt"
	"slices"

	"github.com/ticketing-io/ticketing/internal/recent"
)

// unlockedRunFacts reports the runs without a lock in a job that had already run with one.
// They are a problem if one of them overlapped a locked run.
func (v *review) unlockedRunFacts(p *jobPast) []recent.Fact {
	locked := filtered(p.runs, func(r run) bool { return !r.watched })
	if current := runOf(&p.Running); current.token != 0 {
		current.to = v.past.Now
		locked = append(locked, current)
	}
	if len(locked) == 0 {
		return nil
	}
	unlocked := filtered(p.runs, func(r run) bool {
		isInRange := r.to >= v.From && r.from <= v.To
		return r.watched && isInRange && r.to > locked[0].from
	})
	if len(unlocked) == 0 {
		return nil
	}

	f := p.runsFact("Run without a lock", unlocked)
	f.Summary = "The job ran with --watch-only, although an earlier run had acquired its lock."
	for _, r := range unlocked {
		i := slices.IndexFunc(locked, func(other run) bool { return overlapOfRuns(r, other) > 0 })
		if i >= 0 {
			f.Neutral = false
			f.Summary = fmt.Sprintf("%s ran the job with --watch-only while %s held its lock. The runs overlapped for %s.",
				r.host(), locked[i].host(), spokenMillis(overlapOfRuns(r, locked[i])))
		}
	}
	return []recent.Fact{f}
}

// overlapOfRuns returns how long two runs were both in progress, in ms.
func overlapOfRuns(x, y run) int64 { return max(0, min(x.to, y.to)-max(x.from, y.from)) }
