package jobs

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// Status is all that the readers of many jobs need of one. It has no texts, so it stays the same for long.
type Status struct {
	*lock.Job
	State State
	// Problem is why the job raises an alert: a bad state other than Slow, or "". Slow says whether its run is too long.
	// A pause hides both. The job's AlertAfter only delays the alerts for periods without a success.
	Problem State
	Slow    bool
	Verdict Verdict
	// Incident is the open one, or nil. It alone says whether a pager has the job.
	Incident *Incident

	Site
	Prefix string        // of its namespace
	Heard  time.Duration // the Unix time at which a request, a result or a declaration last arrived

	// Absent has the machines that declare a job with the lock but have stopped asking for it, separated by spaces.
	Absent string

	// The next two fields ignore runs and ticks whose results may still arrive.

	// FailureOrMiss is the failure or the missed period that has ended last. It may be zero.
	FailureOrMiss lock.Run
	// Gap is the first tick of the latest series without a request that a request has followed, or 0.
	Gap time.Duration
}

// Alerting reports whether the job needs attention, as the health and the lists show it. Only its Incident says whether
// that is worth a page.
func (s *Status) Alerting() bool { return s.Problem != "" || s.Slow }

// Evaluate returns the status of a job, and its next memory. For the same record, memory and leader, they hold until now.Until.
// It leaves Prefix to the caller, and the group of a new incident to a Grouper.
func Evaluate(j *lock.Job, m Memory, leader *Leader, now *Clock) (Status, Memory) {
	s := Status{Job: j, Site: SiteOf(j), Heard: lastHeard(j)}
	j = withStalledTicks(j, now)
	missing := &results{j, leader, now}
	s.State = stateOf(j, now)
	s.Problem, s.Slow = problems(j, s.State, now)
	s.Absent = absentMachines(j, now)
	s.FailureOrMiss, s.Gap = missing.lastFailureOrMiss(), missing.lastUnasked()

	m.Known = lastClosedByPause(&m, now)
	m.Paused = firstPause(j, m.Paused)
	j = withPausesSince(j, m.Paused)
	m.Unasked = gapBeforePause(j, s.State, &m.Note)
	s.Verdict = judge(withGap(j, m.Unasked), s.State, missing, &m)
	if s.Verdict.MustAct() && leader.clientsReturn(j, now) {
		s.Verdict = Verdict{Undecided: true}
	}
	m.Last = nextIncident(&m, &s, now)
	m.Known = lastClosedByPause(&m, now)
	s.Incident = m.Open()
	return s, m
}
