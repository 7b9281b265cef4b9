package jobscmd

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// jobTable collects the output of jobs without KEY.
type jobTable struct {
	rows []*tableRow
}

// tableRow is a job or a line in a jobTable.
type tableRow struct {
	outline jobs.Entry
	cells   string // separated by tabs
}

// add is a visitor.
func (table *jobTable) add(e *jobs.Entry) {
	var cells strings.Builder
	if e.Line == nil {
		printJobRow(&cells, e)
	} else {
		printLineRow(&cells, e)
	}
	table.rows = append(table.rows, &tableRow{outline(e), cells.String()})
}

// text returns the sorted table, with the totals of a list below it.
func (table *jobTable) text(list *jobs.List, hints cli.Hints) string {
	counts := view.JobCountsText(list.States)
	switch {
	case list.Total == 0:
		return "no jobs\n" + jobs.HowToAdd
	case list.Machine != "" && counts == "":
		return fmt.Sprintf("host %q has no jobs\n%s", list.Machine, hints.Complete(machineNameHint(list.Machine)))
	}

	var b strings.Builder
	t := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "JOB\tSTATE\tLAST SUCCESS\tHOST\tDURATION\tRUNS\tDETAILS")
	shown, firstLine := len(table.rows), ""
	slices.SortFunc(table.rows, func(a, b *tableRow) int { return jobs.CompareEntries(a.outline, b.outline) })
	for _, row := range table.rows {
		io.WriteString(t, row.cells)
		if line := row.outline.Line; line != nil {
			shown, firstLine = list.Matched, cmp.Or(firstLine, line.Name)
		}
	}
	t.Flush()

	whose := "in total"
	if list.Machine != "" {
		whose = "on " + cli.Printable(list.Machine)
	}
	fmt.Fprintf(&b, "\n%d of %d jobs; %s: %s\n%s", shown, list.Total, whose, counts, runLegend)
	if firstLine != "" {
		b.WriteString("\nTo list each host that runs a crontab entry, add @ to its name: " + hints.Complete(matchCommand(firstLine+"@")))
	}
	if list.States.Bad() > 0 {
		b.WriteString(hints.Complete("\nFor the cause and what to do: ticketing jobs KEY"))
	}
	return b.String()
}

func printJobRow(t io.Writer, e *jobs.Entry) {
	j := &e.Job
	success, host, took := "-", "-", "-"
	if j.LastSuccess != nil {
		success = ageText(j.LastSuccess.End, j.Now)
	}
	if j.LastRun != nil {
		host, took = view.Shortened(cli.Printable(j.LastRun.Host), view.MaxClient), view.Measured(j.LastRun.Duration)
	}
	var strip strings.Builder
	for _, r := range j.Runs[max(0, len(j.Runs)-lock.MaxRuns):] {
		strip.WriteString(runMark(&r))
	}
	runs, details := cmp.Or(strip.String(), "-"), cmp.Or(labeled(j, jobSummaryText(j)), "-")
	fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\t%s\t%s\n", cli.Printable(j.Key), entryStateText(e), success, host, took, runs, details)
}

func printLineRow(t io.Writer, e *jobs.Entry) {
	line, success := e.Line, "-"
	if !line.LastSuccess.IsZero() {
		success = ageText(line.LastSuccess, e.Job.Now)
	}
	var parts []string
	for _, p := range line.Parts {
		text := p.Text
		if len(p.Machines) > 0 {
			text += " (" + strings.Join(p.Machines, ", ") + ")"
		}
		parts = append(parts, cli.Printable(text))
	}
	hosts := fmt.Sprintf("%d hosts", line.Machines)
	if line.Machines == 1 {
		hosts = "1 host"
	}
	details := labeled(&e.Job, cmp.Or(strings.Join(parts, "; "), "only watched"))
	fmt.Fprintf(t, "%s\t%s\t%s\t%s\t-\t-\t%s\n", cli.Printable(line.Name), entryStateText(e), success, hosts, details)
}

// labeled puts the label of a job, if it has one, before its details.
func labeled(j *jobs.Job, details string) string {
	if j.Label == "" {
		return details
	}
	return strings.TrimSuffix(labelText(j)+": "+details, ": ")
}

// labelText returns the label of a job with the file that declares it.
func labelText(j *jobs.Job) string {
	if j.File == "" {
		return cli.Printable(j.Label)
	}
	return cli.Printable(j.Label + ", in " + j.File)
}

// entryStateText names a state, and an open incident that this state would hide.
func entryStateText(e *jobs.Entry) string {
	text := view.JobStateText(e.Job.State)
	if e.Incident && !e.Job.State.Bad() {
		text += ", OPEN INCIDENT"
	}
	return text
}

func ageText(t, now time.Time) string {
	if t.Sub(now) > time.Minute { // more than the clocks of two leaders may differ
		return "in the future"
	}
	return view.Measured(max(0, now.Sub(t).Milliseconds())) + " ago"
}
