// Package duration formats durations for people. Both formats are one word, so they fit into the column of a table.
package duration

import (
	"fmt"
	"strings"
	"time"
)

const day = 24 * time.Hour

// Flag formats a duration that somebody has chosen, exactly and as a flag takes it: 26h, not 26h0m0s.
func Flag(d time.Duration) string {
	text := d.String()
	if d == 0 {
		return text
	}
	if d%time.Minute == 0 {
		text = strings.TrimSuffix(text, "0s")
	}
	if d%time.Hour == 0 {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}

// Measured formats a duration that a clock has measured, with at most two units: 312µs, 1.2ms, 480ms, 2.3s, 4m10s,
// 5h12m, 92d4h.
func Measured(d time.Duration) string {
	switch {
	case d < 0:
		return "-" + Measured(d.Abs())
	case d < time.Millisecond:
		return Flag(d.Round(time.Microsecond))
	case d < 100*time.Millisecond:
		return Flag(d.Round(100 * time.Microsecond))
	case d < time.Second:
		return Flag(d.Round(time.Millisecond))
	case d < 10*time.Second:
		return Flag(d.Round(100 * time.Millisecond))
	case d < time.Hour:
		return Flag(d.Round(time.Second))
	case d < 2*day:
		return Flag(d.Truncate(time.Minute))
	case d%day < time.Hour:
		return fmt.Sprintf("%dd", d/day)
	}
	return fmt.Sprintf("%dd%dh", d/day, d%day/time.Hour)
}
