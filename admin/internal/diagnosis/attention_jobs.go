package diagnosis

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/internal/base/display"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// itemsPerTurn is how many locked jobs, groups or watched jobs are listed before it is the turn of the next kind.
const itemsPerTurn = 3

// addJobs adds the open incidents, and then the bad jobs without one. Otherwise "nothing is wrong" would stand beside "1 failing".
func (s *survey) addJobs() {
	now := s.Now
	var list, others []*jobs.Status
	for _, j := range s.Jobs {
		if !s.within.Contains(j.Key) {
			continue
		}
		list = append(list, j)
		hangsInDeadlock := j.Slow && s.explained[j.Key]
		if j.Incident == nil && j.State.Bad() && !hangsInDeadlock {
			others = append(others, j)
		}
	}

	s.counts = &apitypes.CauseCounts{}
	s.addIncidents(list, now)
	slices.SortFunc(others, compareUrgency)
	others = inTurns(others, func(j *jobs.Status) []*jobs.Status { return []*jobs.Status{j} })
	s.counts.Others = len(others)
	for _, j := range others[:min(len(others), s.most(maxConcerns))] {
		s.items = append(s.items, s.jobConcern(j, now))
	}
	s.addRest("job", len(others), false, "jobs with a problem but no incident", showJobs)
}

// compareUrgency puts the jobs that raise an alert first, and orders them like the list of jobs.
func compareUrgency(x, y *jobs.Status) int {
	switch {
	case x.Alerting() && !y.Alerting():
		return -1
	case y.Alerting() && !x.Alerting():
		return 1
	}
	return cmp.Or(slices.Index(jobs.States, x.State)-slices.Index(jobs.States, y.State), cmp.Compare(x.Key, y.Key))
}

// inTurns lets locked jobs, groups and single watched jobs take turns, so that no kind pushes out another.
// Each kind keeps its order.
func inTurns[T any](causes []T, jobsOf func(T) []*jobs.Status) []T {
	var locked, groups, watched []T
	for _, cause := range causes {
		members := jobsOf(cause)
		switch {
		case len(members) > 1:
			groups = append(groups, cause)
		case members[0].OnlyWatched:
			watched = append(watched, cause)
		default:
			locked = append(locked, cause)
		}
	}

	ordered := make([]T, 0, len(causes))
	for from := 0; len(ordered) < len(causes); from += itemsPerTurn {
		for _, kind := range [][]T{locked, groups, watched} {
			rest := kind[min(from, len(kind)):]
			ordered = append(ordered, rest[:min(itemsPerTurn, len(rest))]...)
		}
	}
	return ordered
}

