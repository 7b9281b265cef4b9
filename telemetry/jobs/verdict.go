package jobs

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// Verdict says whether somebody must act for a job. Its incident follows from it.
//
// It has three values: somebody must act, that is undecided, or all is well. Only the first opens an incident, and
// only the last closes one. So a retry, a late start or a new leader never resolves an incident.
type Verdict struct {
	// Problem is the bad state for which somebody must act, or "". It is never Slow.
	Problem State
	// Slow means that somebody must look at a run that takes too long.
	Slow bool
	// Cause is the state with which the problem began, or "" if nobody must act. It stays while its effects add up.
	Cause State
	// Since is the Unix time of the first run or period for which somebody must act, or 0.
	Since time.Duration
	// Unheard means that somebody must act only because ticks and results have not arrived.
	Unheard bool
	// Cloned means that somebody must act only because a clone reports the job too.
	Cloned bool
	// Undecided means that a result is still to come. It is false if there is a Problem.
	Undecided bool

	// Last is the latest failed run or missed period for which somebody must act, and Earlier the failed run before it.
	// Both may be zero.
	Last, Earlier lock.Run
}

// MustAct reports whether the job needs an incident.
func (v *Verdict) MustAct() bool { return v.Problem != "" || v.Slow }

// judge decides whether somebody must act for a record that has its stalled ticks. It notes a tolerated failure in the memory.
func judge(j *lock.Job, state State, missing *results, m *Memory) Verdict {
	switch {
	case state == Impossible:
		return Verdict{Problem: Impossible, Cause: Impossible}
	case state == Paused, j.Retired && !j.InProgress():
		return Verdict{}
	}

	now := missing.now
	work, forgiven := afterPause(j, unfinishedWorkOf(j, now), m.Known)
	awaitsResult := slices.ContainsFunc(work, missing.awaitsResultOf)
	work = slices.DeleteFunc(work, missing.awaitsResultOf)
	looksSlow := isSlow(j, now)
	v := Verdict{Slow: looksSlow && !missing.awaitsEnd()}
	s := situation{
		job: j, now: now, waits: missing.leader.Waiting[j.Key], slow: v.Slow, crashes: keepsCrashing(work),
		tolerance: tolerance{j.AlertAfter, forgiven, missing},
	}
	if len(work) > 0 && isTolerated(j, s.tolerance, now) {
		work = nil
	}
	due := s.due(work)
	if len(due) > 0 && s.waitsForNextRun(work, m) {
		m.Tolerated, due = due[0].PeriodEnd, nil
	}

	// The pause has made the job overdue, so its next run decides.
	awaitsNextRun := forgiven && (j.InProgress() || !now.Reached(j.Pause.Until+nextTickSoon))
	overdue := state == Overdue && !awaitsNextRun && (len(due) > 0 || v.Slow || !missing.awaitsSuccess())
	hasState := func(d unfinishedWork) bool { return d.state == state }
	switch {
	case overdue, slices.ContainsFunc(due, hasState):
		v.Problem = state
	case len(due) > 0:
		v.Problem = due[len(due)-1].state
	case inConflict(j, now):
		v.Problem, v.Cloned = Conflict, !v.Slow && len(clonesOf(j, now)) > 0
	default:
		isLateRun := !v.Slow && awaitsLateRun(j, m.Open(), now)
		mayGoWrong := len(work) > 0 || awaitsResult || looksSlow != v.Slow || state == Overdue
		v.Undecided = mayGoWrong || isLateRun || hasOnlyClone(j, m.Open(), now)
	}

	if v.MustAct() {
		v.Cause = causeOf(j, &v, work, due)
		v.Since, v.Unheard = sinceOf(j, &v, work), isUnheard(j, &v, work)
		v.Last, v.Earlier = lastEntries(due)
	}
	return v
}

// situation is what decides, besides the time, whether unfinished work can still be done without a person.
type situation struct {
	job                  *lock.Job
	now                  *Clock
	waits, slow, crashes bool
	tolerance            tolerance
}

// due returns the unfinished work for which somebody must act.
func (s *situation) due(work []unfinishedWork) []unfinishedWork {
	isOpen := func(d unfinishedWork) bool { return !s.isDue(&d) }
	if len(work) == 0 {
		return nil
	}

	// A period that can still succeed doesn't count towards the job's AlertAfter.
	oneMore := s.tolerance
	oneMore.below++
	if s.tolerance.below > 1 && isOpen(work[len(work)-1]) && isTolerated(s.job, oneMore, s.now) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(work), isOpen)
}

