package jobs

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// The outcomes of a Run, besides the names of lock.Ending.
const (
	OutcomeRunning  = "running"
	OutcomeWaiting  = "waiting"   // a client has asked, and a run can still start in its period
	OutcomeNotAsked = "not_asked" // one or more periods without a request
	OutcomePaused   = "paused"    // a period that a pause has skipped
	// OutcomeOverlapped is a tick whose start didn't wait for an earlier run, as its author wants.
	OutcomeOverlapped = "overlapped"
)

// exitNotStarted is what "ticketing run" reports if it can't start the command. A command can exit with it too.
const exitNotStarted = 125

// Run is a run of a job, or the reason why a period had none.
type Run struct {
	Outcome   string    `json:"outcome"`
	Text      string    `json:"text"`             // for people
	Detail    string    `json:"detail,omitempty"` // Text without the outcome, if that is its heading
	Code      uint32    `json:"code,omitempty"`   // the exit code or the signal
	Token     string    `json:"token,omitempty"`
	Client    string    `json:"client,omitempty"`
	Host      string    `json:"host,omitempty"`   // the first word of Client
	Behind    string    `json:"behind,omitempty"` // the holder that kept a run from starting
	Start     time.Time `json:"start"`
	End       time.Time `json:"end,omitzero"`
	Duration  int64     `json:"duration_ms"`   // 0 if nothing ran
	Tick      time.Time `json:"tick,omitzero"` // see ScheduledTime; with OutcomeNotAsked, the first
	PeriodEnd time.Time `json:"period_end,omitzero"`
	Again     bool      `json:"again,omitempty"`   // it was to run even if its period was done
	Periods   int       `json:"periods,omitempty"` // with OutcomeNotAsked, or several of OutcomePaused: how many; PeriodEnd is that of the last
	Outage    bool      `json:"outage,omitempty"`  // with OutcomeNotAsked: the server was unavailable
	Stopped   *Stop     `json:"stopped,omitempty"` // an admin has asked it to stop
	Watched   bool      `json:"watched,omitempty"` // it held no lock, and Token is only its number
	LostIn    *Outage   `json:"lost_in,omitempty"` // the outage that it fell victim to; see Explain

	lateAt   time.Duration // with Outage: when the time to ask for its first tick ended
	unasked  string        // with Outage: the start of Text, which names the ticks
	leftover string        // the end of Text: see leftoverText
}

var endingTexts = map[lock.Ending]string{
	lock.Succeeded:   "succeeded",
	lock.Failed:      "failed",
	lock.Signalled:   "ended by a signal",
	lock.TimedOut:    "stopped at its time limit",
	lock.CutShort:    "succeeded, but its child processes had to be stopped",
	lock.Finished:    "result unknown",
	lock.Interrupted: "interrupted",
	lock.Lost:        "lost",
	lock.Revoked:     "released by an admin",
}

// endingDetails explain the endings whose text is only a heading.
var endingDetails = map[lock.Ending]string{
	lock.Finished:    "it finished without reporting its result",
	lock.Interrupted: "it was stopped before it had finished, or its program exited inside the job",
	lock.Lost:        "it reported no result, as when its program exits inside the job, dies or is cut off",
}

// watchedDetails replace them for a watched run.
var watchedDetails = map[lock.Ending]string{
	lock.Finished: "it stopped reporting while the server was unavailable",
	lock.Lost:     "its host stopped reporting, so its result is unknown",
}

// explain sets the text to a heading that names the outcome, with a detail.
func (f *Run) explain(heading, detail string) {
	f.Text, f.Detail = heading+": "+detail, detail
}

// setWait sets the text of a period in which a client has asked, but no run has started.
func (f *Run) setWait(why string) {
	if f.Outcome == OutcomeWaiting {
		f.Text = "not started yet: " + why
		return
	}
	f.explain("missed", why)
}

