package lock

// This file encodes what ScheduleLevel adds to schedules, runs and jobs.

func appendPlan(b []byte, p *Plan) []byte {
	b = appendUint64(b, p.ID)
	if p.ID == 0 {
		return b
	}
	b = appendBounded(b, p.Text, MaxPlanText)
	b = appendBounded(b, p.Zone, MaxZone)
	b = appendLease(b, p.LateAfter)
	b = appendBounded(b, p.Holder, MaxHolderName)
	b = appendWall(appendWall(b, p.Since), p.Tick)
	b = appendWall(appendWall(b, p.Next), p.LateAt)
	return appendBool(b, p.Rival)
}

func (d *decoder) plan() Plan {
	id := d.uint64()
	if id == 0 {
		return Plan{}
	}
	return Plan{
		ID: id, Text: d.bounded(MaxPlanText), Zone: d.bounded(MaxZone), LateAfter: d.time(maxLease), Holder: d.bounded(MaxHolderName),
		Since: d.time(maxTime), Tick: d.time(maxTime), Next: d.time(maxTime), LateAt: d.time(maxTime), Rival: d.bool(),
	}
}

func appendTicks(b []byte, s *Schedule) []byte {
	b = appendPlan(b, &s.Plan)
	b = appendWall(appendWall(b, s.Tick), s.Earliest)
	return appendBool(appendBool(appendBool(b, s.Chosen), s.Again), s.NoOverdue)
}

func (d *decoder) ticks(s *Schedule) {
	s.Plan = d.plan()
	s.Tick, s.Earliest = d.time(maxTime), d.time(maxTime)
	s.Chosen, s.Again, s.NoOverdue = d.bool(), d.bool(), d.bool()
}

func appendRunTick(b []byte, r *Run) []byte {
	b = appendUint64(appendLease(appendWall(b, r.For), r.Period), r.PlanID)
	return appendBool(appendBool(b, r.Chosen), r.Again)
}

func (d *decoder) runTick(r *Run) {
	r.For, r.Period, r.PlanID = d.time(maxTime), d.time(maxLease), d.uint64()
	r.Chosen, r.Again = d.bool(), d.bool()
}

// appendJobTicks appends only zeros for a record of a lower level.
func appendJobTicks(b []byte, j *Job) []byte {
	b = appendRun(b, &j.done)
	for _, r := range j.allRuns() {
		b = appendRunTick(b, r)
	}
	b = appendPlan(b, &j.Plan)
	b = append(b, byte(len(j.Replaced)))
	for i := range j.Replaced {
		b = appendPlan(b, &j.Replaced[i])
	}
	b = appendWall(appendWall(b, j.Unasked), j.finished)
	b = append(b, byte(len(j.Outages)))
	for _, o := range j.Outages {
		b = appendWall(appendWall(b, o.From), o.To)
	}
	return appendBool(b, j.reported)
}

func (d *decoder) jobTicks(j *Job) {
	j.done = d.run(CutShort)
	for _, r := range j.allRuns() {
		d.runTick(r)
	}
	j.Plan = d.plan()
	for range d.byte() {
		j.Replaced = append(j.Replaced, d.plan())
	}
	j.Unasked, j.finished = d.time(maxTime), d.time(maxTime)
	for range d.byte() {
		j.Outages = append(j.Outages, Outage{d.time(maxTime), d.time(maxTime)})
	}
	j.reported = d.bool()
	if len(j.Replaced) > MaxReplaced || len(j.Outages) > MaxOutages {
		d.fail()
	}
}
