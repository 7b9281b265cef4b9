package jobs

import (
	"cmp"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

const (
	// frequentPeriod is the longest period of a job whose failure waits for the next run, and how long that may take to succeed.
	frequentPeriod = 2 * time.Minute
	// toleratedFailureGap is the shortest time between two such failures.
	toleratedFailureGap = time.Hour
)

// waitsForNextRun reports whether the unfinished work is one failed period of a frequent job, whose next run may still succeed in time.
func (s *situation) waitsForNextRun(work []unfinishedWork, m *Memory) bool {
	last := &work[len(work)-1]
	isOther := func(d unfinishedWork) bool {
		return d.state != Failing || d.PeriodEnd != last.PeriodEnd || d.BarsTakeover()
	}
	isFrequent := last.PeriodEnd != 0 && cmp.Or(last.Period, last.PeriodEnd-last.For) <= frequentPeriod
	isSingle := !slices.ContainsFunc(work, isOther) && m.Open() == nil && !s.slow
	isFirstInGap := m.Tolerated == last.PeriodEnd || (last.PeriodEnd-m.Tolerated).Abs() >= toleratedFailureGap
	if !isFrequent || !isSingle || !isFirstInGap || s.job.AlertAfter != 0 {
		return false
	}
	return !s.now.Reached(max(last.End+frequentPeriod, last.PeriodEnd+startDelay))
}

// tolerance says how many bad periods in a row raise no alert.
type tolerance struct {
	below    uint32   // such as the job's AlertAfter
	forgiven bool     // the periods that a pause has skipped don't count
	missing  *results // neither do the ticks whose results may yet arrive; may be nil
}

// isTolerated reports whether the series of bad periods is short enough in a record that has its stalled ticks.
//
// Failed, missed and late periods all count. A period that a pause has skipped is not tolerated unless it is forgiven,
// and neither is a series that is too long to count.
func isTolerated(j *lock.Job, t tolerance, now *Clock) bool {
	if t.below <= 1 {
		return false
	}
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

	return periods < int(t.below) && t.allowsTicks(j, since, int(t.below)-periods, now)
}

// allowsTicks reports whether fewer than limit ticks since a Unix time had no request.
func (t tolerance) allowsTicks(j *lock.Job, since time.Duration, limit int, now *Clock) bool {
	if j.Plan.ID == 0 {
		return true
	}
	p := parsePlan(&j.Plan)
	asked := p.asked(j, now)
	if p.ticks == nil {
		return !p.isDue(asked[len(asked)-1].Next, now)
	}

	for i, period := range asked {
		isUnasked := func(tick time.Time) bool { return p.isDue(tick, now) }
		if i+1 < len(asked) {
			isUnasked = asked[i+1].Tick.After
		}
		tick := period.Next
		if unix(tick) < since {
			tick = p.ticks.Next(Time(since))
		}
		for length := 1; !tick.IsZero() && isUnasked(tick); length++ {
			at := unix(tick)
			tick = p.ticks.Next(tick)
			if t.missing != nil && t.missing.awaitsTick(at, unix(tick)) {
				break
			}
			isForgiven := t.forgiven && InPause(j, at)
			if !isForgiven {
				limit--
			}
			if limit == 0 || length == maxCountedTicks {
				return false
			}
		}
	}
	return true
}
