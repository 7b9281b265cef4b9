package diagnosis

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/internal/base/display"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// maxIncidents is how many open incidents the attention names. One more item counts the rest.
const maxIncidents = 100

// addIncidents adds one finding for each incident that a pager has. list has all jobs of the scope.
func (s *survey) addIncidents(list []*jobs.Status) {
	groups := inTurns(jobs.IncidentGroups(list), func(t *jobs.IncidentGroup) []*jobs.Status { return t.Jobs })
	for _, t := range groups {
		s.counts.Incidents++
		s.counts.Jobs += len(t.Jobs)
	}
	describe := func(t *jobs.IncidentGroup) finding.Finding {
		f := s.groupFinding(t, list)
		f.Keys, f.Headline = namesOf(t.Jobs, keyOf), t.Headline(list)
		began := slices.MinFunc(t.Jobs, byBeginning).Incident.Began()
		f.Since, f.HarmSince = began, began
		f.Incident = &apitypes.OpenIncident{ID: t.ID, Since: began, Jobs: len(t.Jobs)}
		return f
	}
	addSome(s, groups, maxIncidents, describe, finding.JobIncident, "open incidents", showJobs)
}

func byBeginning(x, y *jobs.Status) int { return x.Incident.Began().Compare(y.Incident.Began()) }

// groupFinding returns the details of an incident, and what to do.
func (s *survey) groupFinding(t *jobs.IncidentGroup, list []*jobs.Status) (f finding.Finding) {
	var silent []*jobs.Status
	switch t.Kind {
	case jobs.OneJob:
		f = s.jobFinding(t.Jobs[0])
		f.Kind, f.JobState = finding.JobIncident, t.Jobs[0].Incident.State
		return f
	case jobs.FailingLine:
		f = failingEntryFinding(t)
	case jobs.LateLine:
		f = entryFinding(t.Name, jobs.Late, "no run was reported by "+someOf(t.Machines))
	case jobs.ClonedMachine:
		f = hostFinding(t, jobs.Conflict)
		f.Case.Topic = explain.State(string(jobs.Conflict))
	default:
		silent = t.StillSilent(list)
		f = s.silenceFinding(t, silent)
	}
	f.Case.Advice = t.Hint(len(silent) > 0)
	return f
}

func entryFinding(entry string, state jobs.State, text string) finding.Finding {
	return finding.Finding{
		Kind: finding.EntryIncident, Subject: finding.Subject{Group: entry}, JobState: state,
		Facts: finding.Facts{"text": text}, Links: linkTo("Show its hosts", "jobs?line="+url.QueryEscape(entry)),
		Commands: []apitypes.Command{
			{Text: "Details:", Command: "ticketing jobs --match " + display.ShellWord(entry+"@")},
		},
	}
}

func hostFinding(t *jobs.IncidentGroup, state jobs.State) finding.Finding {
	return finding.Finding{
		Kind: finding.HostIncident, Subject: finding.Subject{Group: t.Name}, JobState: state,
		Facts:    finding.Facts{"text": "jobs: " + someOf(namesOf(t.Jobs, lineOf))},
		Links:    linkTo("Show the host", "jobs?machine="+url.QueryEscape(t.Name)),
		Commands: []apitypes.Command{{Text: "Details:", Command: "ticketing jobs " + machineFlag(t.Name)}},
	}
}

// failingEntryFinding names the most frequent failure, and leads to a run with it.
func failingEntryFinding(t *jobs.IncidentGroup) finding.Finding {
	byFailure, typical := map[string][]*jobs.Status{}, ""
	for _, j := range t.Jobs {
		if j.Incident.State != jobs.Failing || j.LastFailure.Token == 0 {
			continue
		}
		text := jobs.RunOf(j.LastFailure, time.Time{}).Text
		byFailure[text] = append(byFailure[text], j)
		if len(byFailure[text]) > len(byFailure[typical]) {
			typical = text
		}
	}
	if typical == "" {
		return entryFinding(t.Name, t.Jobs[0].Incident.State, "on "+someOf(t.Machines))
	}

	alike := byFailure[typical]
	text := fmt.Sprintf("%s (on %s)", typical, someOf(namesOf(alike, machineOf)))
	if len(alike) < len(t.Jobs) {
		text += fmt.Sprintf("; a different problem on %d more", len(t.Jobs)-len(alike))
	}
	f := entryFinding(t.Name, jobs.Failing, text)
	f.Run = problems.Run{Key: alike[0].Key, Token: alike[0].LastFailure.Token}
	f.Links = append(f.Links, linkTo("Show a run", runPage(f.Run.Key, decimal(f.Run.Token)))...)
	return f
}

// silenceFinding describes the late jobs of one or many machines. silent has a job of each that is still silent.
func (s *survey) silenceFinding(t *jobs.IncidentGroup, silent []*jobs.Status) finding.Finding {
	flag, f := "--machine NAME", finding.Finding{
		Kind: finding.HostsIncident, JobState: jobs.Late,
		Facts:    finding.Facts{"text": "machines: " + someOf(t.Machines)},
		Links:    linkTo("Show the late jobs", "jobs?state=late"),
		Commands: []apitypes.Command{{Text: "Details:", Command: "ticketing jobs --state late"}},
	}
	switch {
	case t.Kind == jobs.SilentMachine:
		flag, f = machineFlag(t.Name), hostFinding(t, jobs.Late)
	case len(silent) > 0:
		f.Facts["text"] = "machines: " + someOf(namesOf(silent, machineOf))
	}
	if len(silent) == 0 {
		return f
	}

	last := slices.MaxFunc(silent, func(x, y *jobs.Status) int { return cmp.Compare(x.Incident.Heard, y.Incident.Heard) })
	f.Case, f.Facts["age"] = finding.SilentHosts, finding.Age(s.Now.Sub(jobs.Time(last.Incident.Heard)))
	f.Commands = append(f.Commands,
		apitypes.Command{Text: "During maintenance:", Command: "ticketing jobs pause " + flag + " --for 2h --reason maintenance"},
		apitypes.Command{Text: "If the host is gone for good:", Command: "ticketing jobs forget " + flag})
	return f
}
