package lock

import "slices"

// The sizes of the largest run, plan and job in a snapshot in bytes.
const (
	maxRunRecord  = 1 + 4 + 8 + 2 + MaxHolderName + 3*8 + 3*8 + 2
	maxPlanRecord = 6*8 + 2 + MaxPlanText + 2 + MaxZone + 2 + MaxHolderName + 1
	maxJobRecord  = 1 + MaxKey + 2 + MaxZone + 7*8 + 4 + MaxOutages*16 + (4+MaxRuns)*maxRunRecord + (1+MaxReplaced)*maxPlanRecord +
		maxJobPauseRecord + maxJobWatchRecord + maxJobFleetRecord + maxJobLateRecord
)

func appendSchedule(b []byte, s *Schedule) []byte {
	b = appendWall(appendWall(appendLease(b, s.Period), s.Start), s.End)
	return appendLease(appendBounded(b, s.Zone, MaxZone), s.Overdue)
}

func (d *decoder) schedule() Schedule {
	return Schedule{Period: d.time(maxLease), Start: d.time(maxTime), End: d.time(maxTime), Zone: d.bounded(MaxZone), Overdue: d.time(maxLease)}
}

func appendReport(b []byte, r Report) []byte { return appendUint32(append(b, byte(r.Ending)), r.Code) }

func (d *decoder) report(lowest, highest Ending) Report {
	r := Report{Ending(d.byte()), d.uint32()}
	if r.Ending < lowest || r.Ending > highest {
		d.fail()
	}
	return r
}

func appendRun(b []byte, r *Run) []byte {
	b = appendBounded(appendUint64(appendReport(b, r.Report), r.Token), r.Holder, MaxHolderName)
	return appendWall(appendWall(appendWall(b, r.Start), r.End), r.PeriodEnd)
}

func (d *decoder) run(highest Ending) Run {
	return Run{
		Report: d.report(0, highest), Token: d.uint64(), Holder: d.bounded(MaxHolderName),
		Start: d.time(maxTime), End: d.time(maxTime), PeriodEnd: d.time(maxTime),
	}
}

func appendJob(b []byte, j *Job) []byte {
	b = appendBounded(appendLease(appendKey(b, j.Key), j.Period), j.Zone, MaxZone)
	b = appendWall(appendWall(appendLease(appendWall(b, j.PeriodEnd), j.Overdue), j.Created), j.Used)
	b = appendRun(appendRun(appendRun(b, &j.Running), &j.LastSuccess), &j.LastFailure)
	b = append(b, byte(len(j.Runs)))
	for i := range j.Runs {
		b = appendRun(b, &j.Runs[i])
	}
	return b
}

func (d *decoder) job(level uint32) *Job {
	highest := Missed
	if level >= ScheduleLevel {
		highest = Interrupted
	}
	j := &Job{
		Key: d.key(), Period: d.time(maxLease), Zone: d.bounded(MaxZone),
		PeriodEnd: d.time(maxTime), Overdue: d.time(maxLease), Created: d.time(maxTime), Used: d.time(maxTime),
		Running: d.run(highest), LastSuccess: d.run(highest), LastFailure: d.run(highest),
	}
	count := int(d.byte())
	j.Runs = slices.Grow(j.Runs, min(count, MaxRuns)) // append would reserve half as much again
	for range count {
		j.Runs = append(j.Runs, d.run(highest))
	}
	if len(j.Runs) > MaxRuns {
		d.fail()
	}
	if level >= ScheduleLevel {
		d.jobTicks(j)
	}
	if level >= PauseLevel {
		d.jobPause(j)
	}
	if level >= WatchLevel {
		d.jobWatch(j)
	}
	if level >= FleetLevel {
		d.jobFleet(j)
	}
	if level >= ReserveLevel {
		d.jobLate(j)
	}
	return j
}
