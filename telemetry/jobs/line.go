package jobs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

const (
	// minLineJobs is from how many of its jobs on a grouped list shows a line instead.
	minLineJobs = 3
	// maxNamedMachines is how many machines a part of a line names.
	maxNamedMachines = 3
)

// Entry is a row of a grouped list: one job, or a line that many machines watch.
type Entry struct {
	Job      Job    `json:"job"` // for a line: one of its jobs in the state that describes it best
	Line     *Line  `json:"line,omitempty"`
	Incident bool   `json:"incident,omitempty"` // Job has an open one
	Machine  string `json:"machine,omitempty"`  // that of Job: see Site
	Own      bool   `json:"own,omitempty"`      // see IsOwn
}

// Line sums up the jobs of one crontab line on many machines.
type Line struct {
	Name            string     `json:"name"`
	Machines        int        `json:"machines"` // without those that have withdrawn it
	States          Counts     `json:"states"`   // of their jobs
	Parts           []LinePart `json:"parts"`    // what is not in order, the most important first
	LastSuccess     time.Time  `json:"last_success,omitzero"`
	SchedulesDiffer bool       `json:"schedules_differ,omitempty"` // as with starts that are spread over the machines
}

// LinePart is the machines on which a line has one condition.
type LinePart struct {
	Text     string   `json:"text"`               // such as "fails on 3 of 500"
	Machines []string `json:"machines,omitempty"` // only if they are few
}

// tier orders a grouped list before the states do. One dead machine makes all its lines late, and that must hide neither
// a job with the lock nor a line that fails.
type tier int

const (
	badLocked tier = iota
	badWatched
	lateWatched
	notBad
)

func tierOf(s State, isWatched bool) tier {
	switch {
	case !s.Bad():
		return notBad
	case !isWatched:
		return badLocked
	case s == Late || s == Overdue:
		return lateWatched
	}
	return badWatched
}

// CompareEntries orders entries like a grouped List.
func CompareEntries(a, b Entry) int { return Filter{}.compare(a.place(), b.place()) }

func (e *Entry) place() place {
	state := urgency(e.Job.State, e.Incident)
	p := place{tierOf(state, e.Job.Watched), state, e.Job.Key}
	if e.Line != nil {
		p.key = lineKey(e.Line.Name)
	}
	p.key = shownKey(e.Job.Label, p.key)
	return p
}

// shownKey returns the text by which a grouped list sorts a job or a line. People read the label first.
func shownKey(label, key string) string {
	if label == "" {
		return key
	}
	return strings.ToLower(label) + "  " + key
}

// lineKey returns the key by which a line is sorted. No job has it, because no key contains a space.
func lineKey(name string) string { return name + " @" }

// entry returns the row of an item. record is the current one of its job.
func (it *item) entry(record *lock.Job, j Job) Entry {
	machine := SiteOf(record).Machine
	return Entry{Job: j, Line: it.line, Incident: it.job.Incident != nil, Machine: machine, Own: IsOwn(record, machine)}
}

// linesOf returns the items that stand for many jobs, by their Site.Line. found has jobs in all states, because
// "fails on 3 of 500" needs them. A filter that names a line or a machine, also by the @ of a key, asks for single jobs.
func (f Filter) linesOf(found []*Status) map[string]item {
	wantsJobs := !f.Grouped || f.Line != "" || f.Machine != "" || strings.Contains(f.Text, "@")
	if wantsJobs {
		return nil
	}
	byLine := map[string][]*Status{}
	for _, j := range found {
		if j.Machine != "" {
			byLine[j.Line] = append(byLine[j.Line], j)
		}
	}

	items := map[string]item{}
	for name, all := range byLine {
		matches := slices.DeleteFunc(slices.Clone(all), func(j *Status) bool { return !f.hasState(j) })
		if len(matches) < minLineJobs {
			continue
		}
		it := f.itemOf(conditionsOf(matches)[0].jobs[0])
		it.key, it.line = shownKey(labelOf(it.job.Job), lineKey(name)), summaryOf(it.job, all)
		items[name] = it
	}
	return items
}

// condition is what some jobs of a line have in common.
type condition struct {
	state     State // "" for a good one with an open incident
	withdrawn bool
}

// share is the jobs of a line that have one condition.
type share struct {
	condition
	jobs []*Status
}

func conditionOf(j *Status) condition {
	switch {
	case j.State.Bad():
		return condition{state: j.State}
	case j.Incident != nil:
		return condition{}
	}
	return condition{j.State, j.Retired}
}

func (c condition) tier() tier {
	if c.withdrawn {
		return notBad + 1
	}
	return tierOf(urgency(c.state, c.state == ""), true)
}

// conditionsOf divides the jobs of a line. The share that describes it best is first: the largest of the most urgent tier.
func conditionsOf(list []*Status) []share {
	var shares []share
	for _, j := range list {
		c := conditionOf(j)
		i := slices.IndexFunc(shares, func(s share) bool { return s.condition == c })
		if i < 0 {
			i, shares = len(shares), append(shares, share{condition: c})
		}
		shares[i].jobs = append(shares[i].jobs, j)
	}
	slices.SortStableFunc(shares, func(a, b share) int { return cmp.Or(cmp.Compare(a.tier(), b.tier()), len(b.jobs)-len(a.jobs)) })
	return shares
}

// summaryOf sums up all jobs of a line. example is the one that stands for them.
func summaryOf(example *Status, all []*Status) *Line {
	line := &Line{Name: example.Line, States: Counts{}, Parts: []LinePart{}}
	var lastSuccess time.Duration
	for _, j := range all {
		lastSuccess = max(lastSuccess, j.LastSuccess.End)
		hasOtherSchedule := j.Plan.Text != example.Plan.Text || j.Plan.Zone != example.Plan.Zone
		if !conditionOf(j).withdrawn {
			line.SchedulesDiffer = line.SchedulesDiffer || hasOtherSchedule
			line.Machines++
			line.States[j.State]++
		}
	}
	line.LastSuccess = Time(lastSuccess)

	for _, s := range conditionsOf(all) {
		isInOrder := !s.withdrawn && rank(s.state) == rank(Running)
		if !isInOrder {
			line.Parts = append(line.Parts, s.part(line.Machines))
		}
	}
	return line
}

// part describes a share of a line that so many machines watch.
func (s *share) part(machines int) LinePart {
	var p LinePart
	switch {
	case s.withdrawn:
		p.Text = fmt.Sprintf("withdrawn on %d", len(s.jobs))
	case s.state == "":
		p.Text = fmt.Sprintf("open incident on %d of %d", len(s.jobs), machines)
	case s.state == Failing:
		p.Text = fmt.Sprintf("fails on %d of %d", len(s.jobs), machines)
	default:
		p.Text = fmt.Sprintf("%s on %d of %d", s.state.Words(), len(s.jobs), machines)
	}
	if len(s.jobs) > maxNamedMachines {
		return p
	}
	for _, j := range s.jobs {
		p.Machines = append(p.Machines, j.Machine)
	}
	slices.Sort(p.Machines)
	return p
}
