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
