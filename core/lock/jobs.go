package lock

import (
	"math"
	"time"

	"github.com/ticketing-io/ticketing/core/internal/due"
)

// jobs is the table of job records.
type jobs struct {
	byKey   map[string]*jobRow
	spare   due.Queue[*jobRow] // due when the record may make room, ordered by its last change
	changes uint64             // only their order is part of the state

	// minor has the records without a period or a problem, also below ScheduleLevel, where nothing reads it.
	// So raising the level or restoring an older backup needs no conversion.
	minor   due.Queue[*keyRow]
	planned int // records with a Plan
	pauses  pauses
	watched due.Queue[*keyRow] // the records with watched runs, due with their next report

	wallOffset time.Duration // the leader's Unix time minus the machine's time; 0 below ScheduleLevel

	log *jobLog // nil before the first record
}

type jobRow struct {
	due.Slot
	job   *Job
	minor *keyRow    // may be nil
	pause *pauseRows // nil unless the job is paused
	watch *keyRow    // nil without watched runs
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
	inUse := j.Overdue != 0 || j.Plan.ID != 0 || j.InProgress() || j.Paused()
	if inUse {
		spareAt = math.MaxInt64
	}
	row := &jobRow{job: j}
	m.jobs.byKey[j.Key] = row
	m.jobs.noteChange(j.Key)
	m.jobs.changes++
	m.jobs.spare.Add(row, spareAt, m.jobs.changes)

	matters := inUse || j.Period != 0 || j.PeriodEnd != 0 || j.Failing()
	if !matters {
		row.minor = &keyRow{key: j.Key}
		m.jobs.minor.Add(row.minor, j.Used, m.jobs.changes)
	}
	if j.Plan.ID != 0 {
		m.jobs.planned++
	}
	if j.Paused() {
		row.pause = m.jobs.pauses.add(j, m.jobs.changes)
	}
	if len(j.Watched) > 0 {
		row.watch = &keyRow{key: j.Key}
		m.jobs.watched.Add(row.watch, j.nextReportDue(), m.jobs.changes)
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
	m.jobs.spare.Remove(row)
	if row.minor != nil {
		m.jobs.minor.Remove(row.minor)
	}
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

// spareJob returns the key whose record makes room for that of a command in a full table.
func (m *Machine) spareJob(c *Command) (key string, ok bool) {
	if m.level >= ScheduleLevel {
		minor, found := m.jobs.minor.First()
		if found {
			return minor.key, true
		}
		if !c.Options.needsRecord() {
			return "", false
		}
	}
	oldest, _ := m.jobs.spare.First()
	return oldest.job.Key, oldest.DueAt() <= c.Wall
}

// hasRoomForJob reports whether the command's key has a record or can get one.
func (m *Machine) hasRoomForJob(c *Command) bool {
	if len(m.jobs.byKey) < MaxJobs || m.Job(c.Key) != nil {
		return true
	}
	_, ok := m.spareJob(c)
	return ok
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
	if old := m.Job(c.Key); old != nil {
		*j = *old
	} else if len(m.jobs.byKey) == MaxJobs {
		spare, _ := m.spareJob(c)
		m.removeJob(spare)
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
