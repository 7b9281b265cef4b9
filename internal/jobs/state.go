// Package jobs interprets job records for operators: the state of each job, and why a period has no
// success. The API, the metrics and the webhook all use it, so they agree. It reads no clock.
package jobs

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// State is the condition of a job in one word.
type State string

// A job has the first of these states that applies. So a failing job stays failing during its next attempt.
const (
	Overdue   State = "overdue"   // no success for longer than its limit
	Failing   State = "failing"   // the last run failed, or lost its lock
	Missed    State = "missed"    // a client asked in a period that has passed without a run
	CutShort  State = "cut_short" // the last run succeeded, but its children had to be stopped
	Running   State = "running"
	Idle      State = "idle" // it has not run yet, or no client asked in its last period
	Succeeded State = "succeeded"
	Finished  State = "finished" // the last run reported no outcome
)

// States lists all states, the most urgent first.
var States = []State{Overdue, Failing, Missed, CutShort, Running, Idle, Succeeded, Finished}

// Bad reports whether the job's work is not being done.
func (s State) Bad() bool { return s == Overdue || s == Failing || s == Missed }

// StateOf returns the state of a job.
func StateOf(j *lock.Job, now time.Time) State {
	ran, missed := lastRuns(j, now)
	switch {
	case j.Overdue != 0 && now.After(OverdueAt(j)):
		return Overdue
	case failed(ran.Ending):
		return Failing
	case missed.Ending != 0:
		return Missed
	case ran.Ending == lock.CutShort:
		return CutShort
	case j.Running.Token != 0:
		return Running
	case ran.Ending == 0 || unaskedSince(j, now).Periods > 0:
		return Idle
	case ran.Ending == lock.Finished:
		return Finished
	}
	return Succeeded
}

// Counts has the number of jobs in each of the States.
type Counts map[State]int

// Bad returns the number of jobs in a bad state.
func (c Counts) Bad() int { return c[Overdue] + c[Failing] + c[Missed] }

// Count counts jobs by their state.
func Count(list []*lock.Job, now time.Time) Counts {
	counts := make(Counts, len(States))
	for _, s := range States {
		counts[s] = 0
	}
	for _, j := range list {
		counts[StateOf(j, now)]++
	}
	return counts
}

// OverdueAt returns when a job with a limit is overdue, unless it succeeds before.
func OverdueAt(j *lock.Job) time.Time { return Time(max(j.LastSuccess.End, j.Created) + j.Overdue) }

// Time converts a time of a record. Zero stays zero.
func Time(unix time.Duration) time.Time {
	if unix == 0 {
		return time.Time{}
	}
	return time.UnixMilli(unix.Milliseconds()).UTC()
}

func failed(e lock.Ending) bool {
	return e != 0 && !e.Success() && e != lock.Finished && e != lock.Missed
}

// pending reports whether the entry is a period in which a run can still start.
func pending(r *lock.Run, now time.Time) bool {
	return r.Ending == lock.Missed && now.Before(Time(r.End))
}

// lastRuns returns the last run that has ended, and the last period that was missed after its start. Both may be zero.
func lastRuns(j *lock.Job, now time.Time) (ran, missed lock.Run) {
	for _, r := range slices.Backward(j.Runs) {
		if r.Ending != lock.Missed {
			return r, missed
		}
		if missed.Ending == 0 && !pending(&r, now) {
			missed = r
		}
	}
	return ran, missed
}

// LastSetback returns the failure or the missed period that has ended last. It may be zero.
func LastSetback(j *lock.Job, now time.Time) lock.Run {
	last := j.LastFailure
	for i := range j.Runs {
		if r := &j.Runs[i]; r.Ending == lock.Missed && !pending(r, now) && r.End > last.End {
			last = *r
		}
	}
	return last
}
