package httpapi

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/calendar/period"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// zoneName excludes the other files of a time zone database, such as localtime.
var zoneName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Z][\w/+-]*$`) })

// completeJob sets the fields that a client of the lock port would send for once_per or schedule.
func (d *draft) completeJob(arrived time.Time) error {
	periodic := d.oncePer != "" || d.Schedule != ""
	hasStart := !d.scheduled.IsZero() || !d.started.IsZero()
	switch {
	case d.oncePer != "" && d.Schedule != "":
		return errors.New("once_per and schedule exclude each other: use one of them")
	case d.LateAfter != 0 && d.Schedule == "":
		return errors.New("late_after needs schedule")
	case !periodic && (d.zone != "" || hasStart || !d.clock.IsZero() || d.Again):
		return errors.New("zone, scheduled_at, started_at, clock and again need once_per or schedule")
	case !periodic:
		return nil
	case d.zone == "":
		return errors.New(`once_per or schedule needs the zone of your scheduler, such as "Europe/Berlin" or "UTC"`)
	case !d.scheduled.IsZero() && !d.started.IsZero():
		return errors.New("scheduled_at and started_at exclude each other: use one of them")
	case d.Claim != wire.Claim{} && !hasStart:
		return errors.New("once_per or schedule with a claim needs scheduled_at or started_at, so that a repeated request stays in its period")
	}

	clock := cmp.Or(d.clock, arrived)
	start := cmp.Or(d.scheduled, d.started, clock)
	d.Start, d.Clock, d.Scheduled = uint64(start.UnixMilli()), uint64(clock.UnixMilli()), !d.scheduled.IsZero()
	if d.Schedule != "" { // the service finds the tick
		d.Zone = d.zone
		return nil
	}
	return d.completePeriod(start, !hasStart && d.clock.IsZero())
}

// completePeriod computes the period of once_per. guessed means that start is only the time of the request's arrival.
func (d *draft) completePeriod(start time.Time, guessed bool) (err error) {
	d.Period, err = parsePeriod(d.oncePer)
	if err != nil {
		return fmt.Errorf("once_per: %w", err)
	}
	var zone *time.Location
	if zoneName().MatchString(d.zone) && d.zone != "Local" { // each node can have another local zone
		zone, _ = time.LoadLocation(d.zone)
	}
	if zone == nil {
		return fmt.Errorf(`unknown zone %q: use a name such as "Europe/Berlin" or "UTC"`, d.zone)
	}

	end := period.End(d.Period, start, zone)
	if guessed && !d.Again && end.Sub(start) <= d.earlyBy() {
		coming := *d.request
		coming.setPeriod(end, zone)
		d.inComingPeriod = &coming
	}
	d.setPeriod(start, zone)
	return nil
}

// parsePeriod accepts what "ticketing run --once-per" does, such as "1d" and "15min".
func parsePeriod(text string) (time.Duration, error) {
	length, err := input.Duration(text)
	if err == nil && period.Check(length) == nil {
		return length, nil
	}
	return period.Parse(input.Trim(text))
}

func (r *request) setPeriod(start time.Time, zone *time.Location) {
	end := period.End(r.Period, start, zone)
	r.Start, r.PeriodEnd, r.Zone = uint64(start.UnixMilli()), uint64(end.UnixMilli()), period.Zone(start, zone)
	r.endWaitAt(r.PeriodEnd)
}

// endWaitAt shortens the wait to the end of a period. A run with again waits beyond it.
func (r *request) endWaitAt(periodEnd uint64) {
	left := utc(periodEnd).Sub(utc(r.Clock))
	if left <= r.Wait && !r.Again {
		r.Wait, r.untilPeriodEnd = max(left, 0), true
	}
}

// earlyBy returns how far a caller's clock may be ahead. It is the allowance of a schedule.
func (r *request) earlyBy() time.Duration { return period.EarlyBy(r.Period) }

// isEarly reports whether a request that arrives in the last moments of a period is meant for the next one. It
// has no time of its own, and its caller's clock may be ahead. j may be nil.
//
// The ending period must have succeeded before these moments. Otherwise the job may really be due in them, and the
// request of a second machine would run it twice.
func (r *request) isEarly(j *lock.Job) bool {
	end := time.Duration(r.PeriodEnd) * time.Millisecond
	if j == nil || j.PeriodEnd < end {
		return false
	}
	succeededFor := j.Done().For
	return succeededFor < end-r.earlyBy() || succeededFor >= end
}
