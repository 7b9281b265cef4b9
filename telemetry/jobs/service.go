package jobs

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// A job without periods has no time by which it must have succeeded. If a waiter follows each failure, only their number
// shows that somebody must act. Rollouts interrupt several runs in a row, so those count less than crashes.
const (
	crashWindow      = 24 * time.Hour
	maxCrashes       = 3
	maxInterruptions = 10

	// A service has recovered when a run has lasted minSteady. After many crashes, it must also outlast the last two runs
	// by steadyFactor, so that a slow crash loop is one incident too. The longer of the two demands at most maxSteady.
	minSteady    = 5 * time.Minute
	maxSteady    = time.Hour
	steadyFactor = 3
)

// isService reports whether nobody expects a job's runs to end. It will never have the success that ends a failure otherwise.
func isService(j *lock.Job) bool {
	hasPeriod := func(r lock.Run) bool { return r.PeriodEnd != 0 }
	hasPeriods := j.Period != 0 || j.Plan.ID != 0 || slices.ContainsFunc(j.Current(), hasPeriod)
	if hasPeriods || j.Overdue != 0 {
		return false
	}
	return j.LastSuccess.Token == 0 || WarnAfter(j) > lock.ServiceAfter
}

func (d unfinishedWork) isCrash() bool { return d.Ending != lock.Interrupted }

func (d unfinishedWork) lasted() time.Duration { return d.End - d.Start }

func (d unfinishedWork) wasSteady() bool { return d.lasted() >= minSteady }

// serviceFailures returns the failures of a service that still count, and gives its next copy time to start.
//
// No success ever removes them. So a steady run settles the interruptions before it, or enough ordinary restarts would page.
func serviceFailures(j *lock.Job, work []unfinishedWork, now *Clock) (rest []unfinishedWork) {
	if len(work) == 0 {
		return nil
	}
	last := work[len(work)-1]
	for _, d := range work {
		if d.End < last.End-crashWindow {
			continue
		}
		if d.wasSteady() {
			rest = slices.DeleteFunc(rest, func(earlier unfinishedWork) bool { return !earlier.isCrash() })
		}
		d.due = max(last.End, j.Pause.Until) + retryWait
		rest = append(rest, d)
	}
	if worksSteadily(j, rest, now) {
		return nil
	}
	return rest
}

// worksSteadily reports whether a service's current run has worked for long enough after its failures.
func worksSteadily(j *lock.Job, work []unfinishedWork, now *Clock) bool {
	if !j.InProgress() {
		return false
	}
	steady := minSteady
	if keepsCrashing(work) {
		last, before := work[len(work)-1].lasted(), work[len(work)-2].lasted()
		steady = max(steady, steadyFactor*min(last, before), min(maxSteady, steadyFactor*max(last, before)))
	}
	return now.Reached(max(OldestRun(j).Start, j.LastFailure.End) + steady)
}

// serviceIsUp reports whether a job is a service with a current run, and has only been restarted, or has recovered.
func serviceIsUp(j *lock.Job, now *Clock) bool {
	if !j.InProgress() || !isService(j) {
		return false
	}
	work := unfinishedWorkOf(j, now)
	return !crashesSinceRecovery(work) && !keepsCrashing(work)
}

// crashesSinceRecovery reports whether a run has crashed, and no later one has worked steadily until it was interrupted.
func crashesSinceRecovery(work []unfinishedWork) bool {
	for _, d := range slices.Backward(work) {
		if d.isCrash() || d.wasSteady() {
			return d.isCrash()
		}
	}
	return false
}

// keepsCrashing reports whether runs without a period have failed again and again. After a recovery, the earlier crashes
// count again with the next one.
func keepsCrashing(work []unfinishedWork) bool {
	crashes, interruptions := 0, 0
	for _, d := range work {
		switch {
		case d.PeriodEnd != 0 || d.End < work[len(work)-1].End-crashWindow:
		case d.isCrash():
			crashes++
		default:
			interruptions++
		}
	}
	return crashes >= maxCrashes && crashesSinceRecovery(work) || interruptions >= maxInterruptions
}
