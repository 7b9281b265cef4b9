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
	"github.com/ticketing-io/ticketing/internal/base/duration"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

const (
	// maxNamedMachines is how many machines a row of the list names.
	maxNamedMachines = 3
	// maxListedMachines is after how many rows the table of a job's machines has only silent and declared ones. Each pod is a machine.
	maxListedMachines = 12
)

// runMarks are the characters of a strip of runs. All other outcomes are failures.
var runMarks = map[string]string{
	lock.Succeeded.String(): "+", lock.CutShort.String(): "!", lock.Finished.String(): "o", lock.Missed.String(): "m",
	lock.Interrupted.String(): "i",
	jobs.OutcomeRunning:       ">", jobs.OutcomeWaiting: "w", jobs.OutcomeNotAsked: ".", jobs.OutcomePaused: "p",
	jobs.OutcomeOverlapped: "~",
}

const runLegend = "runs, oldest first:  + succeeded  X failed  i interrupted  ! cut short  o result unknown\n" +
	"                     m missed  p paused  L late  . not started  > running  w waiting  ~ overlapped"

// runMark returns the character of a run. A tick without a request is a problem, unlike a period.
func runMark(r *jobs.Run) string {
	if r.Outcome == jobs.OutcomeNotAsked && !r.Tick.IsZero() {
		return "L"
	}
	return cmp.Or(runMarks[r.Outcome], "X")
}

// jobReasonText returns what a job's state doesn't say.
func jobReasonText(j *jobs.Job) string {
	if j.Text == string(j.State) {
		return ""
	}
	return cli.Printable(cmp.Or(j.Detail, j.Text))
}

// jobSummaryText returns the details of a job in the list.
func jobSummaryText(j *jobs.Job) string {
	parts := []string{jobReasonText(j), silenceText(j), overlapText(j)}
	if j.Watched && j.State != jobs.Paused { // the reason of a pause says it already
		parts = append(parts, "only watched")
	}
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), "; ")
}

// overlapText counts the runs in progress, if there are several.
func overlapText(j *jobs.Job) string {
	running := 0
	for _, r := range j.Runs {
		if r.Outcome == jobs.OutcomeRunning {
			running++
		}
	}
	if running < 2 {
		return ""
	}
	return fmt.Sprintf("%d runs at once", running)
}

// silenceText names the silent machines of a job, or returns "". The state late already says that all are.
func silenceText(j *jobs.Job) string {
	var hosts []string
	for _, m := range j.Machines {
		if m.Silent {
			hosts = append(hosts, cli.Printable(m.Host))
		}
	}
	switch {
	case len(hosts) == 0 || j.State == jobs.Late:
		return ""
	case len(hosts) > maxNamedMachines:
		return fmt.Sprintf("%d hosts did not start the latest run", len(hosts))
	}
	return strings.Join(hosts, ", ") + " did not start the latest run"
}

// printMachines prints the table of the machines that ask for a job or declare it.
func printMachines(t io.Writer, j *jobs.Job, zone *time.Location) {
	if len(j.Machines) == 0 {
		return
	}
	fmt.Fprintln(t, "\nHOST\tLAST STARTED\tCRONTAB")
	omitted := 0
	for i, m := range j.Machines {
		matters := m.Silent || len(m.DeclaredIn) > 0
		if i >= maxListedMachines && !matters {
			omitted++
			continue
		}
		asked := "never"
		if !m.LastAsked.IsZero() {
			asked = m.LastAsked.In(zone).Format(time.DateTime)
		}
		if m.Silent {
			asked += " (SILENT: it did not start the latest run)"
		}
		files := cmp.Or(strings.Join(m.DeclaredIn, ", "), "-")
		fmt.Fprintf(t, "%s\t%s\t%s\n", cli.Printable(m.Host), asked, cli.Printable(files))
	}
	if omitted > 0 {
		fmt.Fprintf(t, "and %d more: see --json\n", omitted)
	}
}

// scheduleText returns a text such as "every day at 02:00, in Europe/Berlin (0 2 * * *)".
func scheduleText(s *jobs.Schedule) string {
	return cli.Printable(fmt.Sprintf("%s, in %s (%s)", s.Words, s.Zone, s.Text))
}

// jobStateWithReason returns a text such as "FAILING (failed with exit code 3)".
func jobStateWithReason(j *jobs.Job) string {
	if j.State == jobs.Paused {
		return cli.Printable(j.Text)
	}
	reason := jobReasonText(j)
	if reason == "" {
		return view.JobStateText(j.State)
	}
	return view.JobStateText(j.State) + " (" + reason + ")"
}

// adviceText returns the lines of a job's advice.
func adviceText(j *jobs.Job) string { return cli.Printable(j.Advice) + "\n" }

// printJobLimits prints the rows that say when a job raises an alert, and what operators have done to it.
func printJobLimits(t io.Writer, j *jobs.Job, zone *time.Location, hints cli.Hints) {
	limit := duration.Flag(units.Millis(j.WarnAfter).Duration().Round(min(time.Second, units.Millis(j.WarnAfter).Duration())))
	switch {
	case !j.SlowAt.IsZero():
		fmt.Fprintf(t, "slow after\t%s, for this run at %s\n", limit, j.SlowAt.In(zone).Format(time.DateTime))
	case j.WarnAfter > 0:
		fmt.Fprintf(t, "slow after\t%s\n", limit)
	}
	if j.AlertAfter > 1 {
		note := ""
		if j.State.Bad() && !j.Alerting {
			note = ": no alert yet"
		}
		fmt.Fprintf(t, "alert after\t%d scheduled runs in a row without a success%s\n", j.AlertAfter, note)
	}
	if j.Stop != nil {
		fmt.Fprintf(t, "asked to stop\t%s\n", view.StopText(j.Stop, zone))
	}
	if j.Pause != nil {
		until := j.Pause.Until.In(zone).Format(time.DateTime)
		fmt.Fprintf(t, "paused until\t%s; to resume now: %s\n", until, hints.Complete(view.CommandFor("jobs resume", j.Key)))
	}
}

