package jobs

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// The outcomes of a Run, besides the names of lock.Ending.
const (
	OutcomeRunning  = "running"
	OutcomeWaiting  = "waiting"   // a client has asked, and a run can still start in its period
	OutcomeNotAsked = "not_asked" // one or more periods without a request
)

// Run is a run of a job, or the reason why a period had none.
type Run struct {
	Outcome   string    `json:"outcome"`
	Text      string    `json:"text"`           // for people
	Code      uint32    `json:"code,omitempty"` // the exit code or the signal
	Token     string    `json:"token,omitempty"`
	Client    string    `json:"client,omitempty"`
	Host      string    `json:"host,omitempty"`   // the first word of Client
	Behind    string    `json:"behind,omitempty"` // the holder that kept a run from starting
	Start     time.Time `json:"start"`
	End       time.Time `json:"end,omitzero"`
	Duration  int64     `json:"duration_ms"` // 0 if nothing ran
	PeriodEnd time.Time `json:"period_end,omitzero"`
	Periods   int       `json:"periods,omitempty"` // with OutcomeNotAsked: how many; PeriodEnd is that of the last
}

var endingTexts = map[lock.Ending]string{
	lock.Succeeded: "succeeded",
	lock.Failed:    "failed",
	lock.Signalled: "ended by a signal",
	lock.TimedOut:  "stopped at its time limit",
	lock.CutShort:  "succeeded, but its child processes had to be stopped",
	lock.Finished:  "finished without reporting an outcome",
	lock.Lost:      "lost: its lease expired without a report",
	lock.Revoked:   "released by an operator",
}

// RunOf describes an entry of a record. It returns nil for the zero entry.
func RunOf(r lock.Run, now time.Time) *Run {
	if r == (lock.Run{}) {
		return nil
	}
	f := &Run{Outcome: r.Ending.String(), Text: endingTexts[r.Ending], Code: r.Code, Start: Time(r.Start), End: Time(r.End), PeriodEnd: Time(r.PeriodEnd)}
	if r.Ending == lock.Missed {
		why := "a client asked, but didn't get the lock"
		if f.Behind = r.Holder; f.Behind != "" {
			why = "the key was taken by " + f.Behind
		}
		if f.Text = "missed: " + why; pending(&r, now) {
			f.Outcome, f.Text, f.End = OutcomeWaiting, "not started yet: "+why, time.Time{}
		}
		return f
	}
	f.Token, f.Client, f.Duration = strconv.FormatUint(r.Token, 10), r.Holder, (r.End - r.Start).Milliseconds()
	f.Host, _, _ = strings.Cut(r.Holder, " ")
	switch {
	case r.Ending == 0:
		f.Outcome, f.Text, f.Duration = OutcomeRunning, "running", max(0, now.Sub(f.Start).Milliseconds())
	case r.Ending == lock.Failed && r.Code != 0:
		f.Text = fmt.Sprintf("failed with exit code %d", r.Code)
	case r.Ending == lock.Signalled && r.Code != 0:
		f.Text = fmt.Sprintf("ended by signal %d", r.Code)
	}
	return f
}

// entries returns the runs of a record with the current one, by their start.
func entries(j *lock.Job) []lock.Run {
	if j.Running.Token == 0 {
		return j.Runs
	}
	i := len(j.Runs)
	for i > 0 && j.Runs[i-1].Ending == lock.Missed && j.Runs[i-1].Start >= j.Running.Start {
		i--
	}
	return slices.Concat(j.Runs[:i], []lock.Run{j.Running}, j.Runs[i:])
}

// runsOf returns the recent runs of a job, oldest first, with the periods in which no client asked.
func runsOf(j *lock.Job, now time.Time) []Run {
	list, all := []Run{}, entries(j)
	for i, r := range all {
		list = append(list, *RunOf(r, now))
		if gap := unaskedAfter(j, all, i, now); gap.Periods > 0 {
			list = append(list, gap)
		}
	}
	return list
}

// unaskedSince returns the periods that have passed since the last request.
func unaskedSince(j *lock.Job, now time.Time) Run {
	all := entries(j)
	return unaskedAfter(j, all, len(all)-1, now)
}

// unaskedAfter returns the whole periods between an entry and the next one that have no entry. Clients' clocks
// differ, so the entries may not be in the order of their periods.
func unaskedAfter(j *lock.Job, all []lock.Run, i int, now time.Time) Run {
	from, until := all[i].PeriodEnd, now
	if j.Period == 0 || from == 0 {
		return Run{}
	}
	for k, r := range all {
		limit := until
		switch {
		case k > i && r.PeriodEnd == from:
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
	gap := Run{Outcome: OutcomeNotAsked, Text: "no machine asked to run it", Start: Time(from), End: end, PeriodEnd: end, Periods: n}
	if n > 1 {
		gap.Text += fmt.Sprintf(" for %d periods", n)
	}
	return gap
}
