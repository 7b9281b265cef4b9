package jobs

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/display"
)

// SlowHint ends a message about a slow run. Such a run raises no limit, so the next one of its length is slow again.
const SlowHint = "If it's normal for this job to take so long, raise its --warn-after."

// WarnAfter returns how long the current run, or else the next one, may last before its job is slow. It is 0 without a limit.
func WarnAfter(j *lock.Job) time.Duration { return j.RunLimit(new(OldestRun(j))) }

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

// SlowReason describes a current run that is too long.
func SlowReason(j *lock.Job, now time.Time) string {
	text := "still running for " + display.Spoken(unix(now)-OldestRun(j).Start)
	usual := j.UsualDuration()
	switch {
	case usual != 0:
		return text + ", normally " + display.Spoken(usual)
	case j.WarnAfter != 0:
		return text + ", longer than its limit of " + display.Spoken(j.WarnAfter)
	}
	return text + ", with no earlier success to compare it with"
}
