package jobscmd

import (
	"cmp"
	"fmt"
	"io"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// printOpenIncident prints the rows that say whether a pager has the job.
func printOpenIncident(t io.Writer, j *jobs.Job, at func(time.Time) string) {
	if j.IncidentsSince.IsZero() {
		return
	}
	isOpen := len(j.Incidents) > 0 && j.Incidents[0].End.IsZero()
	if !isOpen {
		fmt.Fprintln(t, "incident\tnone is open")
		return
	}

	open := &j.Incidents[0]
	cause := cli.Printable(open.Cause)
	fmt.Fprintf(t, "incident\tOPEN: %s (opened %s); the trouble began %s\n", cause, at(open.Opened), at(open.Since))
	if open.Group != nil {
		fmt.Fprintf(t, "part of\t%s\n", cli.Printable(open.Group.Text))
	}
}

// printIncidents prints the table of a job's incidents, the newest first, and what that table can't show.
func printIncidents(t io.Writer, j *jobs.Job, at func(time.Time) string) {
	if j.IncidentsSince.IsZero() {
		return
	}
	summary := "\nNo incident since %s.\n"
	if len(j.Incidents) > 0 {
		fmt.Fprintln(t, "\nINCIDENT FROM\tUNTIL\tENDED AS\tCAUSE")
		summary = "These are the incidents opened since %s.\n"
	}
	for _, i := range j.Incidents {
		cause := i.Cause
		if i.Group != nil {
			cause += ": " + i.Group.Text
		}
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\n", at(i.Since), at(i.End), cli.Printable(cmp.Or(i.EndedBy, "still OPEN")), cli.Printable(cause))
		for _, r := range i.Runs {
			text := r.Text
			if r.Host != "" {
				text += " (on " + r.Host + ")"
			}
			fmt.Fprintf(t, "\t\t\t  %s %s\n", at(r.Start), cli.Printable(text))
		}
	}

	fmt.Fprintf(t, summary, at(j.IncidentsSince))
	if j.Schedule == nil && j.Overdue == 0 {
		fmt.Fprintln(t, "Without --schedule or --overdue, a run that never starts doesn't open an incident.")
		return
	}
	fmt.Fprintln(t, "A failed or missed run doesn't always open an incident, for example during a pause or with --alert-after.")
}
