package service

import (
	"cmp"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/calendar/schedule"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// The leader turns a cron schedule into instants before it proposes anything. So nodes with different
// parsers or time zone databases still apply an entry alike.

// jobRun is what the service knows about an acquire with a period or a schedule, beside its command.
type jobRun struct {
	invalid error // why its schedule can't be used

	// fromNow is its Plan for the latest tick by the client's clock. A schedule that is new to the record is watched
	// from there, so the repeat of an old day doesn't make the days after it late.
	fromNow lock.Plan

	ticks  *schedule.Schedule // nil without a schedule
	period schedule.Period

	inOtherZone *otherZoneRun // the run for which checkZone has refused it, or nil

	age time.Duration // of a watched run, the time since its start; 0 for an acquire

	unattended bool // see wire.Options
	onOtherDay bool // Kubernetes has a tick at its start, but cron has none
	triesOnce  bool // it has a schedule, and doesn't wait although its period leaves time for that

	info wire.JobInfo // how it differs from the record, as that was when it arrived
}

// setSchedule translates what a request says about its job. It needs no lock, because parsing is slow.
func (o *options) setSchedule(x *wire.Options, job jobView) {
	o.Schedule = lock.Schedule{Overdue: x.Overdue, NoOverdue: x.NoOverdue}
	if x.Period == 0 && x.Schedule == "" {
		return
	}
	o.run = &jobRun{unattended: x.Unattended}
	o.Start, o.Chosen, o.Again = unix(x.Start), x.Scheduled, x.Again
	if x.Schedule == "" {
		o.Period, o.End, o.Zone = x.Period, unix(x.PeriodEnd), x.Zone
		return
	}
	o.run.invalid = o.setTick(x, job)
}

func (o *options) setTick(x *wire.Options, job jobView) error {
	ticks, err := schedule.Parse(x.Schedule, zoneName(x.Zone))
	if err != nil {
		return err
	}
	start := time.UnixMilli(int64(x.Start))
	ticks = job.widened(ticks, start)
	period, err := job.periodOfStart(ticks, start, x)
	if err != nil {
		return err
	}
	clock := time.UnixMilli(int64(x.Clock))
	latest := period
	if !clock.Before(period.Next) {
		latest, err = ticks.PeriodAt(clock)
		if err != nil {
			return err
		}
	}

	plan := planOf(ticks, cmp.Or(x.LateAfter, wire.DefaultLateAfter))
	o.Plan, o.run.fromNow = askedFor(plan, ticks, period), askedFor(plan, ticks, latest)
	o.run.ticks, o.run.period = ticks, period
	o.Tick, o.End, o.Earliest = unixOf(period.Tick), unixOf(period.Next), unixOf(ticks.Earliest(period.Tick))
	o.run.onOtherDay = isOnOtherDay(ticks, period, start, plan.LateAfter)
	return nil
}

// zoneName returns the zone of a request without the offsets that may follow it.
func zoneName(zone string) string {
	name, _, _ := strings.Cut(zone, " ")
	return name
}

func planOf(ticks *schedule.Schedule, lateAfter time.Duration) lock.Plan {
	return lock.Plan{ID: ticks.ID(), Text: ticks.String(), Zone: ticks.Zone().String(), LateAfter: lateAfter}
}

// A start this close to a tick is always early. Otherwise, a scheduler whose clock is a little ahead would find the tick before
// still open, and stay one tick behind for ever. An author who has set LateAfter expects delays, and gets the shorter time.
const (
	usualLead = 6 * time.Second
	shortLead = 2 * time.Second
)

// periodOfStart returns the period to which the start of a request belongs.
//
// A start in the last moments of a period is usually early for the next tick. But a timer with a random delay can be that late.
// If it is within LateAfter, and the earlier tick still lacks the start, it must not use up the next one.
func (v jobView) periodOfStart(ticks *schedule.Schedule, start time.Time, x *wire.Options) (schedule.Period, error) {
	current, err := ticks.PeriodAt(start)
	if err != nil || x.Scheduled || x.Again {
		return current, err
	}
	lateAfter, lead := wire.DefaultLateAfter, usualLead
	if x.LateAfter != 0 {
		lateAfter, lead = x.LateAfter, shortLead
	}
	mayBeDelayed := start.Sub(current.Tick) <= lateAfter && current.Next.Sub(start) > lead
	if mayBeDelayed && v.isDelayedFor(unixOf(current.Tick)) {
		return current, nil
	}
	return ticks.PeriodOfStart(start)
}

// isOnOtherDay reports whether a start is in time for a later tick than that of its period, as Kubernetes reads the schedule.
func isOnOtherDay(ticks *schedule.Schedule, period schedule.Period, start time.Time, lateAfter time.Duration) bool {
	other := ticks.InKubernetes()
	if other == nil {
		return false
	}
	there, err := other.PeriodOfStart(start)
	return err == nil && there.Tick.After(period.Tick) && there.Tick.Before(period.Next) && start.Sub(there.Tick) <= lateAfter
}

// askedFor returns a plan with the instants that follow from a request for a period.
func askedFor(p lock.Plan, ticks *schedule.Schedule, period schedule.Period) lock.Plan {
	p.Tick, p.Next = unixOf(period.Tick), unixOf(period.Next)
	p.LateAt = p.Next + p.LateAfter
	afterNext := ticks.Next(period.Next)
	if !afterNext.IsZero() {
		p.LateAt = min(p.LateAt, unixOf(afterNext))
	}
	return p
}

// restarted returns a record's plan as if a client had first asked with it now. It is zero if the record has
// none, or if this node can't read it.
func restarted(p lock.Plan, now time.Duration) lock.Plan {
	ticks, err := schedule.Parse(p.Text, p.Zone)
	if err != nil {
		return lock.Plan{}
	}
	period, err := ticks.PeriodAt(time.Unix(0, int64(now)))
	if err != nil {
		return lock.Plan{}
	}
	p.Since = now
	return askedFor(p, ticks, period)
}

func unixOf(t time.Time) time.Duration { return time.Duration(t.UnixNano()) }

func milliseconds(unix time.Duration) uint64 { return uint64(max(unix, 0).Milliseconds()) }

// prepareRun completes the options of a job's run with what only the serving leader knows.
func (t *table) prepareRun(w *waiter) {
	o := w.options
	if o.run == nil {
		return
	}
	t.completeRun(w.key, o, w.session.holder, w.waited)
	if o.Plan.ID != 0 && !o.Again {
		o.run.triesOnce = w.wait == 0 && (!o.Chosen || o.clock < o.End)
		w.limitWait(o.End - o.clock)
	}
}

// completeRun compares a run with a period with its job's record. age is the time since its first request.
func (t *table) completeRun(key string, o *options, client lock.Holder, age time.Duration) {
	j := t.job(key)
	if o.Plan.ID != 0 {
		o.Plan = o.planFor(j, client)
		o.Plan.Since = t.clock.wall() - age
	}
	if j != nil {
		o.run.info = differences(j, &o.Schedule, t.clock.wall())
	}
}

// limitWait shortens the wait of an acquire. If no time is left, that becomes an immediate attempt.
func (w *waiter) limitWait(left time.Duration) {
	if left <= 0 {
		w.wait, w.waited = 0, 0
		return
	}
	w.wait = min(w.wait, left)
}

// planFor returns the plan with which a client asks a record. j may be nil.
func (o *options) planFor(j *lock.Job, client lock.Holder) lock.Plan {
	p := o.Plan
	switch {
	case j == nil || !p.Same(&j.Plan):
		p = o.run.fromNow
	case o.Again: // it is typed by hand, so it says nothing about the job's machines and their delay
		p.LateAfter, p.Holder = j.Plan.LateAfter, j.Plan.Holder
		return askedFor(p, o.run.ticks, o.run.period)
	}
	p.Holder = cmp.Or(client.Name, client.Addr)
	return p
}

// differences says how a request differs from the record, before that adopts it.
func differences(j *lock.Job, request *lock.Schedule, now time.Duration) (info wire.JobInfo) {
	if request.Period != 0 && request.Period != j.Period && j.Plan.ID == 0 {
		info.OtherPeriod = j.Period
	}
	other := &j.Plan
	if request.Plan.ID != 0 {
		rival := j.Adopted(request).Rival(now)
		info.Conflict = rival != nil
		if info.Conflict && other.Same(&request.Plan) {
			other = rival
		}
	}
	if other.ID != 0 && !other.Same(&request.Plan) {
		info.OtherSchedule, info.OtherZone, info.OtherHolder = other.Text, other.Zone, other.Holder
	}
	return info
}

// addJobInfo adds what a run learns to an answer (docs/internals/PROTOCOL.md, section 6).
func (t *table) addJobInfo(a *Answer, w *waiter) {
	if !w.hasPeriod() {
		return
	}
	o := w.options
	x := new(*a.Ext) // other answers may share it
	x.JobInfo = o.run.info
	if o.Plan.ID != 0 {
		x.Tick, x.PeriodEnd = milliseconds(o.Tick), milliseconds(o.End)
	}
	switch a.Outcome {
	case Granted:
		// The record owns the tick of a grant. A resend can compute another, if its view was outdated.
		j := t.job(w.key)
		if j != nil && j.Running.Token == a.Token {
			addTick(x, &j.Running)
		}
	case Skipped:
		t.explainSkip(x, w.key, &o.Schedule)
	}
	a.Ext = x
}

// addTick adds the tick of a recorded run to an answer, if the run has a schedule.
func addTick(x *wire.Fields, run *lock.Run) {
	if run.PlanID != 0 {
		x.Tick, x.PeriodEnd = milliseconds(run.For), milliseconds(run.PeriodEnd)
	}
}

func (t *table) explainSkip(x *wire.Fields, key string, request *lock.Schedule) {
	j := t.job(key)
	if j == nil { // an operator has removed it in the same entry
		return
	}
	done := j.Done()
	x.SucceededAt, x.SucceededBy, x.SucceededFor = milliseconds(done.End), done.Holder, milliseconds(done.For)
	x.Expected, x.SucceededAgain = j.Expects(request) && !x.Needless, done.Again
	if request.Period == 0 {
		return
	}
	x.PeriodEnd = milliseconds(j.PeriodEnd)
	if done.Period != 0 && done.Period != request.Period {
		x.OtherPeriod = done.Period
	}
}
