// Package period divides time into the intervals in which a job should run once, such as the days or weeks of a time zone for
// "ticketing run --once-per". docs/internals/CLIENT.md specifies the rules, and testdata/periods.json has test cases for implementations in
// other languages.
package period

import (
	"fmt"
	"sort"
	"time"
)

// Nominal lengths. A change of the local time makes a single period shorter or longer.
const (
	Day  = 24 * time.Hour
	Week = 7 * Day
)

const (
	daySeconds = int64(Day / time.Second)
	monday     = -3 * daySeconds // the last one before the Unix epoch
	advice     = "use minute, hour, day, week, or whole seconds that divide a day, such as 15m or 6h"
)

var named = map[string]time.Duration{"minute": time.Minute, "hour": time.Hour, "day": Day, "week": Week}

// Parse returns the nominal length of "minute", "hour", "day", "week", or a duration that passes Check.
func Parse(text string) (time.Duration, error) {
	if length, ok := named[text]; ok {
		return length, nil
	}
	length, err := time.ParseDuration(text)
	if err != nil || Check(length) != nil {
		return 0, fmt.Errorf("invalid period %q: %s; a monthly or yearly job needs a schedule, such as '0 2 1 * *'", text, advice)
	}
	return length, nil
}

// Check returns an error unless length is a week, or whole seconds that divide a day.
func Check(length time.Duration) error {
	if length == Week || length > 0 && length%time.Second == 0 && Day%length == 0 {
		return nil
	}
	return fmt.Errorf("invalid period %v: %s", length, advice)
}

// End returns the end of the period that contains t, which is always after t. length must pass Check.
// Periods count from local midnight, and weeks from Monday.
//
// When the clock is set back, periods of up to an hour repeat with it, as cron repeats such jobs.
// A longer period ends only when the clock reaches its end for the first time.
func End(length time.Duration, t time.Time, loc *time.Location) time.Time {
	now, step := t.Unix(), int64(length/time.Second)
	repeats := length <= time.Hour
	offset := offsetAt(now, loc)
	wall := now + offset
	if before := offsetAt(now-daySeconds, loc); !repeats && before > offset {
		wall = max(wall, change(now-daySeconds, now, loc)-1+before) // the latest that the clock has shown
	}
	end := wall - ((wall-monday)%step+step)%step + step - offset
	switch shift := offsetAt(end, loc) - offset; {
	case !repeats && shift != 0:
		end = max(end-shift, change(now, end, loc))
	case shift%step != 0:
		end = change(now, end, loc)
	}
	return time.Unix(end, 0).In(loc)
}

func offsetAt(unix int64, loc *time.Location) int64 {
	_, offset := time.Unix(unix, 0).In(loc).Zone()
	return int64(offset)
}

// change returns the first second after from with another offset. That of to must differ.
// Time.ZoneBounds would also report bounds at which the offset stays the same.
func change(from, to int64, loc *time.Location) int64 {
	first := offsetAt(from, loc)
	return from + int64(sort.Search(int(to-from), func(i int) bool { return offsetAt(from+int64(i), loc) != first }))
}
