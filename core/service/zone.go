package service

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/calendar/schedule"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// Hosts in different time zones reach "02:00" at different ticks, so the table would let each run the job. The leader
// refuses the later one before it proposes anything. It refuses only a local time for which another host has a run, so
// no run is lost when a job moves to another zone, whatever its hosts are called.

// otherZoneRun is a run that another host has started in another time zone, and that must not be repeated.
type otherZoneRun struct {
	run  lock.Run
	plan lock.Plan // of the run
}

// checkZone refuses an acquire that would repeat a run from another time zone, and puts its job into conflict. It runs
// when the acquire arrives, and again when a run starts while it waits.
func (s *Service) checkZone(w *waiter) verdict {
	hasSchedule := w.hasPeriod() && w.options.run.ticks != nil
	if !hasSchedule || w.options.Again {
		return undecided
	}
	r, j := w.options.run, s.table.job(w.key)
	r.inOtherZone = runInOtherZone(j, w.session.holder.Host(), r.ticks.Zone(), r.period)
	if r.inOtherZone == nil {
		return undecided
	}
	s.noteZoneConflict(w, j)
	return busy(RefusedZone)
}

// runInOtherZone returns the run that a host's request for a period would repeat, or nil. j may be nil. Only a run that
// overlaps the period makes it load a time zone, which is then cached.
func runInOtherZone(j *lock.Job, host string, here *time.Location, period schedule.Period) *otherZoneRun {
	if j == nil {
		return nil
	}
	runs := []lock.Run{j.Running, j.Done()}
	for i := range j.Runs {
		if j.Runs[i].BarsTakeover() {
			runs = append(runs, j.Runs[i])
		}
	}
	for _, run := range runs {
		tick := unixOf(period.Tick)
		overlaps := tick != run.For && tick < run.PeriodEnd && run.For < unixOf(period.Next)
		isOwn := lock.Holder{Name: run.Holder}.Host() == host
		if !overlaps || isOwn || run.Again {
			continue
		}
		plans := append([]lock.Plan{j.Plan}, j.Replaced...)
		i := slices.IndexFunc(plans, func(p lock.Plan) bool { return p.ID != 0 && p.ID == run.PlanID })
		if i < 0 {
			continue
		}
		there, err := schedule.LoadZone(plans[i].Zone)
		if err != nil { // only an earlier leader knew it
			continue
		}
		if repeatsLocalTime(period.Tick.In(here), time.Unix(0, int64(run.For)).In(there)) {
			return &otherZoneRun{run: run, plan: plans[i]}
		}
	}
	return nil
}

// repeatsLocalTime reports whether two zones differ, and the clocks of the first show no later time than those of the
// second did.
func repeatsLocalTime(tick, other time.Time) bool {
	if offsetOf(tick) == offsetOf(tick.In(other.Location())) {
		return false
	}
	// If the clocks jump over a scheduled time, its tick is at the jump.
	offset := min(offsetOf(tick), offsetOf(tick.Add(-time.Second)))
	return !tick.Add(offset).After(other.Add(offsetOf(other)))
}

func offsetOf(t time.Time) time.Duration {
	_, seconds := t.Zone()
	return time.Duration(seconds) * time.Second
}

// noteZoneConflict puts the job of a refused acquire into conflict, which alerts. The table enters a conflict when a
// replaced schedule comes back, so one note has the refused schedule, and the next that of the run.
func (s *Service) noteZoneConflict(w *waiter, j *lock.Job) {
	now, other := s.table.clock.wall(), w.options.run.inOtherZone
	refused := w.options.Plan
	rival := j.Rival(now)
	isKnown := rival != nil && rival.Same(&refused) && rival.Tick >= refused.Tick
	if isKnown {
		return
	}
	for _, plan := range []lock.Plan{refused, other.plan} {
		plan.Since, plan.Rival = j.Plan.Since, false
		// With the period of the run, the note enters no tick as missed.
		asked := lock.Schedule{Plan: plan, Start: other.run.For, End: other.run.PeriodEnd}
		asked.Tick, asked.Earliest = other.run.For, other.run.For
		options := &lock.Options{Job: true, Schedule: asked}
		s.backlog.addNote(lock.Command{Kind: lock.KindAsk, Key: w.key, Wall: now, Options: options})
	}
}

func (r *otherZoneRun) explain(zone string) *wire.Fields {
	return failure(wire.CodeZone, "this host's time zone is %s, but %s has already started the job for this "+
		"scheduled time in %s: use one time zone on all of the job's hosts",
		zone, lock.Holder{Name: r.run.Holder}.Host(), r.plan.Zone)
}
