package lock

import (
	"cmp"
	"slices"
	"time"
)

const (
	// maxAhead is how far in the future a time of an honest record can seem. The leader that stored it and the
	// one that reads it can each be MaxSkew from a client, whose start can be early too.
	maxAhead = 3 * MaxSkew
	// maxNominalPeriod is the longest period without a Plan: a week, and a change of the local time.
	maxNominalPeriod = 8 * 24 * time.Hour
)

// Done returns the success that belongs to the latest tick or start. It is zero if no period has a success, and
// after a reset. Unlike LastSuccess, it is never a run without a period, or the repeat of an earlier one.
func (j *Job) Done() Run {
	if j.done.Token != 0 || j.PeriodEnd == 0 {
		return j.done
	}
	for _, r := range slices.Concat([]Run{j.LastSuccess}, j.Runs) {
		if r.Ending.Success() && r.PeriodEnd == j.PeriodEnd {
			return j.withPeriod(r)
		}
	}
	return Run{}
}

// withPeriod completes a run with a period that began below ScheduleLevel. It has only the time of its
// grant, which is after the period if the caller chose an earlier start.
func (j *Job) withPeriod(r Run) Run {
	if r.For == 0 {
		r.For, r.Period, r.Chosen = min(r.Start, r.PeriodEnd-time.Millisecond), j.Period, r.Start >= r.PeriodEnd
	}
	return r
}

// Failing reports whether the last failure still counts. A success ends it. So does a run without an outcome, if
// the job can't report more than that.
func (j *Job) Failing() bool {
	if j.LastSuccess.cures(&j.LastFailure) {
		return false
	}
	finishedLater := func(r Run) bool { return r.Ending == Finished && r.Token > j.LastFailure.Token }
	return j.NeedsSuccess() || !slices.ContainsFunc(j.Runs, finishedLater)
}

// NeedsSuccess reports whether only a success ends a failure: the job has reported an outcome before, or has periods,
// which nothing else completes. The other jobs fail only by losing their lock.
func (j *Job) NeedsSuccess() bool { return j.HasReported() || j.Period != 0 || j.Plan.ID != 0 }

// HasReported reports whether a run has ever reported an outcome.
func (j *Job) HasReported() bool {
	reports := func(r Run) bool { return r.Ending.reported() }
	return j.reported || reports(j.LastSuccess) || reports(j.LastFailure) || slices.ContainsFunc(j.Runs, reports)
}

// reported reports whether the holder has sent the ending.
func (e Ending) reported() bool { return e >= Succeeded && e <= CutShort || e == Interrupted }

// Satisfied returns the Unix time from which Overdue counts: the end of the last success, or the record's creation.
// If the job has never reported an outcome, a run without one counts as a success.
func (j *Job) Satisfied() time.Duration {
	since := cmp.Or(j.LastSuccess.End, j.Created)
	if j.HasReported() {
		return since
	}
	since = max(since, j.finished)
	for _, r := range j.Runs { // of a lower level
		if r.Ending == Finished {
			since = max(since, r.End)
		}
	}
	return since
}

// Impossible returns a time of the record that no honest run can have stored by the Unix time now, or 0.
// Such a time would skip runs or hide alerts until it has passed.
func (j *Job) Impossible(now time.Duration) time.Duration {
	done := j.Done()
	latest := max(j.Satisfied(), done.End, done.For, j.Plan.Tick, j.Plan.Since)
	if latest > now+maxAhead {
		return latest
	}
	longest := maxNominalPeriod
	if j.Plan.ID != 0 || done.PlanID != 0 { // a retired job has no Plan
		longest = MaxTickPeriod
	}
	if j.PeriodEnd > now+maxAhead+longest {
		return j.PeriodEnd
	}
	return 0
}
