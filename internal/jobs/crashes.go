package jobs

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// A job without periods has no time by which it must have succeeded. If a waiter follows each failure, only their number
// shows that somebody must act. Rollouts interrupt several runs in a row, so those count less than crashes.
const (
	crashWindow = 24 * time.Hour
	maxCrashes  = 3
	maxFailures = 10 // also the interrupted runs

	// A service has recovered when a run has lasted minSteady. After many crashes, it must also outlast the latest ones.
	minSteady    = 5 * time.Minute
	maxSteady    = time.Hour
	steadyFactor = 3
)

// keepsCrashing reports whether runs without a period have failed again and again. The crashes are over if a run has
// since worked steadily until it was interrupted. They count again with the next one.
func keepsCrashing(debts []debt) bool {
	crashes, failures, hasRecovered := 0, 0, false
	for _, d := range debts {
		if d.PeriodEnd != 0 || d.End < debts[len(debts)-1].End-crashWindow {
			continue
		}
		failures++
		if d.Ending != lock.Interrupted {
			crashes, hasRecovered = crashes+1, false
		} else if d.End-d.Start >= minSteady {
			hasRecovered = true
		}
	}
	return crashes >= maxCrashes && !hasRecovered || failures >= maxFailures
}

// isSteadyService reports whether a job that is not expected to end has worked for long enough after its failures.
// It will never have the success that ends them otherwise.
func isSteadyService(j *lock.Job, debts []debt, now *Clock) bool {
	if len(debts) == 0 || !j.InProgress() {
		return false
	}
	usuallyEnds := j.LastSuccess.Token != 0 && WarnAfter(j) <= crashWindow
	if usuallyEnds || periodLength(j) != 0 {
		return false
	}
	steady := minSteady
	if keepsCrashing(debts) {
		for _, d := range debts[len(debts)-2:] {
			steady = max(steady, min(maxSteady, steadyFactor*(d.End-d.Start)))
		}
	}
	return now.Reached(max(OldestRun(j).Start, j.LastFailure.End) + steady)
}
