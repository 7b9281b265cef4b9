package lock

// This file encodes what PauseLevel adds to commands, grants and jobs.

// The sizes in bytes of what it adds to the largest run and job in a snapshot.
const (
	maxCauseRecord    = 2 + MaxBy + 2 + MaxReason
	maxRunStopRecord  = maxCauseRecord + 8 + 1
	maxJobPauseRecord = maxCauseRecord + 3*8 + 1 + 8 + 2*4 + 2*8 + (4+MaxRuns)*maxRunStopRecord
)

func appendCause(b []byte, by, reason string) []byte {
	return appendBounded(appendBounded(b, by, MaxBy), reason, MaxReason)
}

func (d *decoder) cause() *Cause { return &Cause{d.bounded(MaxBy), d.bounded(MaxReason)} }

func appendStop(b []byte, s *Stop) []byte { return appendWall(appendCause(b, s.By, s.Reason), s.At) }

func (d *decoder) stop() Stop { return Stop{d.bounded(MaxBy), d.bounded(MaxReason), d.time(maxTime)} }

// appendHold appends what KindHold has beyond KindClaim.
func appendHold(b []byte, c *Command) []byte {
	o := c.Options
	b = appendBool(appendBool(b, c.Stoppable), o != nil)
	if o == nil {
		return b
	}
	b = appendBool(appendShare(b, o.Share), o.Job)
	if !o.Job {
		return b
	}
	b = appendTicks(appendSchedule(b, &o.Schedule), &o.Schedule)
	return appendUint32(appendLease(b, o.WarnAfter), o.AlertAfter)
}

func (d *decoder) hold(c *Command) {
	c.Stoppable = d.bool()
	hasOptions := d.bool()
	if !hasOptions {
		return
	}
	o := &Options{Share: d.share(), Job: d.bool()}
	if o.Job {
		o.Schedule = d.schedule()
		d.ticks(&o.Schedule)
		o.WarnAfter, o.AlertAfter = d.time(maxLease), d.uint32()
	}
	c.Options = o
}

// appendPause appends what KindPause and KindStop have in common.
func appendPause(b []byte, c *Command) []byte {
	b = appendWall(appendLease(b, c.Cooldown), c.Wall)
	return appendCause(b, c.Cause.By, c.Cause.Reason)
}

func (d *decoder) pause(c *Command) {
	c.Cooldown, c.Wall, c.Cause = d.time(maxLease), d.time(maxTime), d.cause()
}

func appendStopTerms(b []byte, t *terms) []byte {
	b = appendBool(appendBool(b, t.stoppable), t.stop != nil)
	if t.stop == nil {
		return b
	}
	return appendStop(b, t.stop)
}

func (d *decoder) stopTerms(t *terms) {
	t.stoppable = d.bool()
	stopped := d.bool()
	if stopped {
		t.stop = new(d.stop())
	}
	if stopped && !t.stoppable || t.stoppable && t.phase != holding {
		d.fail()
	}
}

// allRuns returns the runs of a record in the order of their encoding.
func (j *Job) allRuns() []*Run {
	list := append(make([]*Run, 0, 4+MaxRuns), &j.done, &j.Running, &j.LastSuccess, &j.LastFailure)
	for i := range j.Runs {
		list = append(list, &j.Runs[i])
	}
	return list
}

// appendJobPause appends only zeros for a record of a lower level.
func appendJobPause(b []byte, j *Job) []byte {
	p := &j.Pause
	b = appendCause(appendWall(appendWall(b, p.Since), p.Until), p.By, p.Reason)
	b = appendBool(appendTime(b, p.Deadline), p.Ended)
	b = appendUint32(appendLease(b, j.WarnAfter), j.AlertAfter)
	b = appendWall(appendWall(appendUint32(b, j.FailedPeriods), j.lastFailed.start), j.lastFailed.end)
	for _, r := range j.allRuns() {
		b = appendBool(appendStop(b, &r.Stopped), r.Paused)
	}
	return b
}

func (d *decoder) jobPause(j *Job) {
	j.Pause = Pause{
		Since: d.time(maxTime), Until: d.time(maxTime), By: d.bounded(MaxBy), Reason: d.bounded(MaxReason),
		Deadline: d.time(maxTime + maxLease), Ended: d.bool(),
	}
	j.WarnAfter, j.AlertAfter = d.time(maxLease), d.uint32()
	j.FailedPeriods, j.lastFailed = d.uint32(), failedPeriod{d.time(maxTime), d.time(maxTime)}
	for _, r := range j.allRuns() {
		r.Stopped, r.Paused = d.stop(), d.bool()
	}
}