// extend appends to the text and its detail.
func (f *Run) extend(more string) {
	f.Text += more
	if f.Detail != "" {
		f.Detail += more
	}
}

// RunOf describes an entry of a record. It returns nil for the zero entry.
func RunOf(r lock.Run, now time.Time) *Run {
	if r == (lock.Run{}) {
		return nil
	}
	plain := r.Plain()
	f := &Run{Outcome: plain.Ending.String(), Text: endingTexts[plain.Ending], Code: plain.Code}
	f.Start, f.End, f.PeriodEnd = Time(r.Start), Time(r.End), Time(r.PeriodEnd)
	f.Tick = Time(ScheduledTime(&r))
	if r.Paused {
		f.Outcome, f.Text, f.End = OutcomePaused, "skipped: the job was paused", time.Time{}
		return f
	}
	if r.Yielded {
		f.Outcome, f.Text, f.Behind, f.End = OutcomeOverlapped, "skipped: an earlier run still held the lock", r.Holder, time.Time{}
		return f
	}
	if r.Ending == lock.Missed {
		if pending(&r, At(now)) {
			f.Outcome, f.End = OutcomeWaiting, time.Time{}
		}
		f.Behind = r.Holder
		why := "the job was started, but didn't get its lock"
		if f.Behind != "" { // the record doesn't know what the rest of the wait was for
			why = "the lock was held by " + f.Behind + " when the job was started"
		}
		f.setWait(why)
		return f
	}
	f.Token, f.Client, f.Duration = strconv.FormatUint(r.Token, 10), r.Holder, (r.End - r.Start).Milliseconds()
	f.Host, f.Again, f.Watched = hostOf(r.Holder), r.Again, r.Watch != 0
	switch {
	case r.Ending == 0:
		f.Outcome, f.Text, f.Duration = OutcomeRunning, "running", max(0, now.Sub(f.Start).Milliseconds())
	case r.Ending == lock.Failed && r.Code == exitNotStarted:
		f.Text = fmt.Sprintf("failed with exit code %d, which usually means that its command could not be started", r.Code)
	case r.Ending == lock.Failed && r.Code != 0, r.Ending == lock.Succeeded && r.Code != 0:
		f.Text += fmt.Sprintf(" with exit code %d", r.Code)
	case r.HasFailedChild():
		f.explain(f.Text, fmt.Sprintf("its command had succeeded, but a child process then exited with %d", f.Code))
	case r.Leftover() == lock.StoppedChildren && r.Ending != lock.TimedOut:
		f.explain(f.Text, "its command had succeeded, but its child processes had to be stopped")
	case r.Ending == lock.Signalled && f.Code != 0:
		f.Text = fmt.Sprintf("ended by signal %d", f.Code)
	case r.Ending == lock.Interrupted && f.Code != 0:
		f.Text = fmt.Sprintf("interrupted by signal %d before it had finished", f.Code)
	case r.Leftover() == lock.StoppedChildren:
		f.explain(f.Text, "its command had succeeded, but left child processes that didn't end")
	case f.Watched && watchedDetails[r.Ending] != "":
		f.explain(f.Text, watchedDetails[r.Ending])
	case endingDetails[r.Ending] != "":
		f.explain(f.Text, endingDetails[r.Ending])
	}
	f.Stopped = StopOf(&r.Stopped)
	if f.Stopped != nil {
		f.addStop(&r)
	}
	f.leftover = leftoverText(&r)
	f.extend(f.leftover)
	return f
}

// leftoverText returns what follows the text of a run whose work may go on, or "".
func leftoverText(r *lock.Run) string {
	if r.Leftover() != lock.RemoteWork {
		return ""
	}
	return "; its work may still be running on another host or in a container"
}

// ScheduledTime returns the time that a run counts for, if its schedule or --scheduled-at names one. Otherwise it returns 0.
func ScheduledTime(r *lock.Run) time.Duration {
	if r.PlanID == 0 && !r.Chosen {
		return 0
	}
	return r.For
}

