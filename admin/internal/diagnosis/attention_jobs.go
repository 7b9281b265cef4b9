package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/display"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// itemsPerTurn is how many locked jobs, groups or watched jobs are listed before it is the turn of the next kind.
const itemsPerTurn = 3

// addJobs adds the open incidents, and then the bad jobs without one. Otherwise "nothing is wrong" would stand beside "1 failing".
func (s *survey) addJobs() {
	var list, others []*jobs.Status
	var paused finding.List
	for _, j := range s.Jobs {
		if !s.within.Contains(j.Key) {
			continue
		}
		list = append(list, j)
		hangsInDeadlock := j.Slow && s.explained[j.Key]
		if j.Incident == nil && j.State.Bad() && !hangsInDeadlock {
			others = append(others, j)
		}
		if j.State == jobs.Paused {
			paused = append(paused, finding.Finding{
				Kind: finding.PausedJob, Subject: finding.Subject{Keys: []string{j.Key}},
				Since: jobs.Time(j.Pause.Since), HarmSince: jobs.Time(j.LastSuccess.Start),
			})
		}
	}

	s.counts = &apitypes.CauseCounts{}
	s.addIncidents(list)
	slices.SortFunc(others, compareUrgency)
	others = inTurns(others, func(j *jobs.Status) []*jobs.Status { return []*jobs.Status{j} })
	s.counts.Others = len(others)
	addSome(s, others, maxConcerns, s.jobFinding, finding.BadJob, "jobs with a problem but no incident", showJobs)
	s.found = append(s.found, paused...)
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

// jobFinding describes one job that is in a bad state, or has an open incident.
func (s *survey) jobFinding(status *jobs.Status) finding.Finding {
	record, now := status.Job, s.Now
	j := jobs.Explained(record, now, s.Causes)
	f := finding.Finding{Kind: finding.BadJob, HarmSince: jobs.Time(record.LastSuccess.Start), JobState: j.State}
	f.Keys, f.Client, f.Facts = []string{j.Key}, j.Label, finding.Facts{"text": cmp.Or(j.Detail, j.Text)}
	if j.State == jobs.Conflict {
		f.Facts["text"] = finding.Name(cmp.Or(j.Detail, j.Text))
	}
	if j.Label != "" {
		f.Headline = fmt.Sprintf("job %s is %s", jobs.Title(record), j.State.Words())
	}
	f.Commands = []apitypes.Command{{Text: "Details:", Command: jobs.WithKey("ticketing jobs KEY", j.Key)}}
	f.Pause = &apitypes.PauseTarget{Key: j.Key, Watched: j.Watched}
	switch {
	case j.State != jobs.Impossible && jobs.IsSlow(record, now): // the run also explains the ticks that it has blocked
		run := jobs.RunOf(jobs.OldestRun(record), now)
		f.JobState, f.Case, f.Facts["host"], f.Pause = jobs.Slow, finding.SlowRun, run.Host, nil
		f.Effects, f.Links = s.waitersOf(j.Key), linkTo("Show the run", runPage(j.Key, run.Token))
		addSource(&f, s.Key(j.Key), jobs.OldestRun(record).Token)
		if run.Stopped != nil {
			f.Case, f.Facts["advice"] = f.Case.Or(finding.WithOwnAdvice), j.Steps[0].Text
			break
		}
		f.Stop = s.stopTargetOfRun(record)
	case j.State == jobs.Failing && j.LastFailure != nil && j.LastFailure.Token != "":
		f.Case, f.Facts["host"] = finding.FailedRun, j.LastFailure.Host
		f.Facts["age"] = finding.Age(now.Sub(j.LastFailure.End))
		f.Links = linkTo("Show the run", runPage(j.Key, j.LastFailure.Token))
		f.Run = problems.Run{Key: j.Key, Token: record.LastFailure.Token}
	case !j.State.Bad():
		f.Case, f.Facts["now"] = finding.Recovering, j.State.Words()
		f.Links = linkTo("Show the job", keyPage("job", j.Key))
	default:
		f.Links = linkTo("Show what to do", keyPage("job", j.Key))
	}
	f.Case.Topic = cmp.Or(f.Case.Topic, explain.State(string(f.JobState)))
	if outage := outageBehind(record, &j, now); outage != nil {
		f.Links = append(f.Links, apitypes.PageLink{Text: "Show the outage", Page: "history?id=" + outage.ID})
	}
	return f
}

func runPage(key, token string) string { return keyPage("run", key) + "&token=" + token }

// outageBehind returns the outage that the newest problem of a job comes from, or nil.
func outageBehind(record *lock.Job, j *jobs.Job, now time.Time) *jobs.Outage {
	switch {
	case jobs.IsSlow(record, now):
	case j.State == jobs.Failing && record.Failing() && j.LastFailure != nil:
		return j.LastFailure.LostIn
	case j.State == jobs.Late && len(record.Outages) > 0:
		for _, run := range slices.Backward(j.Runs) {
			if run.Outcome == jobs.OutcomeNotAsked {
				return run.LostIn
			}
		}
	}
	return nil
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

func someOf(names []string) string { return problems.Some(names, maxConcerns) }
