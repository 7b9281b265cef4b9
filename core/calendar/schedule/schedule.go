// Package schedule parses cron expressions and calculates their scheduled times (ticks) in a time zone, the way Debian's cron
// does. It never reads the clock. ParseCrontab accepts only cron's syntax, while Parse also accepts the syntax of Kubernetes.
// DESIGN.md explains the decisions.
package schedule

import (
	"fmt"
	"slices"
	"time"

	cron "github.com/netresearch/go-cron"

	"github.com/ticketing-io/ticketing/core/calendar/period"
)

const (
	day = 24 * time.Hour

	// maxCalendarGap is a year of 53 weeks, which can lie between two first Sundays of January.
	maxCalendarGap = 53 * 7 * day

	// MaxGap is the longest time between two ticks. It allows for a change of the local time.
	MaxGap = maxCalendarGap + day
)

// Schedule is a parsed schedule in its zone. It never changes, so goroutines can share it.
type Schedule struct {
	text string
	zone *time.Location

	// lines has at least one element. A tick of any of them is a tick of the schedule.
	lines []*line
}

// line is a single cron expression: the time fields of one line of a crontab.
type line struct {
	text    string
	columns []string // the five fields, as Debian's cron takes them
	zone    *time.Location

	// calendar matches readings of a clock. It works in UTC, and knows nothing of the zone.
	calendar *cron.SpecSchedule

	// eitherDay is set if neither day field starts with a star. One of the two then suffices.
	eitherDay bool

	// fixedTime is set if neither the minute nor the hour starts with a star, or has a form of Kubernetes. Such a job runs
	// once when a change of the local time skips or repeats its time. Other jobs follow the clock.
	fixedTime bool
}

// String returns the schedule as it was written, with one space between its fields, and "; " between its parts.
func (s *Schedule) String() string { return s.text }

// Zone returns the schedule's zone. All names of UTC give time.UTC.
func (s *Schedule) Zone() *time.Location { return s.zone }

// Period is the time from a tick to the next one.
type Period struct {
	Tick, Next time.Time
}

// PeriodAt returns the period that contains t. It fails if the ticks around t are more than MaxGap apart.
func (s *Schedule) PeriodAt(t time.Time) (Period, error) {
	p := Period{Tick: s.Latest(t), Next: s.Next(t)}
	found := !p.Tick.IsZero() && !p.Next.IsZero()
	if !found || p.Next.Sub(p.Tick) > MaxGap {
		const format = "schedule %q has no run for more than a year around %s in %s: check the date, and choose a time that daylight saving doesn't skip"
		return Period{}, fmt.Errorf(format, s.text, t.In(s.zone).Format(time.DateOnly), s.zone)
	}
	return p, nil
}

// PeriodOfStart returns the period that a start at t belongs to. That is the coming one if the start is
// early by no more than period.EarlyBy allows.
func (s *Schedule) PeriodOfStart(t time.Time) (Period, error) {
	p, err := s.PeriodAt(t)
	if err != nil {
		return Period{}, err
	}
	allowed := period.EarlyBy(p.Next.Sub(p.Tick))
	if p.Next.Sub(t) <= allowed {
		return s.PeriodAt(p.Next)
	}
	return p, nil
}

// Same reports whether two schedules differ only in spelling, as "@daily" in Asia/Calcutta and
// "0 0 * * *" in Asia/Kolkata do, or in the order of their parts. It compares the zones for the year after t.
func (s *Schedule) Same(other *Schedule, t time.Time) bool {
	return s.Includes(other, t) && other.Includes(s, t)
}

// Includes reports whether each part of other is the Same as a part of s.
func (s *Schedule) Includes(other *Schedule, t time.Time) bool {
	for _, wanted := range other.lines {
		found := slices.ContainsFunc(s.lines, func(l *line) bool { return l.same(wanted, t) })
		if !found {
			return false
		}
	}
	return true
}

func (l *line) same(other *line, t time.Time) bool {
	if l.sets() != other.sets() {
		return false
	}
	if l.fixedTime != other.fixedTime && !sameOffsets(l.zone, fixedAt(l.zone, t), t) {
		return false
	}
	return sameOffsets(l.zone, other.zone, t)
}

// sets are the values that a line's fields match, one bit for each.
type sets struct {
	minutes, hours, days, months, weekdays uint64
	eitherDay                              bool // only if both days and weekdays are restricted
}

func (l *line) sets() sets {
	c := l.calendar
	v := sets{
		minutes: c.Minute & minute.all(), hours: c.Hour & hour.all(), months: c.Month & month.all(),
		days: c.Dom & dayOfMonth.all(), weekdays: c.Dow & allWeekdays,
	}
	switch {
	case !l.eitherDay:
	case v.days == dayOfMonth.all() || v.weekdays == allWeekdays:
		v.days, v.weekdays = dayOfMonth.all(), allWeekdays
	case v.days == 0:
		v.days = dayOfMonth.all()
	case v.weekdays == 0:
		v.weekdays = allWeekdays
	default:
		v.eitherDay = true
	}
	return v
}
