package jobs

import (
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// periodsBetween counts the periods that follow the end of one, and that have certainly ended by until.
// A server may lack the client's calendar, so it allows for a change of daylight saving time in any period
// that this can prolong. After such a change, lastEnd is off by that much.
func periodsBetween(j *lock.Job, from, until time.Time) (n int, lastEnd time.Time) {
	span := until.Sub(from)
	if span >= j.Period && j.Period > time.Hour {
		span -= daylightShift(j.Zone)
	}
	whole := max(0, span/j.Period)
	return int(whole), from.Add(whole * j.Period)
}

// daylightShift returns the difference between the offsets of a record's zone, or an hour if they are unknown.
func daylightShift(zone string) time.Duration {
	_, offsets, _ := strings.Cut(zone, " ")
	january, july, _ := strings.Cut(offsets, "/")
	a, errA := time.Parse("-07:00", january)
	b, errB := time.Parse("-07:00", july)
	if errA != nil || errB != nil {
		return time.Hour
	}
	return a.Sub(b).Abs()
}

// KnowsTimes reports whether TimesDue is exact for a job. Periods of more than an hour depend on the client's calendar.
func KnowsTimes(j *lock.Job) bool {
	if j.Plan.ID != 0 {
		return parsePlan(&j.Plan).ticks != nil
	}
	return j.Period >= time.Second && j.Period <= time.Hour
}

// TimesDue counts, up to limit, how often a job was due after one Unix time in ms and until another. It is 0 unless KnowsTimes.
func TimesDue(j *lock.Job, from, to int64, limit int) (n int) {
	if !KnowsTimes(j) || to <= from {
		return 0
	}
	if j.Plan.ID == 0 {
		period, offset := j.Period.Milliseconds(), (j.PeriodEnd % j.Period).Milliseconds()
		return int(min(int64(limit), (to-offset)/period-(from-offset)/period))
	}
	ticks := parsePlan(&j.Plan).ticks
	for at := ticks.Next(time.UnixMilli(from)); n < limit && !at.IsZero() && at.UnixMilli() <= to; at = ticks.Next(at) {
		n++
	}
	return n
}