// jobConcern describes one job that is in a bad state, or has an open incident.
func (s *survey) jobConcern(status *jobs.Status, now time.Time) apitypes.Concern {
	record := status.Job
	j := jobs.Explained(record, now, s.Causes)
	c := apitypes.Concern{Kind: "job", Key: j.Key, Who: j.Label, Since: jobs.Time(record.LastSuccess.Start)}
	c.SetJobState(j.State)
	if j.Label != "" {
		c.Headline = fmt.Sprintf("job %s is %s", jobs.Title(record), c.Label)
	}
	c.Commands = []apitypes.Command{{Text: "Details:", Command: jobs.WithKey("ticketing jobs KEY", j.Key)}}
	text := cmp.Or(j.Detail, j.Text)
	topic := explain.State(string(j.State))
	runLink := func(token string) []apitypes.PageLink {
		return []apitypes.PageLink{{Text: "Show the run", Page: keyPage("run", j.Key) + "&token=" + token}}
	}
	switch {
	case j.State != jobs.Impossible && jobs.IsSlow(record, now): // the run also explains the ticks that it has blocked
		run := jobs.RunOf(jobs.OldestRun(record), now)
		c.SetJobState(jobs.Slow)
		topic = explain.State(string(jobs.Slow))
		c.Lines = slices.Concat(oneLine(topic, "on %s: %s", run.Host, text), s.waitersOf(j.Key))
		c.Links = runLink(run.Token)
		addSource(&c, s.Key(j.Key), jobs.OldestRun(record).Token)
		if run.Stopped != nil {
			c.Lines[0].Hint = j.Steps[0].Text
			break
		}
		c.Stop = s.stopTargetOfRun(record)
	case j.State == jobs.Failing && j.LastFailure != nil && j.LastFailure.Token != "":
		c.Lines = oneLine(topic, "%s (on %s, %s ago)", text, j.LastFailure.Host, age(now.Sub(j.LastFailure.End)))
		c.Links, c.Run = runLink(j.LastFailure.Token), problems.Run{Key: j.Key, Token: record.LastFailure.Token}
		c.Pause = &apitypes.PauseTarget{Key: j.Key, Watched: j.Watched}
	case !j.State.Bad():
		c.Lines = oneLine(explain.Incidents, "its state is now %q, but the incident is still open", j.State.Words())
		c.Lines[0].Hint = "The incident ends when a run succeeds or, for a service, when it has stayed up for a while."
		c.Links = []apitypes.PageLink{{Text: "Show the job", Page: keyPage("job", j.Key)}}
		c.Pause = &apitypes.PauseTarget{Key: j.Key, Watched: j.Watched}
	default:
		c.Lines = oneLine(topic, "%s", text)
		c.Links = []apitypes.PageLink{{Text: "Show what to do", Page: keyPage("job", j.Key)}}
		c.Pause = &apitypes.PauseTarget{Key: j.Key, Watched: j.Watched}
	}
	outage := s.outageBehind(status, now)
	if outage != nil {
		c.Links = append(c.Links, apitypes.PageLink{Text: "Show the outage", Page: "history?id=" + outage.ID})
	}
	return c
}

// outageBehind returns the outage that the newest problem of a job comes from, or nil.
func (s *survey) outageBehind(j *jobs.Status, now time.Time) *jobs.Outage {
	switch {
	case jobs.IsSlow(j.Job, now):
	case j.State == jobs.Failing && j.Failing():
		return jobs.Explain(jobs.RunOf(j.LastFailure, now), j.Key, s.Causes).LostIn
	case j.State == jobs.Late && len(j.Outages) > 0:
		for _, run := range slices.Backward(jobs.Explained(j.Job, now, s.Causes).Runs) {
			if run.Outcome == jobs.OutcomeNotAsked {
				return run.LostIn
			}
		}
	}
	return nil
}

// lineConcern returns an item that leads to a line.
func lineConcern(line string) apitypes.Concern {
	return apitypes.Concern{
		Kind: "line", Where: line, Links: []apitypes.PageLink{{Text: "Show its hosts", Page: "jobs?line=" + url.QueryEscape(line)}},
		Commands: []apitypes.Command{{Text: "Details:", Command: "ticketing jobs --match " + display.ShellWord(line+"@")}},
	}
}

// machineConcern returns an item that leads to a machine.
func machineConcern(machine string) apitypes.Concern {
	return apitypes.Concern{
		Kind: "machine", Where: machine, Links: []apitypes.PageLink{{Text: "Show the host", Page: "jobs?machine=" + url.QueryEscape(machine)}},
		Commands: []apitypes.Command{{Text: "Details:", Command: "ticketing jobs " + machineFlag(machine)}},
	}
}

func machineFlag(machine string) string { return "--machine " + display.ShellWord(machine) }

func keyOf(j *jobs.Status) string     { return j.Key }
func lineOf(j *jobs.Status) string    { return j.ShortName() }
func machineOf(j *jobs.Status) string { return j.Machine }

func namesOf(list []*jobs.Status, name func(*jobs.Status) string) (names []string) {
	for _, j := range list {
		names = append(names, name(j))
	}
	return names
}

// someOf lists the first names, and counts the others.
func someOf(names []string) string {
	if len(names) <= maxConcerns {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:maxConcerns], ", "), len(names)-maxConcerns)
}
