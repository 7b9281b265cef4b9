package service

import (
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// ReportRun handles the report of a watched run, which holds no lock (docs/PROTOCOL.md, section 6). It blocks like a probe.
func (s *Service) ReportRun(c *Session, id uint64, key string, x *wire.Fields) {
	o := optionsOf(&x.Options, s.viewJob(c, key, x))
	r := &jobRequest{session: c, id: id, key: key, remarks: remarksOf(x)}
	r.command = lock.Command{
		Kind: lock.KindWatch, Key: key, Lease: x.Lease, Report: reportOf(x),
		Options: &o.Options, Notice: &lock.Notice{Watch: x.Run, Ran: x.Waited},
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
	s.proposeJobRequest(r)
}

// prepareWatched completes the report of a run with a period. If an acquire with that period would be rejected, the
// run is recorded without it: its success must not make a machine that locks the key skip a tick.
func (t *table) prepareWatched(r *jobRequest, o *options) {
	cmd, j := &r.command, t.job(r.key)
	if why := t.periodRefusal(j, o); why != 0 {
		r.fields = *t.explainPeriodRefusal(r.key, o, why)
		o.Schedule = lock.Schedule{Overdue: o.Overdue, NoOverdue: o.NoOverdue}
		return
	}

	t.completeRun(r.key, o, cmd.Holder, cmd.Notice.Ran)
	r.fields.JobInfo = o.run.info
	started := cmd.Wall - cmd.Notice.Ran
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
	x := &r.fields
	run, _ := s.table.job(r.key).WatchedRun(r.command.Notice.Watch)
	addTick(x, &run)
	if result.Job && run.Ending.Success() {
		s.skipDone(r.key)
	}
	if run.Ending != 0 {
		s.events.output(r.key, run, r.remarks.output)
	}
	if run.Stopped.At != 0 {
		return withStop(x, &run.Stopped)
	}
	return withPause(x, s.table.pause(r.key))
}
