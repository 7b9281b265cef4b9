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
	// retryWait is how long each failure waits for a retry, such as the restart of a service or of a Kubernetes Job.
	retryWait = 30 * time.Second
	// maxRetryWait limits how much of a job's LateAfter a failure waits for another machine.
	maxRetryWait = time.Hour
)

// unfinishedWork is work that has not been done since the last success: a failed run, a missed period, or a tick without a request.
// For the last, Run has only Start, For, PeriodEnd and Paused.
type unfinishedWork struct {
	lock.Run
	state State         // Failing, Missed or Late
	due   time.Duration // when somebody must act, unless a run works or waits
}

// cause returns the state with which the problem began.
func (d *unfinishedWork) cause(j *lock.Job) State {
	if d.state != Failing {
		return d.state
	}
	limit := WarnAfter(j)
	wasExpected := d.For > max(j.Pause.Until, j.Plan.Since) // an earlier tick has never made the job late
	switch {
	case startedLate(j, &d.Run) && !d.Again && wasExpected && d.PlanID != 0:
		return Late
	case limit != 0 && d.End-d.Start > limit:
		return Slow
	}
	return Failing
}

// unfinishedWorkOf returns the unfinished work of a record that has its stalled ticks, oldest first.
func unfinishedWorkOf(j *lock.Job, now *Clock) []unfinishedWork {
	entries, success := sinceSuccess(j, now)
	var list []unfinishedWork
	for _, r := range entries {
		switch {
		case r.Ending != lock.Missed:
			list = append(list, unfinishedWork{r, Failing, failureDue(j, &r)})
		case !covers(&success, r.Start, r.PeriodEnd):
			list = append(list, unfinishedWork{r, Missed, r.End})
		}
	}
	list = append(list, unrequestedTicks(j, &success, now)...)
	slices.SortStableFunc(list, func(a, b unfinishedWork) int { return cmp.Compare(a.Start, b.Start) })
	if isService(j) {
		return serviceFailures(j, list, now)
	}
	return list
}

// covers reports whether a successful run has worked through the rest of a period, so that no other could start in it.
// If that took too long, the run was slow.
func covers(success *lock.Run, from, periodEnd time.Duration) bool {
	return success.Start <= from && periodEnd <= success.End
}

// sinceSuccess returns the entries without a success that still count, and the success before them, which may be zero.
// If the job has never reported an outcome, a run without one counts as a success.
func sinceSuccess(j *lock.Job, now *Clock) (list []lock.Run, success lock.Run) {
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

// failureDue returns the Unix time until which a failed run waits for a retry. If several machines can run a scheduled job,
// a further one may start until its LateAfter has passed.
func failureDue(j *lock.Job, r *lock.Run) time.Duration {
	if r.BarsTakeover() {
		return r.End
	}
	due := retryDue(j, r)
	site := SiteOf(j)
	keyNamesMachine := site.Machine != "" && site.Line != j.Key
	if keyNamesMachine || r.PlanID == 0 {
		return due
	}
	return max(due, min(r.For+j.Plan.LateAfter, r.For+maxRetryWait, r.PeriodEnd))
}

// retryDue returns the Unix time until which a retry of a failed run may start. The wait begins again if the retry fails too,
// but only up to maxCrashes failures, or a loop of quick retries would never alert.
func retryDue(j *lock.Job, r *lock.Run) time.Duration {
	failures, last := 0, r.End
	for i := range j.Runs {
		attempt := &j.Runs[i]
		if failed(attempt.Ending) && attempt.PeriodEnd == r.PeriodEnd && attempt.End > j.LastSuccess.End {
			failures, last = failures+1, max(last, attempt.End)
		}
	}
	if failures >= maxCrashes {
		return r.End
	}
	return last + retryWait
}

// unrequestedTicks returns the ticks without a request: those before the latest request, and those after it.
func unrequestedTicks(j *lock.Job, success *lock.Run, now *Clock) (list []unfinishedWork) {
	if j.Plan.ID == 0 {
		return nil
	}
	p := parsePlan(&j.Plan)
	late, skipped := isLate(j, now), hasUnaskedPause(j)
	if p.ticks == nil && late {
		return []unfinishedWork{{lock.Run{Start: p.Next, For: p.Next}, Late, p.LateAt}}
	}

	settled := max(success.For, j.Done().For)
	for _, g := range p.gaps(j, now) {
		if unix(g.first) > settled {
			list = append(list, p.unrequestedFrom(j, success, g.first, func(tick time.Time) bool { return tick.Before(g.next) })...)
		}
	}
	if !late && !skipped {
		return list
	}
	counts := func(tick time.Time) bool { // the last tick of a pause may not be late yet
		return skipped && unix(tick) <= j.Pause.Until || p.isDue(tick, now)
	}
	asked := p.asked(j, now)
	return append(list, p.unrequestedFrom(j, success, asked[len(asked)-1].Next, counts)...)
}

// gap is a series of ticks without a request.
type gap struct {
	first time.Time
	next  time.Time // the tick that had a request again
}

// gaps returns the gaps under the job's schedule, oldest first. It returns none if this node can't parse that.
//
// For a job with the lock, the record's Unasked says where the latest one begins. The results of a watched job arrive in any
// order, and fill or split a gap. So its runs decide, and Unasked only adds the ticks before the first of them.
func (p plan) gaps(j *lock.Job, now *Clock) (list []gap) {
	if p.ticks == nil {
		return nil
	}
	hasUnasked := j.Unasked > p.Since
	switch {
	case !j.OnlyWatched && hasUnasked:
		return []gap{{Time(j.Unasked), firstAskedAfter(j, j.Unasked)}}
	case !j.OnlyWatched:
		return nil
	}

	asked := p.asked(j, now)
	if hasUnasked && len(j.Runs) < lock.MaxRuns { // no run was displaced
		first := p.firstWithoutRun(j, Time(j.Unasked))
		if !first.IsZero() && first.Before(asked[0].Tick) {
			list = []gap{{first, firstAskedAfter(j, unix(first))}}
		}
	}
	for i, period := range asked[1:] {
		if asked[i].Next.Before(period.Tick) {
			list = append(list, gap{asked[i].Next, period.Tick})
		}
	}
	return list
}

// firstWithoutRun returns the first tick from one on for which the record has no entry.
func (p plan) firstWithoutRun(j *lock.Job, tick time.Time) time.Time {
	all := entries(j)
	for slices.ContainsFunc(all, func(r lock.Run) bool { return r.For == unix(tick) }) {
		tick = p.ticks.Next(tick)
	}
	return tick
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

// unrequestedFrom describes the ticks without a request from first on, as long as they count. One entry stands for all ticks
// before the last pause, one for those in it, and one for those after it.
func (p plan) unrequestedFrom(j *lock.Job, success *lock.Run, first time.Time, counts func(tick time.Time) bool) (list []unfinishedWork) {
	if covers(success, unix(first), unix(p.ticks.Next(first))) {
		first = p.ticks.Latest(Time(success.End))
	}
	for tick := first; !tick.IsZero() && counts(tick); {
		at, next := unix(tick), unix(p.ticks.Next(tick))
		d := unfinishedWork{lock.Run{Start: at, For: at, PeriodEnd: next, Paused: InPause(j, at)}, Late, tickDue(p.Plan, at, next)}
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

// tickDue returns when somebody must act for a tick without a request. next is the tick after it.
func tickDue(p *lock.Plan, tick, next time.Duration) time.Duration {
	due := tick + p.LateAfter
	if next != 0 && due >= next { // if the next tick's request arrives, one tick was lost, and nobody needs to act
		return next + startDelay
	}
	return due
}
