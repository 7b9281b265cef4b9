package lock

// This file encodes what WatchLevel and FleetLevel add to commands and jobs.

// The sizes in bytes of what it adds to the largest job in a snapshot.
const (
	maxHostRecord        = 2 + MaxHolderName
	maxRunWatchRecord    = 8 + 1
	maxWatchedRecord     = maxRunRecord + maxRunStopRecord + maxRunWatchRecord + 3*8
	maxDeclarationRecord = maxHostRecord + 2 + MaxFile + 2 + MaxPlanText + 2 + MaxZone + 8 + 1 + 3*8
	maxJobWatchRecord    = (4+MaxRuns)*maxRunWatchRecord + 1 + MaxWatched*maxWatchedRecord + 1 + MaxAskers*(maxHostRecord+2*8+1) +
		1 + MaxDeclarations*maxDeclarationRecord + 1 + maxHostRecord + 4*8 + 1 + 8 + 2
	maxJobFleetRecord = 1 + MaxWatched*8 + maxDescriptionRecord
)

// appendNotice appends what KindNotice and KindWatch have in common.
func appendNotice(b []byte, c *Command) []byte {
	n, s := c.Notice, &c.Options.Schedule
	b = appendWall(appendHolder(b, &c.Holder), c.Wall)
	b = appendTicks(appendSchedule(b, s), s)
	return appendBool(append(b, byte(n.Drift)), n.Yields)
}

func (d *decoder) notice(c *Command) {
	c.Holder, c.Wall = d.holder(), d.time(maxTime)
	c.Options = &Options{Job: true, Schedule: d.schedule()}
	d.ticks(&c.Options.Schedule)
	c.Notice = &Notice{Drift: d.drift(), Yields: d.bool()}
}

func (d *decoder) drift() Drift {
	drift := Drift(d.byte())
	if drift > OtherDay {
		d.fail()
	}
	return drift
}

// appendWatch appends what KindWatch has beyond that.
func appendWatch(b []byte, c *Command) []byte {
	if !c.isValidWatch() {
		panic("lock: a watched run without an ID, or with such an ending, can't be encoded")
	}
	b = appendWall(appendUint64(b, c.Notice.Watch), c.Notice.Ran)
	b = appendReport(appendLease(b, c.Lease), c.Report)
	return appendUint32(appendLease(b, c.Options.WarnAfter), c.Options.AlertAfter)
}

func (d *decoder) watch(c *Command) {
	c.Notice.Watch, c.Notice.Ran = d.uint64(), d.time(maxTime)
	c.Lease, c.Report = d.time(maxLease), d.report(0, Interrupted)
	c.Options.WarnAfter, c.Options.AlertAfter = d.time(maxLease), d.uint32()
	if !c.isValidWatch() {
		d.fail()
	}
}

func (c *Command) isValidWatch() bool {
	return c.Notice.Watch != 0 && (c.Report.Ending == 0 || c.Report.Ending.reported())
}

// appendLateness appends what KindReport has beyond KindWatch.
func appendLateness(b []byte, c *Command) []byte {
	if c.Lease == 0 {
		panic("lock: a report without a lease can't be encoded")
	}
	return appendBool(appendWall(b, c.Notice.Ago), c.Notice.Resent)
}

func (d *decoder) lateness(c *Command) {
	c.Notice.Ago, c.Notice.Resent = d.time(maxTime), d.bool()
	if c.Lease == 0 {
		d.fail()
	}
}

func appendGiveUp(b []byte, c *Command) []byte {
	if c.Report.Ending != Finished && c.Report.Ending != Lost {
		panic("lock: a run can't be given up with such an ending")
	}
	return appendReport(appendWall(appendUint64(b, c.Notice.Watch), c.Notice.Ran), c.Report)
}

func (d *decoder) giveUp(c *Command) {
	c.Notice = &Notice{Watch: d.uint64(), Ran: d.time(maxTime)}
	c.Report = d.report(Finished, Lost)
}

