package story

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

const (
	// sameStart is how far apart the starts of two hosts can be, and still mean the same scheduled time.
	sameStart = 20 * time.Second
	// alreadyDone is the outcome of a start that was skipped because the job had succeeded.
	alreadyDone = "skipped"
)

// Runs joins the runs in a job's record with its key's events, which have the earlier runs and the starts that didn't
// get the lock. It returns them with the oldest first. Hosts that were skipped together share an entry.
func Runs(recorded []jobs.Run, list []apitypes.TimelineEvent, slowAfter time.Duration) []apitypes.JobStart {
	var all []apitypes.JobStart
	isListed := map[string]bool{}
	add := func(r jobs.Run) {
		if r.Token == "" || !isListed[r.Token] {
			all = append(all, apitypes.JobStart{Run: r, Unusual: unusualText(&r, slowAfter)})
		}
		isListed[r.Token] = true
	}
	for _, r := range recorded {
		add(r)
	}
	for i := range list {
		if r := endedRun(&list[i]); r != nil {
			add(*r)
		}
	}
	slices.SortStableFunc(all, byStart)

	runs := slices.Clone(all)
	for i := range list {
		if start, found := skippedStart(&list[i], runs); found {
			all = append(all, start)
		}
	}
	slices.SortStableFunc(all, byStart)
	return withoutRepeats(all)
}

func byStart(a, b apitypes.JobStart) int { return a.Start.Compare(b.Start) }

// unusualText returns the heading for an entry of a record that needs a look, or "".
func unusualText(r *jobs.Run, slowAfter time.Duration) string {
	switch r.Outcome {
	case jobs.OutcomeWaiting:
		return ""
	case jobs.OutcomeRunning, lock.Succeeded.String(), lock.Finished.String():
		isSlow := slowAfter > 0 && r.Duration > slowAfter.Milliseconds()
		return when(isSlow, "took longer than the job's limit of "+problems.Spoken(slowAfter))
	}
	return r.Text
}

// endedRun returns the run that an event has ended, or nil.
func endedRun(e *event) *jobs.Run {
	token, _ := strconv.ParseUint(e.Token, 10, 64) // the end of a run always has one
	r := lock.Run{Token: token, Holder: cmp.Or(e.Client, e.Address), Start: (e.At - e.HeldFor).Duration()}
	r.End, r.Ending, r.Code = e.At.Duration(), lock.Finished, cmp.Or(e.ExitCode, e.Signal)
	for ending := lock.Succeeded; ending <= lock.Interrupted; ending++ {
		if ending.String() == e.Outcome {
			r.Ending = ending
		}
	}
	switch events.Kind(e.Kind) {
	case events.Released, events.Expired:
	case events.Forced:
		r.Ending = lock.Revoked
	case events.Watched:
		r.Watch = 1
	default:
		return nil
	}
	return jobs.RunOf(r, e.At.Time())
}

// skippedStart returns the start that an event stands for, if it didn't get the lock. runs are sorted.
func skippedStart(e *event, runs []apitypes.JobStart) (start apitypes.JobStart, found bool) {
	start.Start, start.Client = (e.At - e.Waited).Time().UTC(), cmp.Or(e.Client, e.Address)
	switch events.Kind(e.Kind) {
	case events.Skipped:
		winner := lastRunAt(runs, e.At.Time())
		start.Outcome = alreadyDone
		start.Text = "skipped: already done" + when(winner.Token != "", " by "+events.Program(winner.Client))
		return start, true
	case events.Paused:
		start.Outcome, start.Text = jobs.OutcomePaused, "skipped: the job was paused"
	case events.Busy, events.Rejected, events.WaiterDropped:
		start.Outcome, start.Text = lock.Missed.String(), "rejected: "+rejectionText(e.Text)
		if wasDropped(e) {
			start.Text = "removed from the queue by an admin"
		}
	case events.Timeout:
		start.Outcome, start.Text = jobs.OutcomeOverlapped, "timed out after waiting "+waitText(e)
		start.Unusual = "timed out while it waited for the lock" // the same for waits of any length
	case events.FailedTries:
		start.Outcome, start.Text = jobs.OutcomeOverlapped, "skipped: the key was held or cooling down"
		holder := lastRunAt(runs, start.Start)
		if holder.Token != "" && !holder.Watched && covers(&holder, start.Start) {
			start.Text = "skipped: " + events.Program(holder.Client) + " still held the lock"
		}
	default:
		return start, false
	}
	// A host that has lost the race for a run hasn't skipped one, and the record may have this start already.
	isExplained := slices.ContainsFunc(runs, func(r apitypes.JobStart) bool {
		return r.Start.Sub(start.Start).Abs() < sameStart || r.Periods > 0 && covers(&r.Run, start.Start)
	})
	start.Unusual = when(!isExplained, cmp.Or(start.Unusual, start.Text))
	return start, true
}

// lastRunAt returns the last run that had begun at a time, or the zero Run. runs are sorted.
func lastRunAt(runs []apitypes.JobStart, at time.Time) jobs.Run {
	for i := range slices.Backward(runs) {
		if r := &runs[i].Run; r.Token != "" && !r.Start.After(at) {
			return *r
		}
	}
	return jobs.Run{}
}

// covers reports whether a time is within a run, or within the periods that an entry stands for.
func covers(r *jobs.Run, at time.Time) bool {
	end := r.Start.Add(units.Millis(r.Duration).Duration())
	if r.Periods > 0 {
		end = r.PeriodEnd
	}
	return !at.Before(r.Start) && !at.After(end)
}

// withoutRepeats lets the starts that were skipped together, and in the same way, share the first one's entry.
func withoutRepeats(all []apitypes.JobStart) (list []apitypes.JobStart) {
	for _, start := range all {
		if n := len(list); n > 0 && start.Token == "" && start.Client != "" {
			last := &list[n-1]
			verb, _, _ := strings.Cut(start.Text, " ")
			isAlike := last.Outcome == start.Outcome && strings.HasPrefix(last.Text, verb)
			if isAlike && start.Start.Sub(last.Start) < sameStart {
				last.Clients = append(last.Clients, start.Client)
				continue
			}
		}
		if start.Client != "" {
			start.Clients = []string{start.Client}
		}
		list = append(list, start)
	}
	return list
}
