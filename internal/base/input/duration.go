package input

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"time"
	"unicode"
)

var errDuration = errors.New("use a number with a unit, such as 500ms, 30s, 5min, 2h or 1d")

// Duration parses what time.ParseDuration does, and also days of 24 hours, spaces and the names of
// units: "1d", "1 min", "2 hours 30 minutes". Its error says what to write.
func Duration(text string) (time.Duration, error) {
	text = Trim(text)
	if d, err := time.ParseDuration(text); err == nil {
		return d, nil
	}
	var sum time.Duration
	for rest := text; ; {
		var number, name string
		number, rest = cutWhile(rest, func(r rune) bool { return '0' <= r && r <= '9' || r == '.' })
		name, rest = cutWhile(rest, unicode.IsLetter)
		if _, err := time.ParseDuration(number + "s"); err == nil && number == text {
			return 0, fmt.Errorf("add a unit, such as %[1]ss for seconds or %[1]smin for minutes", number)
		}
		unit, times := goUnit(name)
		d, err := time.ParseDuration(number + unit)
		if err != nil || unit == "" || d > (math.MaxInt64-sum)/times {
			return 0, errDuration
		}
		if sum += d * times; rest == "" {
			return sum, nil
		}
	}
}

// cutWhile returns the longest prefix of s whose characters match, and the trimmed rest.
func cutWhile(s string, match func(rune) bool) (prefix, rest string) {
	rest = strings.TrimLeftFunc(s, match)
	return s[:len(s)-len(rest)], Trim(rest)
}

// goUnit returns a unit as a multiple of one that time.ParseDuration knows. It returns other names
// unchanged. "M" is among them, because it means months to systemd.
func goUnit(name string) (unit string, times time.Duration) {
	switch strings.ToLower(name) {
	case "ms", "msec", "millisecond", "milliseconds":
		return "ms", 1
	case "s", "sec", "secs", "second", "seconds":
		return "s", 1
	case "min", "mins", "minute", "minutes":
		return "m", 1
	case "h", "hr", "hrs", "hour", "hours":
		return "h", 1
	case "d", "day", "days":
		return "h", 24
	case "w", "week", "weeks":
		return "h", 7 * 24
	}
	return name, 1
}
