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

// afterPause removes the debts that a planned pause explains, if the next tick follows soon. It reports whether it has.
//
// Those are the skipped periods, the run that an operator has stopped, and watched runs during the pause. Earlier debts
// stay only if they have had no time for their incident: an operator who pauses a failing job knows about the failure.
func afterPause(j *lock.Job, debts []debt) (rest []debt, forgiven bool) {
	skipped := func(d debt) bool {
		return d.Paused || d.Watch != 0 && d.PeriodEnd != 0 && duringPause(j, d.Start) && duringPause(j, d.End)
	}
	var last lock.Run
	for _, d := range debts {
		if skipped(d) {
			last = d.Run
		}
	}
	if last.Start == 0 || nextAfterPause(j, &last)-j.Pause.Until > nextTickSoon {
		return debts, false
	}

	since, until := j.Pause.Since, j.Pause.Until
	if last.PeriodEnd <= since { // an earlier pause has skipped it, and the record no longer has its times
		since, until = last.Start, last.Start
	}
	wasOpen := hadIncidentAt(j, debts, since)
	for _, d := range debts {
		isKnown := wasOpen || d.Stopped.At != 0 || wasDueAt(j, &d, debts, since)
		isExplained := skipped(d) || isKnown && max(d.Start, d.End) <= until
		if !isExplained {
			rest = append(rest, d)
		}
	}
	return rest, true
}

// hadIncidentAt reports whether the job certainly had an open incident at a Unix time. An earlier pause has closed
// those before it, and a tick without a request or a watched run may have been in such a pause.
func hadIncidentAt(j *lock.Job, debts []debt, t time.Duration) bool {
	periods := map[time.Duration]bool{}
	for _, d := range debts {
		switch {
		case d.Start > t:
		case d.Paused || d.state == Late || d.Watch != 0:
			clear(periods)
		case wasDueAt(j, &d, debts, t):
			periods[d.PeriodEnd] = true
		}
	}
	return len(periods) >= max(1, int(j.AlertAfter))
}

// wasDueAt reports whether somebody had to act for one of the debts by a Unix time.
func wasDueAt(j *lock.Job, d *debt, debts []debt, t time.Duration) bool {
	wasSlow := d.cause(j) == Slow && d.Start+WarnAfter(j)+startDelay < t
	periodEnded := d.PeriodEnd != 0 && max(d.due, d.PeriodEnd)+startDelay < t
	isRecent := func(other debt) bool { return other.PeriodEnd == d.PeriodEnd && other.due+startDelay >= t }
	isRetry := func(r lock.Run) bool { return r.PeriodEnd == d.PeriodEnd && r.Start <= t }
	wasRetried := slices.ContainsFunc(debts, isRecent) || slices.ContainsFunc(j.Current(), isRetry)
	return wasSlow || periodEnded || !wasRetried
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

// SkippedByPause describes what the job's last pause has skipped, and what follows. It is "" while the pause lasts, and
// if it has skipped nothing.
func SkippedByPause(j *lock.Job, now time.Time) string {
	if j.Pause.Until == 0 || isPaused(j, At(now)) {
		return ""
	}
	wasSkipped := func(r lock.Run) bool { return r.Paused && r.PeriodEnd > j.Pause.Since }
	unasked := j.Plan.ID != 0 && (InPause(j, j.Unasked) || hasUnaskedPause(j))
	if !unasked && !slices.ContainsFunc(j.Runs, wasSkipped) {
		return ""
	}

	text := "the pause by " + j.Pause.By + " (" + j.Pause.Reason + ") has skipped its runs from " +
		Time(j.Pause.Since).Format(timeLayout) + " to " + Time(j.Pause.Until).Format(timeLayout)
	p := parsePlan(&j.Plan)
	if p.ticks != nil {
		text += "; the next tick is at " + p.format(p.ticks.Next(now))
	}
	return text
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
