package jobs

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// resultWait is how much serving time the missing result of a watched run gets before somebody must act. Its machine has
// stored it, and tries again about once a minute. It equals the default of --late-after, and is not added to that.
const resultWait = 5 * time.Minute

// results says which missing results of a job's watched runs may still arrive.
//
// Invariant: each wait counts from a time in the record, and only an outage prolongs it. So no leader begins it afresh.
type results struct {
	job    *lock.Job
	leader *Leader
	now    *Clock
}

// hasOwnLimit reports whether the job's author has said how late it may be.
func (r *results) hasOwnLimit() bool { return r.job.Plan.ID != 0 && r.job.Plan.LateAfter != resultWait }

// awaits reports whether a result that is missing since a Unix time has had less than resultWait. With onlyAfterOutage, it
// gets that time only if an outage overlaps the range from first to last.
func (r *results) awaits(since time.Duration, onlyAfterOutage bool, first, last time.Duration) bool {
	list := r.leader.outagesOf(r.job, min(since, first), r.now)
	_, wasHindered := list.lastIn(first, last)
	if onlyAfterOutage && !wasHindered {
		return false
	}
	return !r.now.Reached(list.served(since, resultWait))
}

// awaitsTick reports whether a run may yet be reported for a tick. next is the tick after it.
// A long --late-after allows a late start, so the serving time must lie at its end.
func (r *results) awaitsTick(tick, next time.Duration) bool {
	if !r.job.OnlyWatched {
		return false
	}
	due := tickDue(&r.job.Plan, tick, next)
	return r.awaits(max(tick, due-resultWait), r.hasOwnLimit(), tick, due)
}

// awaitsRun reports whether the result of a run may yet arrive, although the table has given it up. Its End is its last
// sign of life, or the end of an outage in which nobody could hear one.
func (r *results) awaitsRun(run *lock.Run) bool {
	wasGivenUp := run.Watch != 0 && (run.Ending == lock.Lost || run.Ending == lock.Finished)
	return wasGivenUp && !r.hasOnlyLosses() && r.awaits(run.End, r.hasOwnLimit(), run.End-ReturnTime, run.End+resultWait)
}

// hasOnlyLosses reports whether lost runs fill the record. If they follow each other quickly, each leaves it before its
// wait is over, and the job would never page.
func (r *results) hasOnlyLosses() bool {
	isOther := func(run lock.Run) bool { return run.Ending != lock.Lost }
	return len(r.job.Runs) == lock.MaxRuns && !slices.ContainsFunc(r.job.Runs, isOther)
}

func (r *results) awaitsResultOf(d unfinishedWork) bool {
	if d.state == Late {
		return r.awaitsTick(d.For, d.PeriodEnd)
	}
	return r.awaitsRun(&d.Run)
}

// awaitsSuccess reports whether an overdue job may only lack a result. After a reported failure, that takes an outage.
func (r *results) awaitsSuccess() bool {
	j := r.job
	if !j.OnlyWatched {
		return false
	}
	last := lastRun(j)
	hasFailed := failed(last.Ending) && last.Ending != lock.Lost
	limit := unix(OverdueAt(j))
	return r.awaits(limit, hasFailed || r.hasOwnLimit(), limit-resultWait, limit)
}

// awaitsEnd reports whether a slow run may have ended in time, because an outage may have held its result back.
func (r *results) awaitsEnd() bool {
	j := r.job
	if j.Running.Token != 0 {
		return false
	}
	start, limit := OldestRun(j).Start, unix(SlowAt(j))
	from := max(start, limit-resultWait)
	list := r.leader.outagesOf(j, from, r.now)
	outage, wasHindered := list.lastIn(from, limit)
	return wasHindered && !r.now.Reached(list.served(outage.To, resultWait))
}

// lastFailureOrMiss returns the failure or the missed period that has ended last, unless a result may yet correct it.
// It may be zero.
func (r *results) lastFailureOrMiss() (last lock.Run) {
	j := r.job
	isAwaited := r.awaitsRun(&j.LastFailure)
	if !isAwaited {
		last = j.LastFailure
	}
	for i := range j.Runs {
		run := &j.Runs[i]
		isCertain := isMissed(run) && !pending(run, r.now) || isAwaited && failed(run.Ending) && !r.awaitsRun(run)
		if isCertain && run.End > last.End {
			last = *run
		}
	}
	return last
}

// lastUnasked returns the first tick of the latest gap for which no result may yet arrive, or 0.
func (r *results) lastUnasked() time.Duration {
	if !r.job.OnlyWatched {
		return r.job.Unasked
	}
	if r.job.Plan.ID == 0 {
		return 0
	}
	p := parsePlan(&r.job.Plan)
	for _, g := range slices.Backward(p.gaps(r.job, r.now)) {
		if !r.awaitsTick(unix(g.first), unix(p.ticks.Next(g.first))) {
			return unix(g.first)
		}
	}
	return 0
}
