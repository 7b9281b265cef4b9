package period

import (
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"
)

const minutesInHour = 60

// minuteItem matches one item of a schedule's first field: its low and high minute, and its step.
var minuteItem = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?:[*?]|(\d{1,9})(?:-(\d{1,9}))?)(?:/(\d{1,9}))?$`)
})

// ShortestGap returns a time that two ticks of a schedule are at least apart: 1 to 60 minutes. It reads only the
// minutes, so it needs no calendar. For a schedule that it can't read, it returns a minute.
func ShortestGap(schedule string) time.Duration {
	var named [minutesInHour]bool
	for part := range strings.SplitSeq(schedule, ";") {
		fields := strings.Fields(part)
		if len(fields) == 0 {
			return time.Minute
		}
		if strings.HasPrefix(fields[0], "@") {
			fields[0] = "0"
		}
		for item := range strings.SplitSeq(fields[0], ",") {
			low, high, step, ok := parseMinutes(item)
			if !ok {
				return time.Minute
			}
			for minute := low; minute <= high; minute += step {
				named[minute] = true
			}
		}
	}

	gap, previous := minutesInHour, -minutesInHour
	for minute := range 2 * minutesInHour { // twice, for the gap across the full hour
		if named[minute%minutesInHour] {
			gap, previous = min(gap, minute-previous), minute
		}
	}
	return time.Duration(gap) * time.Minute
}

func parseMinutes(item string) (low, high, step int, ok bool) {
	parts := minuteItem().FindStringSubmatch(item)
	if parts == nil {
		return 0, 0, 0, false
	}
	low, high, step = numberOr(parts[1], 0), numberOr(parts[2], minutesInHour-1), numberOr(parts[3], 1)
	if isSingle := parts[1] == item; isSingle {
		high = low
	}
	return low, high, step, low <= high && high < minutesInHour && step >= 1
}

func numberOr(digits string, otherwise int) int {
	if n, err := strconv.Atoi(digits); err == nil {
		return n
	}
	return otherwise
}
