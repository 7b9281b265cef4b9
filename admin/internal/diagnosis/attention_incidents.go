package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// maxIncidents is how many open incidents the attention names. One more item counts the rest.
const maxIncidents = 100

// addIncidents adds one item for each incident that a pager has. list has all jobs of the scope.
func (s *survey) addIncidents(list []*jobs.Status, now time.Time) {
	groups := inTurns(jobs.IncidentGroups(list), func(t *jobs.IncidentGroup) []*jobs.Status { return t.Jobs })
	for i, t := range groups {
		s.counts.Incidents++
		s.counts.Jobs += len(t.Jobs)
		if i >= s.most(maxIncidents) {
			continue
		}
		c := s.groupConcern(t, list, now)
		c.Severe, c.Headline = true, t.Headline(list)
		c.Keys, c.Since = namesOf(t.Jobs, keyOf), beginningOf(t)
		c.Incident = &apitypes.OpenIncident{ID: t.ID, Since: c.Since, Jobs: len(t.Jobs)}
		s.items = append(s.items, c)
	}

	if len(groups) > s.most(maxIncidents) {
		s.items = append(s.items, apitypes.Concern{
			Kind: "job", Label: fmt.Sprintf("%d more", len(groups)-maxIncidents), Severe: true, Title: "More incidents",
			Lines: oneLine("", "only %d of %d open incidents are shown", maxIncidents, len(groups)), Links: []apitypes.PageLink{showJobs},
		})
	}
}

func beginningOf(t *jobs.IncidentGroup) time.Time {
	first := slices.MinFunc(t.Jobs, func(x, y *jobs.Status) int { return x.Incident.Began().Compare(y.Incident.Began()) })
	return first.Incident.Began()
}

// groupConcern returns the details of an incident, and what to do.
func (s *survey) groupConcern(t *jobs.IncidentGroup, list []*jobs.Status, now time.Time) apitypes.Concern {
	var c apitypes.Concern
	isSilent := false
	switch t.Kind {
	case jobs.OneJob:
		c = s.jobConcern(t.Jobs[0], now)
		c.SetJobState(t.Jobs[0].Incident.State)
		return c
	case jobs.FailingLine:
		c = failingLineConcern(t)
	case jobs.LateLine:
		c = lineConcern(t.Name)
		c.SetJobState(jobs.Late)
		c.Lines = oneLine(explain.Incidents, "no run was reported by %s", someOf(t.Machines))
	case jobs.ClonedMachine:
		c = machineConcern(t.Name)
		c.SetJobState(jobs.Conflict)
		c.Lines = oneLine(explain.State(string(jobs.Conflict)), "jobs: %s", someOf(namesOf(t.Jobs, lineOf)))
	default:
		silent := t.StillSilent(list)
		c, isSilent = silenceConcern(t, silent, now), len(silent) > 0
	}
	c.Lines[0].Hint = t.Hint(isSilent)
	return c
}

// failingLineConcern names the most frequent failure, and leads to a run with it.
func failingLineConcern(t *jobs.IncidentGroup) apitypes.Concern {
	c := lineConcern(t.Name)
	c.SetJobState(t.Jobs[0].Incident.State)
	c.Lines = oneLine(explain.Incidents, "on %s", someOf(t.Machines))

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
		return c
	}

	alike := byFailure[typical]
	c.SetJobState(jobs.Failing)
	c.Lines[0].Message = fmt.Sprintf("%s (on %s)", typical, someOf(namesOf(alike, machineOf)))
	if len(alike) < len(t.Jobs) {
		c.Lines[0].Message += fmt.Sprintf("; a different problem on %d more", len(t.Jobs)-len(alike))
	}
	example := keyPage("run", alike[0].Key) + "&token=" + decimal(alike[0].LastFailure.Token)
	c.Links = append(c.Links, apitypes.PageLink{Text: "Show a run", Page: example})
	c.Run = problems.Run{Key: alike[0].Key, Token: alike[0].LastFailure.Token}
	return c
}

// silenceConcern describes the late jobs of one or many machines. silent has a job of each machine that is still silent.
func silenceConcern(t *jobs.IncidentGroup, silent []*jobs.Status, now time.Time) apitypes.Concern {
	c := apitypes.Concern{Kind: "machines", Links: []apitypes.PageLink{{Text: "Show the late jobs", Page: "jobs?state=late"}}}
	c.Commands = []apitypes.Command{{Text: "Details:", Command: "ticketing jobs --state late"}}
	flag, names := "--machine NAME", "machines: "+someOf(t.Machines)
	switch {
	case t.Kind == jobs.SilentMachine:
		c = machineConcern(t.Name)
		flag, names = machineFlag(t.Name), "jobs: "+someOf(namesOf(t.Jobs, lineOf))
	case len(silent) > 0:
		names = "machines: " + someOf(namesOf(silent, machineOf))
	}
	if len(silent) == 0 {
		c.SetJobState(jobs.Late)
		c.Lines = oneLine(explain.Incidents, "%s", names)
		return c
	}

	last := slices.MaxFunc(silent, func(x, y *jobs.Status) int { return cmp.Compare(x.Incident.Heard, y.Incident.Heard) })
	silence := age(now.Sub(jobs.Time(last.Incident.Heard)))
	c.Label, c.Lines = "silent", oneLine(explain.Incidents, "last heard from %s ago; %s", silence, names)
	c.Commands = append(c.Commands,
		apitypes.Command{Text: "During maintenance:", Command: "ticketing jobs pause " + flag + " --for 2h --reason maintenance"},
		apitypes.Command{Text: "If the host is gone for good:", Command: "ticketing jobs forget " + flag})
	return c
}