// zoneText returns the name of a period's zone, without the offsets that follow it. A zone without a name has only those.
func zoneText(zone string) string {
	name, _, _ := strings.Cut(zone, " ")
	switch {
	case name == "":
		return "the zone of its next run"
	case name == "Etc/UTC":
		return "UTC"
	case name[0] == '+' || name[0] == '-':
		january, july, _ := strings.Cut(name, "/")
		if january == july {
			return "UTC" + january
		}
		return "UTC" + january + " in January and UTC" + july + " in July"
	}
	return name
}

// jobDetailsText returns the output of jobs with KEY. output is the text of lastFailureOutput.
func jobDetailsText(j *jobs.Job, output string, zone *time.Location, hints cli.Hints) string {
	at := func(t time.Time) string {
		if t.IsZero() {
			return "-"
		}
		return t.In(zone).Format(time.DateTime)
	}
	withZone := func(t time.Time) string {
		if t.IsZero() {
			return "-"
		}
		return at(t) + t.In(zone).Format(" MST")
	}
	ended := func(r *jobs.Run) string {
		if r == nil {
			return "none"
		}
		return at(r.End) + " on " + cli.Printable(r.Host) + ": " + cli.Printable(r.Text)
	}
	var b strings.Builder
	t := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	state := jobStateWithReason(j)
	fmt.Fprintf(t, "%s\t%s\n", cli.Printable(j.Key), state)
	if j.Label != "" {
		fmt.Fprintf(t, "label\t%s\n", labelText(j))
	}
	fmt.Fprintf(t, "last success\t%s\nlast failure\t%s\n", ended(j.LastSuccess), ended(j.LastFailure))
	printOpenIncident(t, j, at)
	if j.Watched {
		fmt.Fprintln(t, "only watched\tit runs without a lock; to run it on only one of your hosts, see \"ticketing crontab wrap --help\"")
	}
	if overlap := overlapText(j); overlap != "" {
		fmt.Fprintf(t, "in progress\t%s\n", overlap)
	}
	if s := j.Schedule; s != nil {
		fmt.Fprintf(t, "schedule\t%s\n", scheduleText(s))
		fmt.Fprintf(t, "next run\t%s, late if not started within %s\n", withZone(s.NextTick), duration.Flag(units.Millis(s.LateAfter).Duration()))
	}
	if s := j.Conflict; s != nil {
		fmt.Fprintf(t, "last used by\t%s\n", cli.Printable(j.Schedule.Client))
		fmt.Fprintf(t, "in conflict with\t%s, last used by %s\n", scheduleText(s), cli.Printable(s.Client))
	}
	if j.Period > 0 {
		fmt.Fprintf(t, "once per\t%s, in %s\n", duration.Flag(units.Millis(j.Period).Duration()), cli.Printable(zoneText(j.Zone)))
	}
	onlyUntilNextTick := j.Schedule != nil && j.DoneUntil.Equal(j.Schedule.NextTick)
	if j.DoneUntil.After(j.Now) && !onlyUntilNextTick && !j.Watched {
		fmt.Fprintf(t, "skipped until\t%s\n", at(j.DoneUntil))
	}
	if !j.CooldownUntil.IsZero() && !j.Watched {
		fmt.Fprintf(t, "cooldown until\t%s\n", at(j.CooldownUntil))
	}
	if j.Overdue > 0 {
		fmt.Fprintf(t, "overdue from\t%s, after %s without a success\n", at(j.OverdueAt), duration.Flag(units.Millis(j.Overdue).Duration()))
	}
	printJobLimits(t, j, zone, hints)
	t.Flush()
	if output != "" {
		b.WriteString("\n" + output)
	}
	if j.Caveat != "" {
		b.WriteString("\n" + hints.Complete(cli.Printable(j.Caveat)) + "\n")
	}
	if j.Advice != "" {
		b.WriteString("\n" + hints.Complete(adviceText(j)))
	}
	printMachines(t, j, zone)
	t.Flush()
	printRuns(t, j, at)
	t.Flush()
	printIncidents(t, j, at)
	t.Flush()
	fmt.Fprintf(&b, "\nTimes without a zone are in your local time zone, currently %s.\n", j.Now.In(zone).Format("MST"))
	return b.String()
}

// printRuns prints the table of a job's recent runs, the newest first. at formats a time.
func printRuns(t io.Writer, j *jobs.Job, at func(time.Time) string) {
	if len(j.Runs) == 0 {
		return
	}
	periodTitle := "PERIOD ENDS"
	if j.Schedule != nil {
		periodTitle = "SCHEDULED FOR"
	}
	fmt.Fprintf(t, "\nSTARTED\t%s\tCLIENT\tDURATION\tOUTCOME\n", periodTitle)
	for _, r := range slices.Backward(j.Runs) {
		started, took := "-", "-"
		if r.Token != "" {
			started, took = at(r.Start), view.Measured(r.Duration)
		}
		period, outcome := r.PeriodEnd, cli.Printable(r.Text)
		if j.Schedule != nil {
			period = r.Tick
		}
		if r.Again {
			outcome += " (--again)"
		}
		if r.Watched && !j.Watched {
			outcome += " (--watch-only)"
		}
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\n", started, at(period), cli.Printable(cmp.Or(r.Client, "-")), took, outcome)
	}
}
