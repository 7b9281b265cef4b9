package jobs

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// withStalledTicks returns the record in which each stalled period is missed already. It doesn't change j.
//
// A record calls a period missed when it ends, which can take a month. It doesn't show whether the machine
// that asked still waits, or has given up.
func withStalledTicks(j *lock.Job, now *Clock) *lock.Job {
	result := j
	for i := range j.Runs {
		r := &j.Runs[i]
		if !pending(r, now) {
			continue
		}
		deadline, stalled := stalledSince(j, r, now)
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

// stalledSince returns since when nobody should expect a run for a pending entry.
//
// For a period that a pause has skipped, that is the end of the pause: its machines have given up. A tick is stalled
// if no run has started within the schedule's LateAfter of the request. While an earlier run continues, a wait is expected.
func stalledSince(j *lock.Job, r *lock.Run, now *Clock) (deadline time.Duration, stalled bool) {
	switch {
	case r.Paused && now.Reached(j.Pause.Until):
		return j.Pause.Until, true
	case r.Paused && j.Paused():
		return 0, false
	case r.Paused: // the clock that has ended the pause was ahead
		return now.Read(), true
	}
	deadline = max(r.For, r.Start) + j.Plan.LateAfter
	isTick := j.Plan.ID != 0 && r.PlanID != 0
	return deadline, isTick && j.Running.Token == 0 && now.Passed(deadline)
}
