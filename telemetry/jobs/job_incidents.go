package jobs

import (
	"cmp"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// JobIncident is an Incident in the API.
type JobIncident struct {
	Since   time.Time        `json:"since"`  // the start of the first run or period that went wrong
	Opened  time.Time        `json:"opened"` // when somebody had to act
	End     time.Time        `json:"end,omitzero"`
	EndedBy string           `json:"ended_by,omitempty"` // a Closure
	Cause   string           `json:"cause"`              // a State
	Runs    []JobIncidentRun `json:"runs,omitempty"`     // the first and the latest ones, oldest first
	Group   *JobGroup        `json:"group,omitempty"`    // nil if the job is alone
}

// JobIncidentRun is an IncidentRun in the API.
type JobIncidentRun struct {
	Start time.Time `json:"start"`
	Text  string    `json:"text"`
	Host  string    `json:"host,omitempty"`
	Token string    `json:"token,omitempty"` // only while the server has the run's details
}

// JobGroup is a Group of several jobs in the API.
type JobGroup struct {
	ID      string `json:"id"`
	Kind    string `json:"kind"` // a GroupKind
	Text    string `json:"text"` // while the incident is open, the headline
	Machine string `json:"machine,omitempty"`
	Line    string `json:"line,omitempty"`
}

// Began returns when the job's work first went wrong.
func (i *Incident) Began() time.Time { return Time(cmp.Or(i.Since, i.Start)) }

// SetIncidents sets the job's incidents. list has all jobs, and isKept reports whether the server has the details of a run.
func (f *Job) SetIncidents(past Past, list []*Status, isKept func(token uint64) bool) {
	f.IncidentsSince = Time(max(past.Since, unix(f.Created))) // nothing is known about the time before its record
	for _, i := range past.Incidents {
		one := JobIncident{Since: i.Began(), Opened: Time(i.Start), End: Time(i.End), EndedBy: string(i.EndedBy), Cause: string(i.Cause)}
		for _, r := range i.Runs {
			one.Runs = append(one.Runs, describeIncidentRun(r, f.Watched, isKept))
		}
		if i.Group.Kind != OneJob {
			one.Group = describeGroup(i, list)
		}
		f.Incidents = append(f.Incidents, one)
	}
}

func describeIncidentRun(r IncidentRun, isWatched bool, isKept func(token uint64) bool) JobIncidentRun {
	f := JobIncidentRun{Start: Time(r.Start), Text: "missed: no run started"}
	if r.Token == 0 {
		return f
	}

	entry := lock.Run{Report: lock.Report{Ending: r.Ending, Code: r.Code}, Token: r.Token, Start: r.Start, End: r.End}
	if isWatched {
		entry.Watch = r.Token
	}
	run := RunOf(entry, f.Start)
	f.Text, f.Host = run.Text, r.Host
	if r.Ending == 0 {
		f.Text = "took too long"
	}
	if isKept(r.Token) {
		f.Token = run.Token
	}
	return f
}

func describeGroup(i *Incident, list []*Status) *JobGroup {
	g := &JobGroup{ID: i.Group.ID, Kind: string(i.Group.Kind)}
	switch i.Group.Kind {
	case FailingLine:
		g.Line, g.Text = i.Group.Name, "its crontab entry failed on several hosts"
	case LateLine:
		g.Line, g.Text = i.Group.Name, "its crontab entry was late on several hosts"
	case SilentMachine:
		g.Machine, g.Text = i.Group.Name, "several jobs of its host were late"
	case ClonedMachine:
		g.Machine, g.Text = i.Group.Name, "a clone of its host used the same job keys"
	default:
		g.Text = "jobs were late on several hosts"
	}
	if i.End != 0 {
		return g
	}

	groups := IncidentGroups(list)
	at := slices.IndexFunc(groups, func(t *IncidentGroup) bool { return t.ID == g.ID })
	if at >= 0 {
		g.Text = groups[at].Headline(list)
	}
	return g
}