// RecordedSince returns the time before which a job's record may have dropped runs, or 0 if it has them all.
func RecordedSince(j *lock.Job) time.Duration {
	if len(j.Runs) < lock.MaxRuns {
		return 0
	}
	return j.Runs[0].Start
}

// hostOf returns the first word of a client's name.
func hostOf(client string) string { return lock.Holder{Name: client}.Host() }

// entries returns the runs of a record with those in progress, by their start.
func entries(j *lock.Job) []lock.Run {
	all := j.Runs
	for _, r := range j.Current() {
		i := lock.PlaceOf(&r, all)
		all = slices.Concat(all[:i], []lock.Run{r}, all[i:])
	}
	return all
}

// runsOf returns the recent runs of a job, oldest first, with the periods in which no client asked.
// unasked are those of its schedule.
func runsOf(j *lock.Job, unasked []Run, now time.Time, c Causes) []Run {
	for i := range unasked {
		Explain(&unasked[i], j.Key, c)
	}
	list, all := []Run{}, entries(j)
	for i, r := range all {
		for len(unasked) > 0 && unasked[0].Start.Before(Time(r.Start)) {
			list, unasked = append(list, unasked[0]), unasked[1:]
		}
		list = append(list, *describeEntry(j, r, now, c))
		if gap := unaskedAfter(j, all, i, now); gap.Periods > 0 {
			gap.explainEmptyPeriods(c)
			list = append(list, gap)
		}
	}
	return mergeSkips(j, append(list, unasked...), now)
}

// unaskedSince returns the periods that have passed since the last request.
func unaskedSince(j *lock.Job, now time.Time) Run {
	all := entries(j)
	last := len(all) - 1
	for last > 0 && repeatsEarlier(all, last) {
		last--
	}
	if last < 0 {
		return Run{}
	}
	return unaskedAfter(j, all, last, now)
}

// repeatsEarlier reports whether an entry repeats a period after a later one has begun.
func repeatsEarlier(all []lock.Run, i int) bool {
	isLater := func(r lock.Run) bool { return r.PeriodEnd > all[i].PeriodEnd }
	return all[i].Again && slices.ContainsFunc(all[:i], isLater)
}

// unaskedAfter returns the whole periods between an entry and the next one that have no entry. Clients' clocks
// differ, so the entries may not be in the order of their periods.
func unaskedAfter(j *lock.Job, all []lock.Run, i int, now time.Time) Run {
	from, until := all[i].PeriodEnd, now
	hasPeriods := j.Period != 0 && j.Plan.ID == 0
	if !hasPeriods || from == 0 || repeatsEarlier(all, i) {
		return Run{}
	}
	wasStartedLater := false
	for k, r := range all {
		wasStartedLater = wasStartedLater || k > i && !repeatsEarlier(all, k)
		limit := until
		switch {
		case k > i && r.PeriodEnd == from && !repeatsEarlier(all, k):
			return Run{} // the gap follows the period's last attempt
		case k > i && r.PeriodEnd == 0:
			limit = Time(r.Start)
		case r.PeriodEnd > from:
			limit = Time(r.PeriodEnd - time.Millisecond)
		}
		if limit.Before(until) {
			until = limit
		}
	}
	n, end := periodsBetween(j, Time(from), until)
	if n == 0 {
		return Run{}
	}
	gap := Run{Outcome: OutcomeNotAsked, Text: "no host started it", Start: Time(from), End: end, PeriodEnd: end, Periods: n}
	switch {
	case wasStartedLater && n == 1: // the next start may be this period's, which came late
		gap.Text = "not started before its period ended"
	case wasStartedLater:
		gap.Text = fmt.Sprintf("not started for %d periods", n)
	case n > 1:
		gap.Text += fmt.Sprintf(" the last %d times that it was due", n)
	}
	return gap
}
