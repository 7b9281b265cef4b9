package lock

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/internal/due"
)

const (
	// MaxJobs is the room for the records of locked jobs. Below FleetLevel, all records share it.
	MaxJobs = 10_000
	// MaxWatchedJobs is the room for the records that were never locked, from FleetLevel on.
	MaxWatchedJobs = 20_000
	// staleAfter is how long a watched job must be late before it makes room.
	staleAfter = 30 * 24 * time.Hour
)

// rooms orders the records by when they may make room for another.
//
// Invariant: each record is in one of the two rooms, and a new one displaces only a record of its own room. So no watched
// job keeps a locked one out. A watched job that is locked later moves to the other room even if that is full, because it
// has a record already. Together, the rooms never have more than maxRecords.
type rooms struct {
	locked, watched due.Queue[*jobRow] // ordered by their last change

	// minor has the records of locked without a period or a problem, also below ScheduleLevel, where nothing reads it.
	// So raising the level or restoring an older backup needs no conversion.
	minor due.Queue[*keyRow]
}

// maxRecords returns how many job records a table can have.
func maxRecords(level uint32) int {
	if level < FleetLevel {
		return MaxJobs
	}
	return MaxJobs + MaxWatchedJobs
}

func (r *rooms) add(row *jobRow, order uint64, level uint32) {
	j := row.job
	row.watchedOnly = level >= FleetLevel && j.neverLocked()
	if row.watchedOnly {
		r.watched.Add(row, j.staleAt(), order)
		return
	}

	spareAt := max(j.Used, j.PeriodEnd+MaxSkew)
	inUse := j.Overdue != 0 || j.Plan.ID != 0 || j.InProgress() || j.Paused()
	if inUse {
		spareAt = math.MaxInt64
	}
	r.locked.Add(row, spareAt, order)

	matters := inUse || j.Period != 0 || j.PeriodEnd != 0 || j.Failing()
	if !matters {
		row.minor = &keyRow{key: j.Key}
		r.minor.Add(row.minor, j.Used, order)
	}
}

func (r *rooms) remove(row *jobRow) {
	if row.watchedOnly {
		r.watched.Remove(row)
	} else {
		r.locked.Remove(row)
	}
	if row.minor != nil {
		r.minor.Remove(row.minor)
	}
}

// rows returns all records, in no particular order.
func (r *rooms) rows() []*jobRow {
	list := make([]*jobRow, 0, r.locked.Len()+r.watched.Len())
	list = slices.AppendSeq(list, r.locked.All())
	return slices.AppendSeq(list, r.watched.All())
}

func byLastChange(a, b *jobRow) int { return cmp.Compare(a.Order(), b.Order()) }

// splitRooms moves the watched records of a lower level to their room, if the table has that now.
func (m *Machine) splitRooms(storedAt uint32) {
	hasNewRoom := storedAt < FleetLevel && m.level >= FleetLevel
	if !hasNewRoom {
		return
	}
	rows := m.jobs.rooms.rows()
	slices.SortFunc(rows, byLastChange)
	for _, row := range rows {
		m.putJob(row.job)
	}
}

// neverLocked reports whether the record has no sign of a client that locks its key. Below FleetLevel, later runs displace those signs.
func (j *Job) neverLocked() bool {
	if j.wasLocked || !j.OnlyWatched {
		return false
	}
	wantedLock := func(r *Run) bool { return r.Ending != 0 && r.Watch == 0 }
	declaresLock := func(d Declaration) bool { return !d.Watched }
	return j.Running.Token == 0 && !slices.ContainsFunc(j.allRuns(), wantedLock) && !slices.ContainsFunc(j.Declarations, declaresLock)
}

// staleAt returns the Unix time at which a watched job has been late for staleAfter. One that expects no run is late from its last one on.
func (j *Job) staleAt() time.Duration {
	if j.InProgress() || j.Paused() {
		return math.MaxInt64
	}
	lateAt := max(j.Used, j.LastSuccess.End, j.LastFailure.End, j.Pause.Until, j.PeriodEnd+j.Period, j.Plan.LateAt)
	if j.Overdue != 0 {
		lateAt = max(lateAt, j.Satisfied()+j.Overdue)
	}
	return lateAt + staleAfter
}

// onlyWatches reports whether a command comes from a client that doesn't lock its job.
func (c *Command) onlyWatches() bool {
	return c.Kind == KindWatch || c.Kind == KindReport || c.Kind == KindDeclare && c.Declaration.Watched
}

// needsWatchedRoom reports whether a new record of the command belongs into that room.
func (m *Machine) needsWatchedRoom(c *Command) bool { return m.level >= FleetLevel && c.onlyWatches() }

// isFullFor reports whether a new record of the command must displace another.
func (m *Machine) isFullFor(c *Command) bool {
	r := &m.jobs.rooms
	switch {
	case len(m.jobs.byKey) >= maxRecords(m.level):
		return true
	case m.needsWatchedRoom(c):
		return r.watched.Len() >= MaxWatchedJobs
	}
	return r.locked.Len() >= MaxJobs
}

// spareJob returns the key whose record makes room for that of a command.
func (m *Machine) spareJob(c *Command) (key string, ok bool) {
	r := &m.jobs.rooms
	if m.needsWatchedRoom(c) {
		return firstDue(&r.watched, c.Wall)
	}
	if m.level >= ScheduleLevel {
		minor, found := r.minor.First()
		if found {
			return minor.key, true
		}
		if !c.Options.needsRecord() {
			return "", false
		}
	}
	return firstDue(&r.locked, c.Wall)
}

func firstDue(room *due.Queue[*jobRow], now time.Duration) (key string, ok bool) {
	first, found := room.First()
	if !found {
		return "", false
	}
	return first.job.Key, first.DueAt() <= now
}

// hasRoomForJob reports whether the command's key has a record or can get one.
func (m *Machine) hasRoomForJob(c *Command) bool {
	if m.Job(c.Key) != nil || !m.isFullFor(c) {
		return true
	}
	_, ok := m.spareJob(c)
	return ok
}

// makeRoom prepares the table for a new record of the command. There must be room.
func (m *Machine) makeRoom(c *Command) {
	if !m.isFullFor(c) {
		return
	}
	spare, _ := m.spareJob(c)
	m.removeJob(spare)
	if m.needsWatchedRoom(c) {
		m.outcome.Dropped = append(m.outcome.Dropped, spare)
	}
}
