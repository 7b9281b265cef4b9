package lock

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/internal/due"
)

// jobs is the table of job records.
type jobs struct {
	byKey   map[string]*jobRow
	spare   due.Queue[*jobRow] // due when the record may make room, ordered by its last change
	changes uint64             // only their order is part of the state
}

type jobRow struct {
	due.Slot
	job *Job
}

// Job returns the record of a key, or nil. It must not be changed.
func (m *Machine) Job(key string) *Job {
	if row := m.jobs.byKey[key]; row != nil {
		return row.job
	}
	return nil
}

// Jobs returns all records, in no particular order. They must not be changed.
func (m *Machine) Jobs() []*Job {
	list := make([]*Job, 0, m.jobs.spare.Len())
	for row := range m.jobs.spare.All() {
		list = append(list, row.job)
	}
	return list
}

func (m *Machine) putJob(j *Job) {
	if m.removeJob(j.Key); m.jobs.byKey == nil {
		m.jobs.byKey = make(map[string]*jobRow)
	}
	spareAt := max(j.Used, j.PeriodEnd+MaxSkew)
	if j.Overdue != 0 || j.Running.Token != 0 {
		spareAt = math.MaxInt64
	}
	row := &jobRow{job: j}
	m.jobs.byKey[j.Key] = row
	m.jobs.changes++
	m.jobs.spare.Add(row, spareAt, m.jobs.changes)
	m.hasher.sum += m.hasher.ofJob(j)
}

func (m *Machine) removeJob(key string) {
	if row := m.jobs.byKey[key]; row != nil {
		delete(m.jobs.byKey, key)
		m.jobs.spare.Remove(row)
		m.hasher.sum -= m.hasher.ofJob(row.job)
	}
}

// hasRoomForJob reports whether the command's key has a record or can get one.
func (m *Machine) hasRoomForJob(c *Command) bool {
	spareAt, _ := m.jobs.spare.Next()
	return len(m.jobs.byKey) < MaxJobs || spareAt <= c.Wall || m.Job(c.Key) != nil
}

// useJob returns a copy of the record for putJob, or a new one. There must be room.
func (m *Machine) useJob(c *Command) *Job {
	j := &Job{Key: c.Key, Created: c.Wall}
	if old := m.Job(c.Key); old != nil {
		*j = *old
	} else if oldest, _ := m.jobs.spare.First(); len(m.jobs.byKey) == MaxJobs {
		m.removeJob(oldest.job.Key)
	}
	j.Used = c.Wall
	j.adopt(&c.Options.Schedule)
	return j
}

// checkJob returns why an acquire's job must not run, or 0.
func (m *Machine) checkJob(c *Command) Status {
	if !c.isJob() {
		return 0
	}
	j, s := m.Job(c.Key), &c.Options.Schedule
	if (s.Period != 0 || s.Overdue != 0) && !m.hasRoomForJob(c) {
		return JobsFull
	}
	status := j.Prevents(s)
	if status == Skipped && s.Overdue != 0 && s.Overdue != j.Overdue { // the watch starts now, not with the next run
		m.putJob(m.useJob(c))
	}
	return status
}

func (m *Machine) startRun(c *Command, token uint64) {
	if !c.isJob() || !m.hasRoomForJob(c) {
		return
	}
	j := m.useJob(c)
	j.Running = Run{Token: token, Holder: cmp.Or(c.Holder.Name, c.Holder.Addr), Start: c.Wall, PeriodEnd: c.Options.End}
	j.Runs = slices.DeleteFunc(slices.Clone(j.Runs), func(r Run) bool { return r.Ending == Missed && r.PeriodEnd == c.Options.End })
	m.putJob(j)
}

// endRun records the end of a grant, if it is the run of a job. Without an ending, the run never
// began. wall may be 0.
func (m *Machine) endRun(g *grant, report Report, wall time.Duration) {
	old := m.Job(g.key)
	if old == nil || old.Running.Token != g.token() {
		return
	}
	j, run := new(*old), old.Running
	j.Running = Run{}
	run.Report, run.End = report, max(wall, run.Start+min(m.clock.now-g.since, maxTime-run.Start))
	switch {
	case report.Ending == 0:
		run = Run{Report: Report{Ending: Missed}, Start: run.Start, End: run.PeriodEnd, PeriodEnd: run.PeriodEnd}
	case report.Ending.Success():
		j.LastSuccess, j.PeriodEnd = run, max(j.PeriodEnd, run.PeriodEnd)
	case report.Ending != Finished:
		j.LastFailure = run
	}
	if run.Ending != Missed || !j.Knows(run.PeriodEnd) {
		j.addRun(run)
	}
	m.putJob(j)
}

// await enters the period of a waiter as missed.
func (m *Machine) await(c *Command) Status {
	s := &c.Options.Schedule
	if old := m.Job(c.Key); s.Period == 0 || old.Prevents(s) != 0 || old.Knows(s.End) || !m.hasRoomForJob(c) {
		return Refused
	}
	j, run := m.useJob(c), Run{Report: Report{Ending: Missed}, Start: c.Wall, End: s.End, PeriodEnd: s.End}
	if g := m.grants[c.Key]; g != nil {
		run.Holder = cmp.Or(g.holder.Name, g.holder.Addr)
	}
	j.addRun(run)
	m.putJob(j)
	return Done
}

// reset applies KindReset and KindForget.
func (m *Machine) reset(c *Command) Status {
	switch old := m.Job(c.Key); {
	case old == nil:
		return NotCurrent
	case old.Running.Token != 0:
		return Held
	case c.Kind == KindForget:
		m.removeJob(c.Key)
	default:
		j := new(*old)
		j.PeriodEnd, j.Zone = 0, ""
		m.putJob(j)
	}
	return Done
}
