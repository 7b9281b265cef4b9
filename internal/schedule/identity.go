package schedule

import (
	"fmt"
	"hash/fnv"
	"time"
)

// ID returns a number that is the same for all spellings of a schedule, and for zones with the same offsets in
// January and July of t's year. It is never 0. Job records store it, so it must stay the same in later versions.
func (s *Schedule) ID(t time.Time) uint64 {
	offset := func(m time.Month) int64 {
		return int64(offsetAt(time.Date(t.UTC().Year(), m, 1, 0, 0, 0, 0, time.UTC), s.zone) / time.Second)
	}
	january, july := offset(time.January), offset(time.July)
	followsChanges := !s.fixedTime && january != july

	v, h := s.sets(), fnv.New64a()
	fmt.Fprintln(h, v.minutes, v.hours, v.days, v.months, v.weekdays, v.eitherDay, followsChanges, january, july)
	return max(h.Sum64(), 1)
}

// Earliest returns the first start that PeriodOfStart gives to a tick.
func (s *Schedule) Earliest(tick time.Time) time.Time {
	gap := tick.Sub(s.Latest(tick.Add(-time.Second)))
	return tick.Add(-min(MaxEarly, gap/10))
}
