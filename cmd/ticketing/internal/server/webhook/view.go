package webhook

import (
	"time"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/jobs"
	"github.com/ticketing-io/ticketing/internal/scope"
)

// view is the server at one moment. All senders share it, and none changes it.
type view struct {
	*Settings
	now     time.Time
	state   node.State
	members []replica.MemberState
	health  api.Health
	leads   bool      // this node serves, so it knows all jobs and problems
	jobs    []jobView // only if it leads
	causes  *history.Causes
	key     func(string) service.Key // reads the current state
}

// jobView is a job's record, and what follows from it.
type jobView struct {
	*lock.Job
	label   string // see jobs.Label
	prefix  string // of its namespace
	state   jobs.State
	verdict jobs.Verdict
	setback lock.Run
	causes  *history.Causes
}

// explain names the outage that a run fell victim to, or the decided cause of its wait. It returns the run, which may be nil.
func (j *jobView) explain(run *jobs.Run) *jobs.Run { return jobs.Explain(run, j.Key, j.causes) }

// describe returns the job with all its runs explained.
func (j *jobView) describe(now time.Time) jobs.Job { return jobs.Explained(j.Job, now, j.causes) }

func look(c Config, settings *Settings) *view {
	v := &view{Settings: settings, now: time.Now(), state: c.State(), members: c.Members(), health: c.Health(), causes: c.History.Causes(), key: c.Key}
	if v.state.Outage() != nil {
		return v
	}

	// A node that has stopped serving returns no jobs, which must not look as if all were forgotten.
	waiters := jobs.Waiters(c.Waiters())
	records := c.Jobs()
	after := c.State()
	v.leads = after.Outage() == nil && after.Term == v.state.Term
	if !v.leads {
		return v
	}

	v.jobs = make([]jobView, len(records))
	for i, j := range records {
		v.jobs[i] = v.ofJob(j, waiters)
	}
	return v
}

func (v *view) ofJob(j *lock.Job, waiters jobs.Waiters) jobView {
	prefix, _ := scope.NamespaceOf(v.Prefixes, j.Key)
	return jobView{
		Job: j, label: jobs.Label(j.Key), prefix: prefix, causes: v.causes,
		state: jobs.StateOf(j, v.now), verdict: jobs.Judge(j, waiters, v.now), setback: jobs.LastSetback(j, v.now),
	}
}

// follows reports whether another node is the leader.
func (v *view) follows() bool { return v.state.Leader.ID != "" && v.state.Leader.ID != v.state.ID }
