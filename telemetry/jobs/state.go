// Package jobs interprets the server's records of job runs. It works out each job's state, such as failing or late, and why a
// scheduled run didn't succeed. The admin API, the metrics and the notifications all use it, so they agree. It never reads the
// clock.
package jobs

import (
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// State is the condition of a job in one word.
type State string

// A job has the first of these states that applies. So a failing job stays failing during its next attempt.
// Slow follows the other bad states, so that an alert for one of them doesn't end when a run hangs.
const (
	Impossible State = "impossible" // its record has a time in the future
	Paused     State = "paused"     // an operator has paused it
	Overdue    State = "overdue"    // no success for longer than its limit
	Late       State = "late"       // no client asked in time for a tick of its schedule
	Failing    State = "failing"    // the last run failed, was interrupted, or lost its lock
	Missed     State = "missed"     // a client asked, but no run started in time
	Conflict   State = "conflict"   // its clients disagree about the schedule, or start it more often
	Slow       State = "slow"       // the current run lasts longer than its limit
	CutShort   State = "cut_short"  // the last run succeeded, but its children had to be stopped
	Running    State = "running"
	Idle       State = "idle" // it has not run yet, no client asked in its last period, or it is retired
	Succeeded  State = "succeeded"
	Finished   State = "finished" // the last run reported no outcome
)

// States lists all states, the most urgent first.
var States = []State{Impossible, Overdue, Late, Failing, Missed, Conflict, Slow, CutShort, Paused, Running, Idle, Succeeded, Finished}

// StateNames lists the States for an error message.
func StateNames() string {
	var names []string
	for _, s := range States {
		names = append(names, string(s))
	}
	return strings.Join(names, ", ")
}

// badStates are those in which an operator must act.
var badStates = States[:slices.Index(States, CutShort)]

// Bad reports whether the job's work is not being done, or not as intended.
func (s State) Bad() bool { return slices.Contains(badStates, s) }

// Words returns the state as people read it.
func (s State) Words() string {
	if s == Finished {
		return "result unknown"
	}
	return strings.ReplaceAll(string(s), "_", " ")
}

// stateOf returns the state of a record that has its stalled ticks.
func stateOf(j *lock.Job, now *Clock) State {
	ran, missed := lastRuns(j, now)
	switch {
	case isImpossible(j, now):
		return Impossible
	case isPaused(j, now):
		return Paused
	case j.Retired && !j.InProgress():
		return Idle
	case j.Overdue != 0 && now.Passed(unix(OverdueAt(j))):
		return Overdue
	case isLate(j, now):
		return Late
	case failed(ran.Ending) && !serviceIsUp(j, now):
		return Failing
	case missed.Ending != 0:
		return Missed
	case inConflict(j, now):
		return Conflict
	case isSlow(j, now):
		return Slow
	case ran.Ending == lock.CutShort:
		return CutShort
	case j.InProgress():
		return Running
	case ran.Ending == 0 || hasUnaskedPeriod(j, now):
		return Idle
	case ran.Ending == lock.Finished:
		return Finished
	}
	return Succeeded
}

func isImpossible(j *lock.Job, now *Clock) bool {
	return !now.turned(func(t time.Time) bool { return j.Impossible(unix(t)) == 0 })
}

// hasUnaskedPeriod reports whether a whole period has passed since the last request of a job without a schedule.
func hasUnaskedPeriod(j *lock.Job, now *Clock) bool {
	hasPeriods := j.Period != 0 && j.Plan.ID == 0
	return hasPeriods && now.turned(func(t time.Time) bool { return unaskedSince(j, t).Periods > 0 })
}

// Counts has the number of jobs in each of the States.
type Counts map[State]int

// Bad returns the number of jobs in a bad state.
func (c Counts) Bad() int {
	sum := 0
	for _, s := range badStates {
		sum += c[s]
	}
	return sum
}

// Count counts jobs by their state.
func Count(list []*Status) Counts {
	counts := make(Counts, len(States))
	for _, s := range States {
		counts[s] = 0
	}
	for _, s := range list {
		counts[s.State]++
	}
	return counts
}

// OverdueAt returns when a job with a limit is overdue, unless it succeeds before.
func OverdueAt(j *lock.Job) time.Time { return Time(j.Satisfied() + j.Overdue) }

// Time converts a time of a record. Zero stays zero.
func Time(unix time.Duration) time.Time {
	if unix == 0 {
		return time.Time{}
	}
	return time.UnixMilli(unix.Milliseconds()).UTC()
}

// unix converts a time to that of a record.
func unix(t time.Time) time.Duration { return time.Duration(t.UnixNano()) }

func failed(e lock.Ending) bool {
	return e != 0 && !e.Success() && e != lock.Finished && e != lock.Missed
}

// isMissed reports whether the entry is a period whose run was wanted, and has not started.
func isMissed(r *lock.Run) bool { return r.Ending == lock.Missed && !r.Yielded }

// pending reports whether the entry is a period in which a run can still start.
func pending(r *lock.Run, now *Clock) bool {
	return isMissed(r) && !now.Reached(shown(r.End))
}

// lastRuns returns the run that decides the job's state, and the last period that was missed after its start.
// Both may be zero.
//
// That is the last run that has ended, with two exceptions. A run that makes up for an earlier period says
// nothing about the latest one, and neither does a start that has yielded.
// And a run without an outcome, or one that has overlapped a failure, hides no failure that still counts.
func lastRuns(j *lock.Job, now *Clock) (ran, missed lock.Run) {
	latest, passedOver := latestPeriod(j, now), false
	for i := len(j.Runs) - 1; i >= 0 && ran.Ending == 0; i-- {
		r := &j.Runs[i]
		switch {
		case pending(r, now):
		case makesUp(r, latest), r.Yielded:
			passedOver = true
		case r.Ending != lock.Missed:
			ran = *r
		case missed.Ending == 0:
			missed = *r
		}
	}
	if ran.Ending == 0 && passedOver { // such runs have displaced the others
		ran = j.Done()
		if j.LastFailure.For > ran.For {
			ran = j.LastFailure
		}
	}
	mayOverlap := ran.Watch|j.LastFailure.Watch != 0 && !makesUp(&j.LastFailure, latest)
	if (ran.Ending == lock.Finished || mayOverlap) && j.Failing() {
		ran = j.LastFailure
	}
	return ran, missed
}

// latestPeriod returns the tick or start of the latest period that has a result.
func latestPeriod(j *lock.Job, now *Clock) time.Duration {
	latest := j.Done().For
	consider := func(r *lock.Run) {
		plausible := now.Reached(r.For - lock.MaxSkew)
		if plausible && !pending(r, now) && !r.Yielded {
			latest = max(latest, r.For)
		}
	}
	consider(&j.LastFailure)
	for i := range j.Runs {
		consider(&j.Runs[i])
	}
	return latest
}

// makesUp reports whether the caller has asked for a period that had ended by the tick or start of the latest one.
func makesUp(r *lock.Run, latest time.Duration) bool {
	return (r.Again || r.Chosen) && r.PeriodEnd != 0 && r.PeriodEnd <= latest
}
