package lock

import (
	"slices"
	"time"
)

// The first report of a watched run can arrive days after its start, and more than once.
//
// Invariant: such a report undoes nothing that has happened since that start. It brings back no record that was removed, and no
// schedule or setting that was withdrawn or replaced. Its success completes only a period of the job's present schedule.

const (
	// maxRemovals is how many removed records the table remembers.
	maxRemovals = 4096
	// certainRuns is how many runs can follow one before a record may have displaced it.
	certainRuns = MaxRuns / 2
)

// removal says that an operator or a withdrawal has removed a record.
type removal struct {
	key string
	at  time.Duration // the leader's Unix time
}

// forgetJob removes a record at a Unix time. From FleetLevel on, the reports of earlier runs can't bring it back.
func (m *Machine) forgetJob(key string, at time.Duration) {
	m.removeJob(key)
	if m.level < FleetLevel {
		return
	}
	if len(m.jobs.removals) == maxRemovals {
		m.hasher.sum -= m.hasher.ofRemoval(m.jobs.removals[0])
		m.jobs.removals = m.jobs.removals[1:]
	}
	m.addRemoval(removal{key, at})
}

func (m *Machine) addRemoval(r removal) {
	m.jobs.removals = append(m.jobs.removals, r)
	m.hasher.sum += m.hasher.ofRemoval(r)
}

// started returns the start of a report's run, as the leader's Unix time.
func (c *Command) started() time.Duration { return max(c.Wall-c.Notice.Ran-c.Notice.Ago, 0) }

// asked returns the Unix time at which the client of a command without a schedule has asked for its job.
func (c *Command) asked() time.Duration {
	if c.Kind == KindReport {
		return c.started()
	}
	return c.Wall
}

// refusalOfNewRun returns why the report of a run that its record doesn't have must be refused, or 0. old may be nil.
func (m *Machine) refusalOfNewRun(c *Command, old *Job) Status {
	switch {
	case c.Kind != KindReport:
	case m.wasRemovedSince(c, old):
		return NoRecord
	case c.Notice.Resent && old.runsSince(c.started()) >= certainRuns:
		return Refused
	}
	return 0
}

// wasRemovedSince reports whether the job of a report may have been removed since its run began. It ignores removals in the
// future: a clock that was ahead has stored them.
func (m *Machine) wasRemovedSince(c *Command, old *Job) bool {
	all, start := m.jobs.removals, c.started()
	isLater := func(r removal) bool { return start < r.at && r.at <= c.Wall+startError }
	mayBeDisplaced := old == nil && len(all) == maxRemovals && isLater(all[0])
	return mayBeDisplaced || slices.ContainsFunc(all, func(r removal) bool { return isLater(r) && r.key == c.Key })
}

// runsSince counts the entries of Runs that began after a Unix time. j may be nil.
func (j *Job) runsSince(start time.Duration) int {
	if j == nil {
		return 0
	}
	count := 0
	for i := range j.Runs {
		if j.Runs[i].Start > start {
			count++
		}
	}
	return count
}

// UsedBetween reports whether the record was last started, declared or withdrawn between two Unix times. It is then newer than
// the report of a run that began at the first. j may be nil.
func (j *Job) UsedBetween(start, now time.Duration) bool {
	return j != nil && start < j.Used && j.Used <= now+startError
}

// beginOvertaken is useJob and beginRun for a report whose record was used since its run began. It changes no schedule. With
// another one, the run loses its period: a monthly success would otherwise complete the days that follow it.
func (m *Machine) beginOvertaken(old *Job, c *Command, token uint64) (*Job, Run) {
	j, s, start := m.recordFor(c), &c.Options.Schedule, c.started()
	j.Used, j.Retired = old.Used, old.Retired

	run := Run{Again: s.Again}
	isOwn := s.Plan.ID != 0 && j.Plan.ID != 0 && s.Plan.Same(&j.Plan) || s.Plan.ID == 0 && s.Period == j.Period
	if isOwn {
		run = s.period()
	}
	if run.PlanID != 0 {
		j.adoptPlan(s.Plan, m.level)
	}

	// A declaration doesn't have these settings. If it often comes between a run and its report, they would never arrive.
	startedLater := func(r Run) bool { return r.Start > start }
	isLatestRun := j.runsSince(start) == 0 && !slices.ContainsFunc(j.Current(), startedLater)
	if isOwn && isLatestRun && !j.Retired {
		j.adopt(&Schedule{Overdue: s.Overdue, NoOverdue: s.NoOverdue}, m.level)
		j.adoptAlerts(c)
	}

	host := c.Holder.Host()
	asker := j.Asker(host)
	mayBeWithdrawn := asker.Host == "" && !j.isDeclaredBy(host) && (j.Retired || len(j.Declarations) > 0)
	if isOwn && !mayBeWithdrawn && asker.At <= start {
		j.noteAsker(c, start)
	}
	return j, j.enterRun(run, c, token)
}

// precedesAllRuns reports whether a full record has only runs that began after the end of one. It must displace none of them.
func (j *Job) precedesAllRuns(r *Run) bool { return len(j.Runs) == MaxRuns && r.End < j.Runs[0].Start }

func appendRemoval(b []byte, r removal) []byte { return appendWall(appendKey(b, r.key), r.at) }

func (r *snapshotReader) removals(m *Machine) error {
	if m.level < FleetLevel {
		return nil
	}
	var count uint16
	err := r.record("removals", func(d *decoder) {
		count = d.uint16()
		if count > maxRemovals {
			d.fail()
		}
	})
	for i := uint16(0); i < count && err == nil; i++ {
		err = r.record("removal", func(d *decoder) { m.addRemoval(removal{d.key(), d.time(maxTime)}) })
	}
	return err
}
