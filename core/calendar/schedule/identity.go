package schedule

import (
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/calendar/period"
)

// ID returns a number that is the same for all spellings of a schedule, and for zones with the same rules.
// It is never 0. Job records store it, so it must stay the same in later versions.
// The order of a schedule's parts doesn't count, nor does a repeated one.
func (s *Schedule) ID() uint64 {
	var ids []uint64
	for _, l := range s.lines {
		ids = append(ids, l.id())
	}
	slices.Sort(ids)
	ids = slices.Compact(ids)
	if len(ids) == 1 {
		return ids[0]
	}
	h := fnv.New64a()
	fmt.Fprintln(h, ids)
	return max(h.Sum64(), 1)
}

func (l *line) id() uint64 {
	const year = 2040 // a fixed one, because the days of the changes move from year to year
	newYear := time.Date(year, time.January, 1, 0, 0, 0, 0, time.UTC)
	offsets := map[int]int64{} // in seconds, by the day from which they hold
	var previous time.Duration
	for i := range 366 {
		offset := offsetAt(newYear.Add(time.Duration(i)*day), l.zone)
		if i == 0 || offset != previous {
			offsets[i] = int64(offset / time.Second)
		}
		previous = offset
	}
	followsChanges := !l.fixedTime && len(offsets) > 1

	v, h := l.sets(), fnv.New64a()
	fmt.Fprintln(h, v.minutes, v.hours, v.days, v.months, v.weekdays, v.eitherDay, followsChanges, offsets)
	return max(h.Sum64(), 1)
}

// Earliest returns the first start that PeriodOfStart gives to a tick.
func (s *Schedule) Earliest(tick time.Time) time.Time {
	gap := tick.Sub(s.Latest(tick.Add(-time.Second)))
	return tick.Add(-period.EarlyBy(gap))
}
