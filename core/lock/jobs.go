package lock

import (
	"time"

	"github.com/ticketing-io/ticketing/core/internal/due"
)

// jobs is the table of job records.
type jobs struct {
	byKey   map[string]*jobRow
	rooms   rooms
	changes uint64 // only their order is part of the state

	planned int // records with a Plan
	pauses  pauses
	watched due.Queue[*keyRow] // the records with watched runs that have a Deadline, due with the first

	removals []removal // oldest first; snapshots share it, so it only grows at its end

	wallOffset time.Duration // the leader's Unix time minus the machine's time; 0 below ScheduleLevel

	log *jobLog // nil before the first record
}

type jobRow struct {
	due.Slot
	job         *Job
	watchedOnly bool       // which room it is in
	minor       *keyRow    // may be nil
	pause       *pauseRows // nil unless the job is paused
	watch       *keyRow    // nil unless a watched run has a Deadline
}

// keyRow is the place of a record in a further queue.
type keyRow struct {
	due.Slot
	key string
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
	list := make([]*Job, 0, len(m.jobs.byKey))
	for _, row := range m.jobs.rooms.rows() {
		list = append(list, row.job)
	}
	return list
}

func (m *Machine) putJob(j *Job) {
	if m.removeJob(j.Key); m.jobs.byKey == nil {
		m.jobs.byKey = make(map[string]*jobRow)
	}
	row := &jobRow{job: j}
	m.jobs.byKey[j.Key] = row
	m.jobs.noteChange(j.Key)
	m.jobs.changes++
	m.jobs.rooms.add(row, m.jobs.changes, m.level)
	if j.Plan.ID != 0 {
		m.jobs.planned++
	}
	if j.Paused() {
		row.pause = m.jobs.pauses.add(j, m.jobs.changes)
	}
	reportDue, hasDeadline := j.nextReportDue()
	if hasDeadline {
		row.watch = &keyRow{key: j.Key}
		m.jobs.watched.Add(row.watch, reportDue, m.jobs.changes)
	}
	m.hasher.sum += m.hasher.ofJob(j)
}

func (m *Machine) removeJob(key string) {
	row := m.jobs.byKey[key]
	if row == nil {
		return
	}
	delete(m.jobs.byKey, key)
	m.jobs.noteChange(key)
	m.jobs.rooms.remove(row)
	if row.job.Plan.ID != 0 {
		m.jobs.planned--
	}
	if row.pause != nil {
		m.jobs.pauses.remove(row.pause)
	}
	if row.watch != nil {
		m.jobs.watched.Remove(row.watch)
	}
	m.hasher.sum -= m.hasher.ofJob(row.job)
}

// useJob is recordFor with the settings of a request.
func (m *Machine) useJob(c *Command) *Job {
	j := m.recordFor(c)
	j.adopt(&c.Options.Schedule, m.level)
	return j
}

// recordFor returns a copy of the record for putJob, or a new one. There must be room.
func (m *Machine) recordFor(c *Command) *Job {
	j := &Job{Key: c.Key, Created: c.Wall}
	old := m.Job(c.Key)
	if old != nil {
		*j = *old
	} else {
		m.makeRoom(c)
	}
	if m.level >= FleetLevel {
		j.wasLocked = !c.onlyWatches() || old != nil && !old.neverLocked()
	}
	if m.level >= ScheduleLevel {
		j.done = j.Done() // while Period is still that of a success from a lower level
	}
	j.dropFalseOutages(c.Wall)
	j.dropFalsePause(c.Wall)
	m.noteWall(c.Wall)
	j.Used, j.Retired = c.Wall, false
	return j
}
