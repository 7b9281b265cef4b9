package jobs

import (
	"cmp"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// isTolerated reports whether a job has had fewer bad periods in a row than a limit, such as its AlertAfter.
//
// Failed, missed and late periods all count. A period that a pause has skipped is never tolerated, and neither is
// a series that is too long to count.
func isTolerated(j *lock.Job, limit uint32, now time.Time) bool {
	if limit <= 1 {
		return false
	}
	j = withStalledTicks(j, now)
	since := cmp.Or(j.Done().Start, j.LastSuccess.Start)
	periods := int(j.FailedPeriods)
	if j.Failing() {
		periods = max(1, periods) // a failure below lock.PauseLevel is not counted
	}

	mayBeDisplaced := len(j.Runs) == lock.MaxRuns && j.Runs[0].Start > since
	for i := range j.Runs {
		r := &j.Runs[i]
		counts := isMissed(r) && r.Start > since && !pending(r, now)
		if !counts {
			continue
		}
		if r.Paused || mayBeDisplaced {
			return false
		}
		periods++
	}

	ticks, counted := unaskedTicks(j, Time(since), now)
	return counted && periods+ticks < int(limit)
}

// unaskedTicks counts the ticks without a request since a time. counted is false if there may be more.
func unaskedTicks(j *lock.Job, since, now time.Time) (ticks int, counted bool) {
	if j.Plan.ID == 0 {
		return 0, true
	}
	p := parsePlan(&j.Plan)
	for _, series := range p.unasked(j, now) {
		if series.Start.Before(since) {
			continue
		}
		if p.ticks == nil || series.Periods == maxCountedTicks {
			return 0, false
		}
		ticks += series.Periods
	}
	return ticks, true
}

// Tolerates reports whether a LastSetback needs no report, now that a success has followed it: a pause has caused it,
// or it ended a series of fewer periods than the job's AlertAfter.
func Tolerates(j *lock.Job, setback lock.Run) bool {
	if setback.Paused {
		return true
	}
	periods := map[time.Duration]bool{}
	for _, r := range slices.Backward(j.Runs) {
		if r.Start > setback.Start {
			continue
		}
		if r.Ending.Success() {
			break
		}
		if isMissed(&r) || failed(r.Ending) {
			periods[cmp.Or(r.PeriodEnd, r.Start)] = true
		}
	}
	return max(1, len(periods)) < int(j.AlertAfter)
}
