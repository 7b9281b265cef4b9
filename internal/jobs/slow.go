package jobs

import (
	"cmp"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/duration"
)

// The default limit for the duration of a run.
const (
	slowFactor = 3               // times the longest recent success
	slowMargin = 5 * time.Minute // but at least this much more than that success
	// firstRunLimit is the limit of a job that has periods, but no success to compare with.
	firstRunLimit = 24 * time.Hour
	// The limit exceeds every success by this part of it, however short the period is.
	successMarginPart = 4
)

// WarnAfter returns how long a run may last before its job is slow. It is 0 without a limit: a job with
// neither a success nor a period may be a service that runs for months.
func WarnAfter(j *lock.Job) time.Duration {
	if j.WarnAfter != 0 {
		return j.WarnAfter
	}
	longest, known := longestSuccess(j)
	longestEver := max(longest, j.Longest)
	return max(usualLimit(j, longest, known), longestEver+longestEver/successMarginPart)
}

// usualLimit returns the limit that follows from a job's period, and from its longest recent success.
func usualLimit(j *lock.Job, longest time.Duration, known bool) time.Duration {
	limit := max(slowFactor*longest, longest+slowMargin)
	period := periodLength(j)
	switch {
	case period == 0 && !known:
		return 0
	case period == 0:
		return limit
	case !known:
		return min(period, firstRunLimit)
	}
	return min(period, limit)
}

// SlowAt returns when the oldest run in progress is too long. It is zero without a run, or without a limit.
func SlowAt(j *lock.Job) time.Time {
	if !j.InProgress() {
		return time.Time{}
	}
	limit := WarnAfter(j)
	if limit == 0 {
		return time.Time{}
	}
	return Time(OldestRun(j).Start + limit)
}

// IsSlow reports whether the current run is too long. The job's state may be a more urgent one than Slow.
func IsSlow(j *lock.Job, now time.Time) bool { return isSlow(j, At(now)) }

func isSlow(j *lock.Job, now *Clock) bool {
	at := SlowAt(j)
	return !at.IsZero() && now.Passed(unix(at))
}

// longestSuccess returns the longest duration of the recent successes. If the job has never reported an outcome,
// its runs without one count as successes.
func longestSuccess(j *lock.Job) (longest time.Duration, known bool) {
	finishedCounts := !j.HasReported()
	consider := func(r *lock.Run) {
		counts := r.Ending.Success() || r.Ending == lock.Finished && finishedCounts
		if counts {
			longest, known = max(longest, r.End-r.Start), true
		}
	}
	consider(&j.LastSuccess)
	for i := range j.Runs {
		consider(&j.Runs[i])
	}
	return longest, known
}

// periodLength returns the length of the current run's period, or else of the job's latest one. It is 0 without periods.
func periodLength(j *lock.Job) time.Duration {
	run := OldestRun(j)
	if run.PlanID != 0 {
		return run.PeriodEnd - run.For
	}
	return cmp.Or(run.Period, j.Plan.Next-j.Plan.Tick, j.Period)
}

// SlowReason describes a current run that is too long.
func SlowReason(j *lock.Job, now time.Time) string {
	text := "still running for " + duration.Measured(unix(now)-OldestRun(j).Start)
	longest, known := longestSuccess(j)
	switch {
	case known:
		return text + ", normally " + duration.Measured(longest)
	case j.WarnAfter != 0:
		return text + ", longer than its limit of " + duration.Flag(j.WarnAfter)
	}
	return text + ", with no earlier success to compare"
}
