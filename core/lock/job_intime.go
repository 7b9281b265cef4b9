package lock

import "slices"

// The release of a run whose work ended within its lease can arrive after that lease, when the run is recorded as lost.
//
// Invariant: such a report replaces only the loss of the job's latest run. It changes no grant, and starts no cooldown.

// maxJobLateRecord is the size in bytes of what ReserveLevel adds to the largest job in a snapshot.
const maxJobLateRecord = 4 + MaxRuns

// finishInTime applies KindFinishInTime.
func (m *Machine) finishInTime(c *Command, out *Outcome) Result {
	m.row(c.Key, out) // records the loss of a run whose grant the sweep hasn't reached yet
	r := m.release(c)
	old := m.Job(c.Key)
	run, _ := old.EndedRun(c.Token)
	isLost := run.Ending == Lost && run.Watch == 0
	if !isLost || old.hasRunAfter(&run) {
		return r
	}

	j := new(*old)
	j.takeOut(run)
	run.Report, run.Late = c.Report, true
	run.End = max(run.Start, min(run.End, c.Wall-c.Notice.Ago))
	m.recordEnd(j, run)
	m.putJob(j)
	return Result{Status: RecordedLate, Job: true}
}

// hasRunAfter reports whether another run has begun since the start of one, with or without the lock.
func (j *Job) hasRunAfter(run *Run) bool {
	isLater := func(r Run) bool { return r.Token != 0 && r.follows(run) }
	return slices.ContainsFunc(slices.Concat(j.Current(), j.Runs, []Run{j.LastSuccess}), isLater)
}

func appendInTime(b []byte, c *Command) []byte {
	if !c.Report.Ending.reported() {
		panic("lock: a release with such an ending can't be encoded")
	}
	b = appendUint64(appendKey(b, c.Key), c.Token)
	b = appendWall(appendLease(b, c.Cooldown), c.Wall)
	return appendWall(appendReport(b, c.Report), c.Notice.Ago)
}

func (d *decoder) inTime(c *Command) {
	c.Key, c.Token = d.key(), d.uint64()
	c.Cooldown, c.Wall = d.time(maxLease), d.time(maxTime)
	c.Report = d.report(Succeeded, Interrupted)
	c.Notice = &Notice{Ago: d.time(maxTime)}
	if !c.Report.Ending.reported() {
		d.fail()
	}
}

// appendJobLate appends only zeros for a record of a lower level.
func appendJobLate(b []byte, j *Job) []byte {
	for _, r := range j.allRuns() {
		b = appendBool(b, r.Late)
	}
	return b
}

func (d *decoder) jobLate(j *Job) {
	for _, r := range j.allRuns() {
		r.Late = d.bool()
	}
}