func (s *situation) isDue(d *unfinishedWork) bool {
	now := s.now
	switch {
	case s.slow:
		return true
	case d.state != Failing:
		handsOver := !now.Reached(lastEnd(s.job) + startDelay)
		resumes := d.Paused && s.waits
		return now.Reached(d.due) && !s.job.InProgress() && !handsOver && !resumes
	case d.PeriodEnd != 0 && now.Reached(d.PeriodEnd):
		return now.Reached(d.due)
	case d.PeriodEnd == 0 && s.crashes:
		return true
	}
	retries := func(r lock.Run) bool { return r.PeriodEnd == d.PeriodEnd || d.PeriodEnd == 0 }
	return now.Reached(d.due) && !s.waits && !slices.ContainsFunc(s.job.Current(), retries)
}

// lastEnd returns when a run last ended, or 0.
func lastEnd(j *lock.Job) time.Duration { return max(j.LastSuccess.End, j.LastFailure.End) }

// awaitsLateRun reports whether a job without unfinished work has an incident that only the end of a run may close. A request
// removes the state Late from the record, and a start removes the state Missed. open may be nil.
func awaitsLateRun(j *lock.Job, open *Incident, now *Clock) bool {
	hasPeriods := j.Period != 0 || j.Plan.ID != 0 // a service never succeeds
	lacksRun := open != nil && open.isAboutWork() && hasPeriods && j.Satisfied() <= open.Start
	if !lacksRun {
		return false
	}
	return j.InProgress() || slices.ContainsFunc(j.Runs, func(r lock.Run) bool { return pending(&r, now) })
}

// hasOnlyClone reports whether a clone still reports a job that is no longer in conflict. Then the original has stopped,
// and only the open incident shows that. open may be nil.
func hasOnlyClone(j *lock.Job, open *Incident, now *Clock) bool {
	return open != nil && open.Group.Kind == ClonedMachine && len(otherReporters(j, now)) > 0
}

// startedLate reports whether a run began after its job was late or missed, and has not only waited for the last success.
func startedLate(j *lock.Job, r *lock.Run) bool {
	deadline := r.PeriodEnd
	if r.PlanID != 0 {
		deadline = min(deadline, r.For+j.Plan.LateAfter)
	}
	return deadline != 0 && r.Start > deadline && r.Start > j.LastSuccess.End+startDelay
}

// causeOf returns the Cause of a verdict with a Problem or a slow run.
func causeOf(j *lock.Job, v *Verdict, work, due []unfinishedWork) State {
	cause, since := v.Problem, time.Duration(0)
	switch {
	case v.Slow && (len(work) == 0 || OldestRun(j).Start < work[0].Start):
		cause, since = Slow, unix(SlowAt(j))
	case len(due) > 0:
		cause, since = work[0].cause(j), work[0].due
	}
	if v.Problem == Overdue && unix(OverdueAt(j)) <= since {
		return Overdue
	}
	return cause
}

// sinceOf returns the Since of a verdict with a Problem or a slow run.
func sinceOf(j *lock.Job, v *Verdict, work []unfinishedWork) time.Duration {
	switch {
	case len(work) > 0 && v.Slow:
		return min(work[0].Start, OldestRun(j).Start)
	case len(work) > 0:
		return work[0].Start
	case v.Slow:
		return OldestRun(j).Start
	case v.Problem == Overdue:
		return unix(OverdueAt(j))
	}
	return 0
}

// isUnheard returns the Unheard of a verdict with a Problem or a slow run.
func isUnheard(j *lock.Job, v *Verdict, work []unfinishedWork) bool {
	wasReported := func(d unfinishedWork) bool {
		return d.state != Late && d.Ending != lock.Lost && d.Ending != lock.Finished
	}
	return j.OnlyWatched && !v.Slow && v.Problem != Conflict && !slices.ContainsFunc(work, wasReported)
}

// lastEntries returns the Last and Earlier of a verdict.
func lastEntries(due []unfinishedWork) (last, earlier lock.Run) {
	for _, d := range due {
		if d.state == Late {
			continue
		}
		if last.Token != 0 {
			earlier = last
		}
		last = d.Run
	}
	return last, earlier
}
