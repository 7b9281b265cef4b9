package jobs

import (
	"cmp"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

const (
	// startDelay is how long a run that is expected now may take to start. Cron starts a job a second or so after the full minute.
	startDelay = 15 * time.Second
	// maxRetryWait limits how much of a job's LateAfter a failure waits for another machine.
	maxRetryWait = time.Hour
)

// debt is work that has not been done since the last success: a failed run, a missed period, or a tick without a request.
// For the last, Run has only Start, For, PeriodEnd and Paused.
type debt struct {
	lock.Run
	state State         // Failing, Missed or Late
	due   time.Duration // when somebody must act, unless a run works or waits
}

// cause returns the state with which a debt began.
func (d *debt) cause(j *lock.Job) State {
	if d.state != Failing {
		return d.state
	}
	limit := WarnAfter(j)
	switch {
	case startedLate(j, &d.Run) && !d.Again && d.For > j.Pause.Until && d.PlanID != 0:
		return Late
	case limit != 0 && d.End-d.Start > limit:
		return Slow
	}
	return Failing
}

// debtsOf returns the debts of a record that has its stalled ticks, by their start.
func debtsOf(j *lock.Job, now time.Time) []debt {
	entries, success := sinceSuccess(j, now)
	var list []debt
	for _, r := range entries {
		switch {
		case r.Ending != lock.Missed:
			list = append(list, debt{r, Failing, failureDue(j, &r)})
		case !covers(&success, r.Start, r.PeriodEnd):
			list = append(list, debt{r, Missed, r.End})
		}
	}
	list = append(list, unaskedDebts(j, &success, now)...)
	slices.SortStableFunc(list, func(a, b debt) int { return cmp.Compare(a.Start, b.Start) })
	return list
}

// covers reports whether a successful run has worked through the rest of a period, so that no other could start in it.
// If that took too long, the run was slow.
func covers(success *lock.Run, from, periodEnd time.Duration) bool {
	return success.Start <= from && periodEnd <= success.End
}

// sinceSuccess returns the entries without a success that still count, and the success before them, which may be zero.
// If the job has never reported an outcome, a run without one counts as a success.
func sinceSuccess(j *lock.Job, now time.Time) (list []lock.Run, success lock.Run) {
	ran, _ := lastRuns(j, now)
	latest := latestPeriod(j, now)
	success = cmp.Or(j.Done(), j.LastSuccess)
	for _, r := range slices.Backward(j.Runs) {
		if pending(&r, now) || r.Yielded || makesUp(&r, latest) {
			continue
		}
		if r.Ending.Success() || r.Ending == lock.Finished && !j.HasReported() {
			success = r
			break
		}
		leavesPeriodOpen := r.Ending == lock.Finished && r.PeriodEnd != 0 && !isDone(j, r)
		if r.Ending == lock.Missed || leavesPeriodOpen || failed(r.Ending) && failed(ran.Ending) {
			list = append(list, r)
		}
	}
	slices.Reverse(list)
	if failed(ran.Ending) && !slices.Contains(list, ran) { // other entries have displaced it, or watched runs overlap
		list = append(list, ran)
	}
	return slices.DeleteFunc(list, func(r lock.Run) bool { return succeededElsewhere(j, &r) }), success
}

// succeededElsewhere reports whether another machine has succeeded for the period of a watched run, at the same time or before it.
func succeededElsewhere(j *lock.Job, r *lock.Run) bool {
	isSuccess := func(other lock.Run) bool {
		return other.Ending.Success() && other.PeriodEnd == r.PeriodEnd && hostOf(other.Holder) != hostOf(r.Holder)
	}
	return r.Watch != 0 && r.PeriodEnd != 0 && slices.ContainsFunc(j.Runs, isSuccess)
}

// failureDue returns when no further machine can be expected to start for the period of a failed run.
func failureDue(j *lock.Job, r *lock.Run) time.Duration {
	if r.PlanID == 0 {
		return r.End
	}
	return max(r.End, min(r.For+j.Plan.LateAfter, r.For+maxRetryWait, r.PeriodEnd))
}

// unaskedDebts returns the debts for ticks without a request: those before the latest request, and those after it.
// It parses the schedule only if there are any.
func unaskedDebts(j *lock.Job, success *lock.Run, now time.Time) (list []debt) {
	settled := max(success.For, j.Done().For)
	wasLate := j.Plan.ID != 0 && j.Unasked > max(settled, j.Plan.Since)
	late, skipped := isLate(j, now), hasUnaskedPause(j)
	if !wasLate && !late && !skipped {
		return nil
	}

	p := parsePlan(&j.Plan)
	if p.ticks == nil && !late {
		return nil
	}
	if p.ticks == nil {
		return []debt{{lock.Run{Start: p.Next, For: p.Next}, Late, p.LateAt}}
	}
	if wasLate {
		list = p.debts(j, success, Time(j.Unasked), p.before(firstAskedAfter(j, j.Unasked)))
	}
	if !late && !skipped {
		return list
	}
	asked, last := p.asked(j, now), unix(p.lastDue(now))
	if skipped { // its last tick may not be late yet
		last = max(last, j.Pause.Until)
	}
	return append(list, p.debts(j, success, asked[len(asked)-1].Next, Time(last))...)
}

// firstAskedAfter returns the first tick after an earlier one for which the record has a request.
func firstAskedAfter(j *lock.Job, tick time.Duration) time.Time {
	first := j.Plan.Tick
	for _, r := range entries(j) {
		if r.For > tick {
			first = min(first, r.For)
		}
	}
	return Time(first)
}

// debts describes the ticks from first to last, which had no request. One debt stands for all ticks before the
// last pause, one for those in it, and one for those after it.
func (p plan) debts(j *lock.Job, success *lock.Run, first, last time.Time) (list []debt) {
	if covers(success, unix(first), unix(p.ticks.Next(first))) {
		first = p.ticks.Latest(Time(success.End))
	}
	for tick := first; !tick.IsZero() && !tick.After(last); {
		at, next := unix(tick), unix(p.ticks.Next(tick))
		d := debt{lock.Run{Start: at, For: at, PeriodEnd: next, Paused: InPause(j, at)}, Late, at + p.LateAfter}
		if d.due >= next { // if the next tick's request arrives, one tick was lost, and nobody needs to act
			d.due = next + startDelay
		}
		list = append(list, d)

		switch {
		case d.Paused:
			tick = p.ticks.Next(Time(max(at, j.Pause.Until)))
		case at <= j.Pause.Since:
			tick = p.ticks.Next(Time(j.Pause.Since))
		default:
			return list
		}
	}
	return list
}
