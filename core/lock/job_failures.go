package lock

import (
	"math"
	"slices"
	"time"
)

// failedPeriod is the last period that Job.FailedPeriods counts. It is zero for a run without a period.
type failedPeriod struct{ start, end time.Duration } // as Run.For and Run.PeriodEnd

// countFailures updates FailedPeriods with a run that has ended.
//
// A run that makes up for an earlier period says nothing about the latest ones, so it neither counts nor ends the series.
func (j *Job) countFailures(run *Run, level uint32) {
	latest := max(j.lastFailed.start, j.done.For)
	makesUp := (run.Again || run.Chosen) && run.PeriodEnd != 0 && run.PeriodEnd <= latest
	cures := run.Ending.Success() || run.Ending == Finished && !j.NeedsSuccess()
	isCounted := run.PeriodEnd != 0 && run.PeriodEnd == j.lastFailed.end
	isLate := level >= FleetLevel && run.Watch != 0 && run.For < j.lastFailed.start
	if isLate {
		isCounted = j.hasFailureIn(run)
	}
	overtaken := cures && !run.cures(&j.LastFailure) || !cures && j.LastSuccess.cures(run)
	switch {
	case run.Ending == 0, makesUp, overtaken:
	case cures:
		j.FailedPeriods, j.lastFailed = 0, failedPeriod{}
	case run.Ending != Finished && !isCounted:
		j.FailedPeriods = min(j.FailedPeriods, math.MaxUint32-1) + 1
		if !isLate {
			j.lastFailed = failedPeriod{run.For, run.PeriodEnd}
		}
	}
}

// hasFailureIn reports whether one of Runs has failed in the period of a run.
func (j *Job) hasFailureIn(run *Run) bool {
	return slices.ContainsFunc(j.Runs, func(r Run) bool { return r.Ending.failure() && r.PeriodEnd != 0 && r.PeriodEnd == run.PeriodEnd })
}

// uncountFailure undoes countFailures for a run that was given up too early, and is no longer in the record.
func (j *Job) uncountFailure(run *Run) {
	wasCounted := j.FailedPeriods > 0 && !j.LastSuccess.cures(run) && !j.hasFailureIn(run)
	madeUp := run.Watch == 0 && run.PeriodEnd != j.lastFailed.end // a run with the lock is the latest one
	if !wasCounted || madeUp {
		return
	}
	j.FailedPeriods--
	j.lastFailed = failedPeriod{}
	if j.FailedPeriods > 0 {
		j.lastFailed = failedPeriod{j.LastFailure.For, j.LastFailure.PeriodEnd}
	}
}
