package notify

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/display"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// Limits of a list of jobs or machines in a text. With them, the list leaves room for an example in maxJobText.
const (
	maxListed    = 20
	maxListBytes = 500
)

// groupEvent describes a group of several jobs: its headline, its jobs or machines, and what to do.
func groupEvent(t *jobs.IncidentGroup, v *view) event {
	j := v.ofJob(t.Jobs[0])
	e := event{
		Kind: kindOverdue, State: string(jobs.Late), Page: "jobs", Prefix: j.prefix,
		Group: t.ID, Job: j.label, Members: len(t.Jobs), Digest: digestOf(t),
	}
	silent := t.StillSilent(v.jobs)
	list, advice := "hosts: "+listed(t.Machines), t.Hint(len(silent) > 0)
	switch t.Kind {
	case jobs.SilentMachine:
		e.Machine, e.Page, list = jobs.Label(t.Name), machinePage(t.Name), "late jobs: "+listed(linesOf(t))
		if len(silent) > 0 {
			advice = silenceText(silent[0])
		}
	case jobs.SilentMachines:
		if len(silent) > 0 {
			list = silentMachinesText(t, silent)
		}
	case jobs.ClonedMachine:
		e.Machine, e.Page, e.Kind, e.State = jobs.Label(t.Name), machinePage(t.Name), kindConflict, string(jobs.Conflict)
		list = "Each host's successes hide the other's failures in these jobs: " + listed(linesOf(t))
	case jobs.LateLine:
		e.Line, e.Page = jobs.Label(t.Name), linePage(t.Name)
	default:
		example := incidentEvent(kindOf(j.Incident.State, j, false), j, v.now)
		e.Line, e.Page, e.Kind, e.State = jobs.Label(t.Name), linePage(t.Name), example.Kind, example.State
		advice = "for example, " + example.Text
	}
	e.Text = t.Headline(v.jobs) + "\n" + list + "\n" + advice
	return e
}

// silenceText says when the machine of a job's incident fell silent, and what to do.
func silenceText(s *jobs.Status) string {
	const text = "%s was last heard from at %s. %s\nIf the host is gone for good: ticketing jobs forget --machine %s"
	return fmt.Sprintf(text, s.Machine, timeText(jobs.Time(s.Incident.Heard)), jobs.SilentMachineHint, display.ShellWord(s.Machine))
}

// silentMachinesText lists the machines that are still silent apart from those that are back.
func silentMachinesText(t *jobs.IncidentGroup, silent []*jobs.Status) string {
	var names []string
	var heard time.Duration
	for _, s := range silent {
		names, heard = append(names, s.Machine), max(heard, s.Incident.Heard)
	}
	text := fmt.Sprintf("hosts: %s\nNone of them has been heard from since %s.", listed(names), timeText(jobs.Time(heard)))
	back := slices.DeleteFunc(slices.Clone(t.Machines), func(name string) bool { return slices.Contains(names, name) })
	if len(back) > 0 {
		text += "\nreporting again, but with jobs that are still late: " + listed(back)
	}
	return text
}

// groupEndEvent closes the problem whose last event was last. job is the status of one of its last jobs, or nil if that was forgotten.
func groupEndEvent(last *event, job *jobs.Status, isRouted bool) event {
	e := event{Kind: kindRecovered, Page: last.Page, Job: last.Job, Members: last.Members, Machine: last.Machine, Line: last.Line}
	end := "the incident is over"
	switch {
	case job == nil:
		e.State, end = stateForgotten, "the incident is closed, because its last job was forgotten"
	case !isRouted:
		e.State, end = stateRerouted, "the incident is no longer in this receiver's namespaces"
	case job.Incident != nil:
		end = "the incident is closed, because its last job has another problem now"
	case job.Retired:
		end = "the incident is closed, because its last job was removed from its crontab"
	case job.State == jobs.Paused:
		end = "the incident is closed, because its last job was paused"
	}
	e.Text = end + "; the last alert was: " + last.headline()
	return e
}

// digestOf changes when a job joins a group, leaves it, or changes its state.
func digestOf(t *jobs.IncidentGroup) string {
	var all strings.Builder
	all.WriteString(string(t.Kind))
	for _, s := range t.Jobs {
		all.WriteString(" " + s.Key + " " + string(s.Incident.State))
	}
	return shortHash(all.String())
}

func linesOf(t *jobs.IncidentGroup) (lines []string) {
	for _, s := range t.Jobs {
		lines = append(lines, s.ShortName())
	}
	slices.Sort(lines)
	return lines
}

// listed names the first of some jobs or machines, and counts the others.
func listed(names []string) string {
	n, size := 0, 0
	for n < min(len(names), maxListed) && size+len(names[n]) <= maxListBytes {
		size += len(names[n]) + len(", ")
		n++
	}
	text := strings.ToValidUTF8(strings.Join(names[:n], ", "), "?")
	if n < len(names) {
		text += fmt.Sprintf(" and %d more", len(names)-n)
	}
	return text
}

func machinePage(name string) string { return "jobs?machine=" + url.QueryEscape(name) }

func linePage(name string) string { return "jobs?line=" + url.QueryEscape(name) }
