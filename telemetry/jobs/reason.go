package jobs

import (
	"fmt"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/display"
)

// summary explains the state of a job whose other fields are set. The newest problem comes first.
// detail is the text without the state, if that is its heading.
func (f *Job) summary(j *lock.Job, now time.Time, c Causes) (text, detail string) {
	current := f.currentProblem(j, now)
	switch {
	case f.State == Paused && current != "":
		detail = pauseReason(j) + "; " + current
		return "paused " + detail, detail
	case f.State == Paused:
		detail = pauseReason(j)
		return "paused " + detail, detail
	case f.State == Slow:
		return current, ""
	case current != "":
		return current + "; " + f.reason(j, now, c), ""
	}

	ran, missed := lastRuns(j, At(now))
	switch f.State {
	case Missed:
		detail = missedReason(j, missed, now, c).Detail
	case Finished:
		detail = describeEntry(j, ran, now, c).Detail
	}
	return f.reason(j, now, c), detail
}

// currentProblem describes a current run that is slow or was asked to stop. It is "" for others.
func (f *Job) currentProblem(j *lock.Job, now time.Time) string {
	slow := f.State != Impossible && IsSlow(j, now)
	oldest := OldestRun(j)
	switch {
	case slow && oldest.Stopped.At != 0:
		return SlowReason(j, now) + askedToStop(&oldest)
	case slow:
		return SlowReason(j, now)
	case f.Stop != nil && f.State != Running:
		return RunOf(stoppedRun(j), now).Text
	}
	return ""
}

// reason explains a state other than Paused and Slow.
func (f *Job) reason(j *lock.Job, now time.Time, c Causes) string {
	ran, missed := lastRuns(j, At(now))
	earlierFailure := ""
	if failed(ran.Ending) {
		earlierFailure = "; before that: " + describeEntry(j, ran, now, c).Text
	}
	switch {
	case f.State == Impossible:
		future := Time(j.Impossible(unix(now))).Format(timeLayout)
		return "its history contains a time in the future, " + future + ", so a clock was wrong: check the clocks, then reset the job"
	case f.State == Overdue && f.endsWithoutRun():
		return f.overdueReason(j) + earlierFailure
	case f.State == Overdue:
		return f.overdueReason(j)
	case f.State == Late:
		return f.lateReason(j) + earlierFailure
	case f.State == Conflict:
		return f.conflictReason(j)
	case f.State == Failing && missed.Ending != 0:
		return missedReason(j, missed, now, c).Text + earlierFailure
	case f.State == Failing && (f.Stop != nil || IsSlow(j, now)): // the summary begins with the current run
		return "before that: " + describeEntry(j, ran, now, c).Text
	case f.State == Failing && lastRun(j).Ending == lock.Finished:
		return describeEntry(j, ran, now, c).Text + "; a later run didn't report its result"
	case f.State == Succeeded && f.awaitsRun(ran, now):
		return "no new run since its last success"
	case f.State == Succeeded:
		return successReason(j, ran, now, c)
	case f.State == Missed:
		return missedReason(j, missed, now, c).Text
	case f.State == Running:
		return f.LastRun.Text
	case f.State != Idle:
		return describeEntry(j, ran, now, c).Text
	case j.Retired:
		return "no longer expected: it was removed from its crontab"
	case len(f.Runs) > 0:
		return f.Runs[len(f.Runs)-1].Text
	}
	return "has not run yet"
}

// missedReason describes the last missed period, and counts those right before it that have the same cause.
func missedReason(j *lock.Job, last lock.Run, now time.Time, c Causes) *Run {
	entry, periods := describeEntry(j, last, now, c), 0
	for _, r := range slices.Backward(j.Runs) {
		if pending(&r, At(now)) || r.Start > last.Start {
			continue
		}
		if !isMissed(&r) || r.Paused != last.Paused {
			break
		}
		periods++
	}
	if periods > 1 {
		entry.extend(periodsText(periods, periods >= lock.MaxRuns-1 && j.Runs[0].Ending == lock.Missed))
	}
	return entry
}

// periodsText returns what follows the text of an entry that stands for several periods.
func periodsText(n int, orMore bool) string {
	if orMore {
		return fmt.Sprintf(", for %d or more scheduled runs", n)
	}
	return fmt.Sprintf(", for %d scheduled runs", n)
}

// successReason mentions what a success would hide: a failed repeat of an earlier period, or a start so far from
// its tick that the schedule or the zone may be wrong.
func successReason(j *lock.Job, success lock.Run, now time.Time, c Causes) string {
	if j.Failing() {
		return "a run for an earlier scheduled time didn't succeed: " + describeEntry(j, j.LastFailure, now, c).Text
	}
	startedByCron := success.PlanID != 0 && !success.Chosen && !success.Again
	delay := success.Start - success.For
	if startedByCron && delay > j.Plan.LateAfter {
		return "started " + display.Spoken(delay.Round(time.Second)) + " after its scheduled time"
	}
	return RunOf(success, now).Text
}

// lateReason explains the latest ticks without a request. Outages split those into several series, so it also gives their total.
func (f *Job) lateReason(j *lock.Job) string {
	var series []Run // consecutive ones, the latest first
	for _, r := range slices.Backward(f.Runs) {
		adjoins := len(series) == 0 || r.PeriodEnd.Equal(series[len(series)-1].Start)
		if r.Outcome == OutcomeNotAsked && adjoins {
			series = append(series, r)
		}
	}
	switch len(series) {
	case 0:
		return "no host started it on time" // this node's rules for the zone differ from those of the leader that stored the tick
	case 1:
		return series[0].Text
	}

	total, orMore := 0, ""
	for _, r := range series {
		total += r.Periods
		if r.Periods == maxCountedTicks {
			orMore = " or more"
		}
	}
	since := parsePlan(&j.Plan).format(series[len(series)-1].Start)
	return fmt.Sprintf("%s; in total, %d%s runs are missing since %s", series[0].Text, total, orMore, since)
}

func (f *Job) overdueReason(j *lock.Job) string {
	text := "no success for more than " + display.Spoken(j.Overdue)
	if len(f.Runs) == 0 {
		return text
	}
	last := f.Runs[len(f.Runs)-1]
	isTheSuccess := f.LastSuccess != nil && last.Token == f.LastSuccess.Token && last.Outcome == f.LastSuccess.Outcome
	isTheSlowRun := last.Outcome == OutcomeRunning && IsSlow(j, f.Now)
	if isTheSuccess || isTheSlowRun {
		return text
	}
	return text + "; " + last.Text
}

// endsWithoutRun reports whether the job's newest entry is a period in which no run has started.
func (f *Job) endsWithoutRun() bool { return len(f.Runs) > 0 && f.Runs[len(f.Runs)-1].Token == "" }

// awaitsRun reports whether a new period has begun since a success.
func (f *Job) awaitsRun(success lock.Run, now time.Time) bool {
	end := Time(success.PeriodEnd)
	if f.Schedule != nil {
		end = f.DoneUntil
	}
	return !end.IsZero() && now.After(end)
}
