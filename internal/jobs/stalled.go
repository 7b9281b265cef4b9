package jobs

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// withStalledTicks returns the record in which each stalled tick is missed already. It doesn't change j.
//
// A record calls a tick missed when its period ends, which can take a month. It doesn't show whether the machine
// that asked still waits, or has given up. So a tick is stalled if no run has started within the schedule's
// LateAfter of the request. While an earlier run continues, a wait is expected and nothing is stalled.
func withStalledTicks(j *lock.Job, now time.Time) *lock.Job {
	if j.Plan.ID == 0 || j.Running.Token != 0 {
		return j
	}
	result := j
	for i := range j.Runs {
		r := &j.Runs[i]
		deadline := max(r.For, r.Start) + j.Plan.LateAfter
		stalled := r.PlanID != 0 && pending(r, now) && unix(now) > deadline
		if !stalled {
			continue
		}
		if result == j {
			result = new(*j)
			result.Runs = slices.Clone(j.Runs)
		}
		result.Runs[i].End = deadline
	}
	return result
}
