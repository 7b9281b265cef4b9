package notify

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/stuck"
)

// view is the server at one moment. All senders share it, and none changes it.
type view struct {
	*Settings
	now     time.Time
	state   node.State
	members []replica.MemberState
	health  health
	leads   bool           // this node serves, so it knows all jobs and problems
	jobs    []*jobs.Status // only if it leads
	causes  *history.Causes
	past    func(string) jobs.Past // reads the current state

	// Only a leader has these.
	hasCaughtUp bool   // its clients and members have had the time to return
	settled     health // without the findings that are held back (planned_work.go)
	stuck       stuck.Report
	failures    map[string]*failure // by receiver
	overlaps    []overlap           // the oldest first; only in one view per overlapPoll
}

// health has the findings that notify, with the problems before the warnings.
type health struct {
	State    string
	findings finding.List
}

func healthOf(found finding.List) health {
	warnings := found.Where(func(f *finding.Finding) bool { return !f.IsProblem() })
	return health{found.State(), append(found.Where((*finding.Finding).IsProblem), warnings...)}
}

// jobView is a job's status, with what its events need.
type jobView struct {
	*jobs.Status
	label  string // see jobs.Label
	prefix string // of its namespace
	causes *history.Causes
	all    []*jobs.Status // of the view
}

// isGrouped reports whether the job's incident shares its cause with others.
func (j *jobView) isGrouped() bool { return j.Incident != nil && j.Incident.Group.Kind != jobs.OneJob }

// identify adds to an event what programs group it by.
func (j *jobView) identify(e event, s subject) event {
	e.Machine, e.Line = jobs.Label(j.Machine), jobs.Label(j.Line)
	if j.Incident != nil {
		e.Group = j.Incident.Group.ID
	}
	if s.Name != j.label {
		e.Job = j.label
	}
	return e
}

// explain names the outage that a run fell victim to, or the decided cause of its wait. It returns the run, which may be nil.
func (j *jobView) explain(run *jobs.Run) *jobs.Run { return jobs.Explain(run, j.Key, j.causes) }

// describe returns the job with all its runs explained.
func (j *jobView) describe(now time.Time) jobs.Job { return jobs.Explained(j.Job, now, j.causes) }

func look(c Config, settings *Settings) *view {
	v := &view{Settings: settings, now: time.Now(), state: c.State(), members: c.Members(), health: healthOf(c.Findings()), causes: c.History.Causes()}
	v.past = c.Past
	if v.state.Outage() != nil {
		return v
	}

	// A node that has stopped serving returns no jobs, which must not look as if all were forgotten.
	all := c.Jobs()
	after := c.State()
	v.leads = after.Outage() == nil && after.Term == v.state.Term
	if v.leads {
		v.stuck = c.Stuck()
		v.jobs, v.now = all, time.Now() // no incident in the list is newer than the view
	}
	return v
}

func (v *view) ofJob(s *jobs.Status) *jobView {
	prefix, _ := scope.NamespaceOf(v.Prefixes, s.Key)
	return &jobView{Status: s, label: jobs.Label(s.Key), prefix: prefix, causes: v.causes, all: v.jobs}
}

// routes reports whether a job is in the namespaces. Each job is if those are nil.
func (v *view) routes(s *jobs.Status, namespaces []string) bool {
	return v.routesKey(s.Key, namespaces)
}

func (v *view) routesKey(key string, namespaces []string) bool {
	if namespaces == nil {
		return true
	}
	prefix, _ := scope.NamespaceOf(v.Prefixes, key)
	return slices.Contains(namespaces, prefix)
}

// counts returns the numbers of the jobs in the namespaces by state.
func (v *view) counts(namespaces []string) jobs.Counts {
	isOther := func(s *jobs.Status) bool { return !v.routes(s, namespaces) }
	return jobs.Count(slices.DeleteFunc(slices.Clone(v.jobs), isOther))
}

// follows reports whether another node is the leader.
func (v *view) follows() bool { return v.state.Leader.ID != "" && v.state.Leader.ID != v.state.ID }
