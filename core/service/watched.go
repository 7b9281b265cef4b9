package service

import (
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// ReportRun handles the report of a watched run, which holds no lock (docs/internals/PROTOCOL.md, section 6). It blocks like a probe.
func (s *Service) ReportRun(c *Session, id uint64, key string, x *wire.Fields) {
	o := optionsOf(&x.Options, s.viewJob(c, key, x))
	r := &jobRequest{session: c, id: id, key: key, remarks: remarksOf(x)}
	r.command = lock.Command{
		Kind: lock.KindReport, Key: key, Lease: x.Lease, Report: reportOf(x),
		Options: &o.Options, Notice: &lock.Notice{Watch: x.Run, Ran: x.Waited, Ago: x.Ago, Resent: x.Resent},
	}

	s.lock(c)
	defer s.unlock()
	admitted := s.admitJobRequest(r)
	if !admitted {
		return
	}
	r.command.Holder, r.command.Wall = c.holder, s.table.clock.wall()
	if o.run != nil {
		s.table.prepareWatched(r, o)
	}

	run, isKnown := s.runOfSign(&r.command)
	if !isKnown {
		r.then = s.table.labelingByReport(&r.command, x.Label)
		s.proposeJobRequest(r)
		return
	}
	s.noteSign(&r.command)
	s.out.deliver(c, &Answer{Outcome: Watched, Key: key, Owner: id, Token: run.Token, Ext: s.table.answerToReport(r, &run)})
}

// runOfSign returns the run of a report that only says that the run goes on, if the table has nothing to learn from that.
func (s *Service) runOfSign(report *lock.Command) (run lock.Run, found bool) {
	id := runID{report.Key, report.Notice.Watch}
	last := s.signs.byRun[id]
	keepsLease := last != nil && last.lease == report.Lease // the next leader has only the lease in the table
	if report.Report.Ending != 0 || !keepsLease {
		return lock.Run{}, false
	}
	return s.table.runInProgress(id)
}

// prepareWatched completes the report of a run with a period. If an acquire with that period would be rejected, the
// run is recorded without it: its success must not make a machine that locks the key skip a tick.
func (t *table) prepareWatched(r *jobRequest, o *options) {
	cmd, j := &r.command, t.job(r.key)
	o.run.age = cmd.Notice.Ran + cmd.Notice.Ago
	if why := t.periodRefusal(j, o); why != 0 {
		r.fields = *t.explainPeriodRefusal(r.key, o, why)
		o.Schedule = lock.Schedule{Overdue: o.Overdue, NoOverdue: o.NoOverdue}
		return
	}

	started := cmd.Wall - o.run.age
	isOvertaken := j.UsedBetween(started, cmd.Wall)
	if isOvertaken && o.Plan.ID != 0 && o.Plan.Same(&j.Plan) {
		o.Plan.LateAfter = j.Plan.LateAfter
		o.Plan = askedFor(o.Plan, o.run.ticks, o.run.period)
	}
	t.completeRun(r.key, o, cmd.Holder, o.run.age)
	if !isOvertaken { // otherwise it replaces no schedule, and starts no conflict
		r.fields.JobInfo = o.run.info
	}
	if j.Prevents(&o.Schedule) != lock.Skipped {
		return
	}

	cmd.Notice.Drift = o.driftOfSkip(j, cmd.Holder, started)
	r.fields.Needless = cmd.Notice.Drift == lock.Needless
	wasDoneAtItsStart := j.Done().End <= started && j.Done().Watch != cmd.Notice.Watch
	if r.fields.Needless || wasDoneAtItsStart {
		t.explainSkip(&r.fields, r.key, &o.Schedule)
	}
}

// settleWatch returns the fields of the answer to a report that the table has recorded.
func (s *Service) settleWatch(r *jobRequest, result *lock.Result) *wire.Fields {
	id := runID{r.key, r.command.Notice.Watch}
	run, known := s.table.job(r.key).WatchedRun(id.id)
	switch {
	case run.Ending != 0:
		s.signs.remove(id)
		s.events.resultOutput(r, run, result)
	case known:
		s.noteSign(&r.command)
	}
	if result.Job && run.Ending.Success() {
		s.endFutileWaits(r.key)
	}
	return s.table.answerToReport(r, &run)
}

// answerToReport completes the fields of the answer. run is as the record has it, and may be zero.
func (t *table) answerToReport(r *jobRequest, run *lock.Run) *wire.Fields {
	x := &r.fields
	addTick(x, run)
	if run.Stopped.At != 0 {
		return withStop(x, &run.Stopped)
	}
	return withPause(x, t.pause(r.key))
}
