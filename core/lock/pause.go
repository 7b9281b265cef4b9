package lock

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/internal/due"
)

// MaxPause is the longest pause that a leader proposes.
const MaxPause = 30 * 24 * time.Hour

// Pause is the time in which an operator holds a job back. The table grants the job's key to nobody meanwhile,
// and the grants that exist continue. The zero Pause means that the job was never paused.
//
// Like a cooldown, it ends by the machine's time or by KindOverdue, whichever comes first. So an outage doesn't
// change its length, unless the leader's wall clock is wrong.
type Pause struct {
	Since, Until time.Duration // the leader's Unix time; after KindResume, Until is the time of that
	By, Reason   string

	Deadline time.Duration // machine time at which it ends
	Ended    bool          // after a step of the wall clock, this can disagree with Until
}

// Paused reports whether the job's pause is in effect, as of the last entry. j may be nil.
func (j *Job) Paused() bool { return j != nil && j.Pause.Until != 0 && !j.Pause.Ended }

func (j *Job) pausedBeyond(deadline time.Duration) bool {
	return j.Paused() && j.Pause.Deadline > deadline
}

// heldBack reports whether a pause has kept a request from running that arrived at this Unix time.
// The note about a request can reach the log after the end of the pause.
func (j *Job) heldBack(arrived time.Duration) bool {
	return j.Paused() || j.Pause.Since <= arrived && arrived < j.Pause.Until
}

// dropFalsePause shortens a pause that has ended, but seems to last. The wall clock was ahead when it began.
func (j *Job) dropFalsePause(now time.Duration) {
	if j.Pause.Ended && j.Pause.Until > now+MaxSkew {
		j.Pause.Since, j.Pause.Until = min(j.Pause.Since, now), now
	}
}

// pauses orders the paused jobs by both of their ends.
type pauses struct{ deadlines, wallEnds due.Queue[*keyRow] }

// pauseRows are the places of one job in pauses.
type pauseRows struct{ deadline, wallEnd keyRow }

func (ps *pauses) any() bool { return ps.deadlines.Len() > 0 }

func (ps *pauses) add(j *Job, order uint64) *pauseRows {
	rows := &pauseRows{keyRow{key: j.Key}, keyRow{key: j.Key}}
	ps.deadlines.Add(&rows.deadline, j.Pause.Deadline, order)
	ps.wallEnds.Add(&rows.wallEnd, j.Pause.Until, order)
	return rows
}

func (ps *pauses) remove(rows *pauseRows) {
	ps.deadlines.Remove(&rows.deadline)
	ps.wallEnds.Remove(&rows.wallEnd)
}

// pause applies KindPause. A pause during another one replaces its end and its cause.
func (m *Machine) pause(c *Command, out *Outcome) Status {
	old := m.Job(c.Key)
	switch {
	case old == nil:
		return NoRecord
	case c.Cooldown <= 0:
		return Refused
	}

	j := new(*old)
	j.Pause = Pause{
		Since: c.Wall, Until: min(c.Wall+c.Cooldown, maxTime), By: c.Cause.By, Reason: c.Cause.Reason,
		Deadline: m.clock.now + c.Cooldown,
	}
	if old.Paused() {
		j.Pause.Since = min(old.Pause.Since, c.Wall)
	}

	// The periods for which clients already wait are held back too.
	j.Runs = slices.Clone(j.Runs)
	for i := range j.Runs {
		if r := &j.Runs[i]; r.Ending == Missed && r.End > c.Wall && !r.Yielded {
			r.Paused, r.Holder = true, ""
		}
	}
	m.putJob(j)
	out.Intervened = append(out.Intervened, c.Key)
	return Done
}

// resume applies KindResume.
func (m *Machine) resume(c *Command, out *Outcome) Status {
	switch j := m.Job(c.Key); {
	case j == nil:
		return NoRecord
	case !m.stillPaused(c.Key, out):
		return NotCurrent
	default:
		m.endPause(j, min(j.Pause.Until, max(c.Wall, j.Pause.Since)), out)
		return Done
	}
}

func (m *Machine) endPause(old *Job, until time.Duration, out *Outcome) {
	j := new(*old)
	j.Pause.Until, j.Pause.Ended = until, true
	m.putJob(j)
	out.Intervened = append(out.Intervened, j.Key)
}

// endPauses ends the pauses of a queue that are due, but at most MaxEnded. stillPaused finds the others.
func (m *Machine) endPauses(q *due.Queue[*keyRow], now time.Duration, out *Outcome) {
	for range min(q.Len(), MaxEnded) {
		row, _ := q.First()
		if row.DueAt() > now {
			return
		}
		j := m.Job(row.key)
		m.endPause(j, j.Pause.Until, out)
	}
}

// stillPaused reports whether a key is paused. It first ends a pause whose time is over.
func (m *Machine) stillPaused(key string, out *Outcome) bool {
	if !m.jobs.pauses.any() {
		return false
	}
	j := m.Job(key)
	if !j.Paused() {
		return false
	}
	over := j.Pause.Deadline <= m.clock.now || j.Pause.Until <= m.overdue
	if over {
		m.endPause(j, j.Pause.Until, out)
	}
	return !over
}
