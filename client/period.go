package client

import (
	"errors"
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/core/calendar/period"
	"github.com/ticketing-io/ticketing/core/wire"
)

// Periods for HoldOptions.OncePer, beside time.Minute and time.Hour.
const (
	Day  = period.Day
	Week = period.Week // begins on Monday
)

// shortestPeriodWait is the least that must be left of a period to wait in it. A run that starts later
// tries without waiting, so that it has the time to reach a server.
const shortestPeriodWait = 250 * time.Millisecond

// errGrantedAfterPeriod is the cause of ErrPeriodOver if Hold gives a grant back.
var errGrantedAfterPeriod = fmt.Errorf("%w: the lock was granted after the end of the period", ErrTimeout)

// jobAnswer is what the latest reply to a run has said about its job.
type jobAnswer struct {
	wire.JobInfo
	periodEnd uint64 // with a schedule, the next tick; otherwise the record's end, after OpDone
}

// start returns the time that chooses the period.
func (o *HoldOptions) start() time.Time {
	switch {
	case !o.ScheduledAt.IsZero():
		return o.ScheduledAt
	case !o.StartedAt.IsZero():
		return o.StartedAt
	}
	return time.Now()
}

// zone returns the time zone of the period or the schedule.
func (o *HoldOptions) zone(start time.Time) (*time.Location, error) {
	switch {
	case o.Schedule != "":
		return period.OfSchedule(o.Location, start)
	case o.Location == nil || o.Location == time.Local:
		return period.Local()
	}
	return o.Location, nil
}

// setPeriod adds the period or the schedule to the terms. The end of a period also ends the wait. That of
// a schedule's period is known only when a server has answered: see learn.
func (h *holder) setPeriod() *fault {
	o, x := &h.options, h.terms
	start := o.start()
	zone, err := o.zone(start)
	if err != nil {
		return &fault{kind: ErrZone, detail: err.Error()}
	}
	h.zone, h.calledAt = zone, time.Now()
	x.Start, x.Zone = uint64(start.UnixMilli()), period.Zone(start, zone)
	x.Scheduled, x.Again = !o.ScheduledAt.IsZero(), o.Again
	if o.Schedule != "" {
		x.Schedule, x.LateAfter = o.Schedule, o.LateAfter
		return nil
	}

	end := period.End(o.OncePer, start, zone)
	x.Period, x.PeriodEnd = o.OncePer, uint64(end.UnixMilli())
	if o.Again {
		return nil
	}
	now, left := h.b.clock.mono(), time.Until(end)
	if left < shortestPeriodWait {
		o.Try, h.periodEnd, h.deadline = true, now, min(h.deadline, now+tryTimeout)
	} else {
		h.periodEnd, h.deadline = now+left, min(h.deadline, now+left)
	}
	return nil
}

// learn takes over what the server has said about the job, and ends the wait at the next tick.
func (h *holder) learn(k *claim) {
	if h.terms == nil {
		return
	}
	h.b.mu.Lock()
	h.answer = k.answer
	h.b.unlock()
	if h.start != nil {
		h.start.Answer = h.answer.JobInfo
	}
	if h.options.Schedule == "" || h.options.Again || h.answer.periodEnd == 0 {
		return
	}
	left := time.Until(h.timeOf(h.answer.periodEnd))
	h.periodEnd = h.b.clock.mono() + max(left, 0)
	if h.assumesDeadline {
		h.deadline = never
	}
	h.assumedEnd, h.assumesDeadline = 0, false
	h.deadline = min(h.deadline, h.periodEnd)
	if h.forScheduler {
		h.deadline = min(h.deadline, h.periodEnd-jobMargin)
	}
}

// periodEndedDuringWait reports whether the period is over, although the call had time to wait in it. Work must
// not start then. A call for a period that was already over, or nearly so, tries once.
func (h *holder) periodEndedDuringWait() bool {
	if h.zone == nil || h.options.Again || h.ownPeriodEnd() == 0 {
		return false
	}
	end := h.timeOf(h.ownPeriodEnd())
	hadTime := end.Sub(h.calledAt) >= shortestPeriodWait
	return hadTime && !time.Now().Before(end)
}

// timeOf returns a time of the wire in the job's zone.
func (h *holder) timeOf(unixMilli uint64) time.Time {
	return time.UnixMilli(int64(unixMilli)).In(h.zone)
}

// ownPeriodEnd returns the end of this run's period, or 0 if no server has named the next tick.
func (h *holder) ownPeriodEnd() uint64 {
	if h.options.Schedule != "" {
		return h.answer.periodEnd
	}
	return h.terms.PeriodEnd
}

// orPeriodOver returns ErrPeriodOver if the wait has ended with the period, and otherwise err.
func (h *holder) orPeriodOver(err error) error {
	// The wall clock can reach the end first, for example after the machine has slept.
	isOver := h.periodEnd != 0 && h.b.clock.mono() >= h.periodEnd || h.periodEndedDuringWait()
	if !isOver || !errors.Is(err, ErrTimeout) || errors.Is(err, ErrPaused) {
		return err
	}
	end := h.timeOf(h.ownPeriodEnd())
	over := &callError{op: "hold", key: h.keys[0], params: "period until " + end.Format(time.RFC3339)}
	over.fault.kind = ErrPeriodOver
	attempt, _ := errors.AsType[*callError](err)
	switch {
	case !errors.Is(err, ErrHeld): // which must not match, because callers skip their job after it
		over.fault.cause = err
	case attempt != nil && attempt.blocker.Count > 0:
		over.blocker = attempt.blocker
	default:
		over.fault.detail = "the key was still held or cooling down"
	}
	return over
}
