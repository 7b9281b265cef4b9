package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/jobs"
)

// runMarks are the characters of a strip of runs. All other outcomes are failures.
var runMarks = map[string]string{
	lock.Succeeded.String(): "+", lock.CutShort.String(): "!", lock.Finished.String(): "o", lock.Missed.String(): "m",
	jobs.OutcomeRunning: ">", jobs.OutcomeWaiting: "w", jobs.OutcomeNotAsked: ".",
}

const runLegend = "runs, oldest first:  + succeeded  X failed  ! cut short  o finished  m missed  . not asked  > running  w waiting"

func jobStateText(s jobs.State) string {
	text := printable(strings.ReplaceAll(string(s), "_", " "))
	if s.Bad() {
		return strings.ToUpper(text)
	}
	return text
}

// jobCountsText returns a text such as "1 FAILING, 11 succeeded".
func jobCountsText(counts jobs.Counts) string {
	var parts []string
	for _, s := range jobs.States {
		if counts[s] > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", counts[s], jobStateText(s)))
		}
	}
	return strings.Join(parts, ", ")
}

// jobListText returns the output of jobs without KEY.
func jobListText(list *jobs.List) string {
	if list.Total == 0 {
		return "no jobs: a key becomes a job when it runs with --once-per, --cooldown or --overdue"
	}
	var b strings.Builder
	t := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "JOB\tSTATE\tLAST SUCCESS\tHOST\tDURATION\tRUNS\tDETAILS")
	for _, j := range list.Rows {
		success, host, took, details := "-", "-", "-", "-"
		if r := j.LastSuccess; r != nil {
			success = rounded(max(0, j.Now.Sub(r.End).Milliseconds())) + " ago"
		}
		if r := j.LastRun; r != nil {
			host, took = shortened(printable(r.Host), maxClient), rounded(r.Duration)
		}
		if j.Text != string(j.State) {
			details = printable(j.Text)
		}
		var strip strings.Builder
		for _, r := range j.Runs[max(0, len(j.Runs)-lock.MaxRuns):] {
			strip.WriteString(cmp.Or(runMarks[r.Outcome], "X"))
		}
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\t%s\t%s\n", printable(j.Key), jobStateText(j.State), success, host, took, strip.String(), details)
	}
	t.Flush()
	fmt.Fprintf(&b, "\n%d of %d jobs; in total: %s\n%s", len(list.Rows), list.Total, jobCountsText(list.States), runLegend)
	return b.String()
}

// jobDetailsText returns the output of jobs with KEY.
func jobDetailsText(j *jobs.Job, zone *time.Location) string {
	at := func(t time.Time) string {
		if t.IsZero() {
			return "-"
		}
		return t.In(zone).Format(time.DateTime)
	}
	ended := func(r *jobs.Run) string {
		if r == nil {
			return "none"
		}
		return at(r.End) + " on " + printable(r.Host) + ": " + printable(r.Text)
	}
	var b strings.Builder
	t := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	state := jobStateText(j.State)
	if j.Text != string(j.State) {
		state += " (" + printable(j.Text) + ")"
	}
	fmt.Fprintf(t, "%s\t%s\nlast success\t%s\nlast failure\t%s\n", printable(j.Key), state, ended(j.LastSuccess), ended(j.LastFailure))
	if j.Period > 0 {
		fmt.Fprintf(t, "once per\t%s, in %s\n", jobs.Brief(millis(j.Period)), printable(cmp.Or(j.Zone, "the zone of its next run")))
	}
	if j.DoneUntil.After(j.Now) {
		fmt.Fprintf(t, "skipped until\t%s\n", at(j.DoneUntil))
	}
	if !j.CooldownUntil.IsZero() {
		fmt.Fprintf(t, "cooldown until\t%s\n", at(j.CooldownUntil))
	}
	if j.Overdue > 0 {
		fmt.Fprintf(t, "overdue from\t%s, after %s without a success\n", at(j.OverdueAt), jobs.Brief(millis(j.Overdue)))
	}
	t.Flush()
	fmt.Fprintln(t, "\nSTARTED\tPERIOD ENDS\tCLIENT\tDURATION\tOUTCOME")
	for _, r := range slices.Backward(j.Runs) {
		took := "-"
		if r.Token != "" {
			took = rounded(r.Duration)
		}
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\n", at(r.Start), at(r.PeriodEnd), printable(cmp.Or(r.Client, "-")), took, printable(r.Text))
	}
	t.Flush()
	return b.String()
}
