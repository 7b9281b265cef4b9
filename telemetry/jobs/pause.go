package jobs

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// nextTickSoon is how soon after a pause the next tick must come to make up for the skipped ones.
const nextTickSoon = 24 * time.Hour

// InPause reports whether the job's last pause contains a tick, or the end of the time to ask for it. tick is a Unix time.
func InPause(j *lock.Job, tick time.Duration) bool {
	return duringPause(j, tick) || duringPause(j, tick+min(j.Plan.LateAfter, j.Plan.Next-j.Plan.Tick))
}

func duringPause(j *lock.Job, t time.Duration) bool { return j.Pause.Since < t && t <= j.Pause.Until }

// firstPause returns the next Note.Paused of a job.
func firstPause(j *lock.Job, noted time.Duration) time.Duration {
	satisfied := j.Satisfied()
	switch {
	case j.Pause.Until <= satisfied:
		return noted
	case satisfied <= noted && noted < j.Pause.Since:
		return noted
	}
	return max(j.Pause.Since, satisfied)
}

// lastClosedByPause returns the next Note.Known of a job. It ignores a time from a clock that was ahead, by which
// each later failure would seem to have paged.
func lastClosedByPause(m *Memory, now *Clock) time.Duration {
	wasClosed := m.Last != nil && m.Last.EndedBy == ByPause
	switch {
	case wasClosed && now.Reached(m.Last.End):
		return m.Last.End
	case now.Reached(m.Known):
		return m.Known
	}
	return 0
}

// withPausesSince returns the record in which the pauses without a success between them are one. It doesn't change j.
func withPausesSince(j *lock.Job, first time.Duration) *lock.Job {
	if first < j.Satisfied() || first >= j.Pause.Since {
		return j
	}
	joined := new(*j)
	joined.Pause.Since = first
	return joined
}

// gapBeforePause returns the next Note.Unasked of a job. The record of a job with the lock has only its latest gap, so a
// tick without a request during a pause would hide those that are still owed.
func gapBeforePause(j *lock.Job, state State, n *Note) time.Duration {
	counts := func(tick time.Duration) bool { return tick > max(j.Satisfied(), n.Known) && !InPause(j, tick) }
	switch {
	case j.OnlyWatched || j.AlertAfter > 1: // their runs say which ticks count
		return 0
	case counts(n.Unasked):
		return n.Unasked
	case state == Paused && counts(j.Unasked):
		return j.Unasked
	}
	return 0
}

// withGap returns the record in which a gap from gapBeforePause is the latest one. It doesn't change j.
func withGap(j *lock.Job, first time.Duration) *lock.Job {
	if first == 0 || !InPause(j, j.Unasked) {
		return j
	}
	earlier := new(*j)
	earlier.Unasked = first
	return earlier
}

// afterPause removes the unfinished work that a planned pause explains, if it has skipped a period and the next tick follows soon.
// It reports whether it has. known is that of the job's Note.
//
// Those are the skipped periods, the run that an operator has stopped, and the work of an incident that a pause has closed:
// an operator who pauses a job that has paged knows why. A watched run that has failed since is news.
func afterPause(j *lock.Job, work []unfinishedWork, known time.Duration) (rest []unfinishedWork, forgiven bool) {
	var skipped lock.Run
	for _, d := range work {
		if d.Paused {
			skipped = d.Run
		}
	}
	if skipped.Start == 0 || nextAfterPause(j, &skipped)-j.Pause.Until > nextTickSoon {
		return work, false
	}

	for _, d := range work {
		hasPaged := d.Start <= known && (d.Watch == 0 || d.End <= known)
		isKnown := hasPaged || d.Stopped.At != 0
		isExplained := d.Paused || isKnown && max(d.Start, d.End) <= j.Pause.Until
		if !isExplained {
			rest = append(rest, d)
		}
	}
	return rest, true
}

// nextAfterPause returns the Unix time at which the first period after the job's last pause begins.
func nextAfterPause(j *lock.Job, skipped *lock.Run) time.Duration {
	end := j.Pause.Until
	switch {
	case skipped.PeriodEnd >= end:
		return skipped.PeriodEnd
	case j.Plan.ID == 0 && j.Period != 0:
		return end + j.Period - (end-skipped.PeriodEnd)%j.Period
	}
	p := parsePlan(&j.Plan)
	if p.ticks == nil {
		return end + skipped.PeriodEnd - skipped.For
	}
	return unix(p.ticks.Next(Time(end)))
}

// hasUnaskedPause reports whether the job's last pause contains a tick after the latest request.
func hasUnaskedPause(j *lock.Job) bool {
	hasTick := j.Plan.ID != 0 && j.Plan.Next <= j.Pause.Until && j.Done().For < j.Plan.Next
	if !hasTick {
		return false
	}
	p := parsePlan(&j.Plan)
	return p.ticks != nil && InPause(j, unix(p.ticks.Latest(Time(j.Pause.Until))))
}

// mergeSkips turns each series of periods that a pause has skipped into one row. If they have displaced all runs
// from the record, the last success and the last failure return to the list.
func mergeSkips(j *lock.Job, rows []Run, now time.Time) []Run {
	displaced := len(j.Runs) == lock.MaxRuns && j.Runs[0].Paused
	merged := []Run{}
	if displaced {
		merged = displacedRuns(j, now)
	}
	for len(rows) > 0 {
		row, n := rows[0], 1
		for row.Outcome == OutcomePaused && n < len(rows) && rows[n].Outcome == OutcomePaused && rows[n].Text == row.Text {
			n++
		}
		if n > 1 {
			row.Periods, row.PeriodEnd = n, rows[n-1].PeriodEnd
			row.extend(periodsText(n, displaced && row.Start.Equal(Time(j.Runs[0].Start))))
		}
		merged, rows = append(merged, row), rows[n:]
	}
	return merged
}

// displacedRuns returns the last success and the last failure by their start, if they are older than the record's list.
func displacedRuns(j *lock.Job, now time.Time) []Run {
	list := []Run{}
	for _, r := range []lock.Run{j.LastSuccess, j.LastFailure} {
		if r.Token != 0 && r.Start < j.Runs[0].Start {
			list = append(list, *RunOf(r, now))
		}
	}
	slices.SortFunc(list, func(a, b Run) int { return a.Start.Compare(b.Start) })
	return list
}
