package lock

import (
	"cmp"
	"slices"
	"time"
)

// Outage is a time in which no node served, in Unix time. From can be up to Beat too early.
type Outage struct{ From, To time.Duration }

const (
	// MaxOutages is how many outages a record has.
	MaxOutages = 4
	// Beat is the longest time between two entries while a job has a Plan. So a longer gap was an outage.
	Beat = 30 * time.Second
	// minOutage leaves room for an election, and for a difference between two leaders' clocks.
	minOutage = Beat + 15*time.Second
)

// noteWall remembers how the machine's time maps to the leader's Unix time.
func (m *Machine) noteWall(wall time.Duration) {
	if m.level >= ScheduleLevel {
		m.jobs.wallOffset = wall - m.clock.now
	}
}

// noteOutage runs after the first entry of an epoch, which began at first in Unix microseconds. A grace period
// prolongs the outage before it, because it rejects all runs.
func (m *Machine) noteOutage(first uint64) {
	now := time.Duration(min(first, uint64(maxTime/time.Microsecond))) * time.Microsecond
	lastEntry := m.clock.now + m.jobs.wallOffset
	graceLeft := max(m.clock.graceEnd-m.clock.now, 0)
	m.noteWall(now)
	m.markOutage(lastEntry, now+graceLeft)
}

// markOutage adds a long time without an entry to the jobs that have a tick without a request.
func (m *Machine) markOutage(from, to time.Duration) {
	outage := Outage{From: min(max(from, 0), maxTime), To: min(max(to, 0), maxTime)}
	if m.jobs.planned == 0 || outage.To-outage.From < minOutage {
		return
	}

	affected := slices.DeleteFunc(m.Jobs(), func(j *Job) bool {
		return j.Plan.ID == 0 || outage.To < j.Plan.Next
	})
	slices.SortFunc(affected, func(a, b *Job) int { return cmp.Compare(a.Key, b.Key) }) // the order of changes is state
	for _, old := range affected {
		j := new(*old)
		kept := old.Outages[max(0, len(old.Outages)-MaxOutages+1):]
		j.Outages = slices.Concat(kept, []Outage{outage})
		m.putJob(j)
	}
}

// dropFalseOutages removes the outages that end in the future. A leader whose clock was ahead has recorded them.
func (j *Job) dropFalseOutages(now time.Duration) {
	isFalse := func(o Outage) bool { return o.To > now+maxAhead }
	if slices.ContainsFunc(j.Outages, isFalse) {
		j.Outages = slices.DeleteFunc(slices.Clone(j.Outages), isFalse)
	}
}
