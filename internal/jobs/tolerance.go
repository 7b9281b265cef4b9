package jobs

import (
	"cmp"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// tolerance says how many bad periods in a row raise no alert.
type tolerance struct {
	below    uint32 // such as the job's AlertAfter
	forgiven bool   // the periods that a pause has skipped don't count
}

// isTolerated reports whether a job's series of bad periods is short enough.
//
// Failed, missed and late periods all count. A period that a pause has skipped is not tolerated unless it is forgiven,
// and neither is a series that is too long to count.
func isTolerated(j *lock.Job, t tolerance, now time.Time) bool {
	if t.below <= 1 {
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
		if !counts || r.Paused && t.forgiven {
			continue
		}
		if r.Paused || mayBeDisplaced {
			return false
		}
		periods++
	}

	ticks, counted := unaskedTicks(j, Time(since), t.forgiven, now)
	return counted && periods+ticks < int(t.below)
}

// unaskedTicks counts the ticks without a request since a time. counted is false if there may be more.
func unaskedTicks(j *lock.Job, since time.Time, forgiven bool, now time.Time) (ticks int, counted bool) {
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
		if forgiven {
			ticks -= p.ticksInPause(j, &series)
		}
	}
	return ticks, true
}

// ticksInPause counts the ticks of a series without a request that the job's last pause contains.
func (p plan) ticksInPause(j *lock.Job, series *Run) (n int) {
	tick := series.Tick
	for range series.Periods {
		if InPause(j, unix(tick)) {
			n++
		}
		tick = p.ticks.Next(tick)
	}
	return n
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