func appendDeclaration(b []byte, d *Declaration) []byte {
	b = appendBounded(appendBounded(b, d.Host, MaxHolderName), d.File, MaxFile)
	b = appendBounded(appendBounded(b, d.Schedule, MaxPlanText), d.Zone, MaxZone)
	b = appendUint64(appendBool(appendLease(b, d.LateAfter), d.Watched), d.Version)
	return appendWall(appendWall(b, d.At), d.Since)
}

func (d *decoder) declaration() Declaration {
	return Declaration{
		Host: d.bounded(MaxHolderName), File: d.bounded(MaxFile), Schedule: d.bounded(MaxPlanText), Zone: d.bounded(MaxZone),
		LateAfter: d.time(maxLease), Watched: d.bool(), Version: d.uint64(), At: d.time(maxTime), Since: d.time(maxTime),
	}
}

// appendJobWatch appends only zeros for a record of a lower level.
func appendJobWatch(b []byte, j *Job) []byte {
	for _, r := range j.allRuns() {
		b = appendBool(appendUint64(b, r.Watch), r.Yielded)
	}
	b = append(b, byte(len(j.Watched)))
	for i := range j.Watched {
		w := &j.Watched[i]
		b = appendStop(appendRunTick(appendRun(b, &w.Run), &w.Run), &w.Stopped)
		b = appendUint64(appendTime(appendWall(appendUint64(b, w.Watch), w.Ran), w.Deadline), w.Epoch)
	}
	b = append(b, byte(len(j.Askers)))
	for _, a := range j.Askers {
		b = appendBool(appendWall(appendWall(appendBounded(b, a.Host, MaxHolderName), a.At), a.Tick), a.Returns)
	}
	b = append(b, byte(len(j.Declarations)))
	for i := range j.Declarations {
		b = appendDeclaration(b, &j.Declarations[i])
	}

	d := &j.Drifted
	b = appendWall(appendBounded(append(b, byte(d.Drift)), d.Host, MaxHolderName), d.At)
	b = appendBool(appendWall(appendWall(appendUint64(b, d.PlanID), d.Tick), d.Next), d.Repeated)
	return appendBool(appendBool(appendWall(b, j.Longest), j.OnlyWatched), j.Retired)
}

func (d *decoder) jobWatch(j *Job) {
	for _, r := range j.allRuns() {
		r.Watch, r.Yielded = d.uint64(), d.bool()
	}
	for range d.byte() {
		w := WatchedRun{Run: d.run(0)}
		d.runTick(&w.Run)
		w.Stopped = d.stop()
		w.Watch, w.Ran, w.Deadline, w.Epoch = d.uint64(), d.time(maxTime), d.time(maxTime+maxLease), d.uint64()
		j.Watched = append(j.Watched, w)
	}
	for range d.byte() {
		j.Askers = append(j.Askers, Asker{Host: d.bounded(MaxHolderName), At: d.time(maxTime), Tick: d.time(maxTime), Returns: d.bool()})
	}
	for range d.byte() {
		j.Declarations = append(j.Declarations, d.declaration())
	}

	j.Drifted = Drifted{
		Drift: d.drift(), Host: d.bounded(MaxHolderName), At: d.time(maxTime),
		PlanID: d.uint64(), Tick: d.time(maxTime), Next: d.time(maxTime), Repeated: d.bool(),
	}
	j.Longest, j.OnlyWatched, j.Retired = d.time(maxTime), d.bool(), d.bool()
	if len(j.Watched) > MaxWatched || len(j.Askers) > MaxAskers || len(j.Declarations) > MaxDeclarations {
		d.fail()
	}
}

// appendJobFleet appends only zeros for a record of a lower level.
func appendJobFleet(b []byte, j *Job) []byte {
	b = appendBool(b, j.wasLocked)
	for i := range j.Watched {
		b = appendLease(b, j.Watched[i].Lease)
	}
	return appendDescription(b, &j.Description)
}

func (d *decoder) jobFleet(j *Job) {
	j.wasLocked = d.bool()
	for i := range j.Watched {
		j.Watched[i].Lease = d.time(maxLease)
	}
	j.Description = d.description()
}
