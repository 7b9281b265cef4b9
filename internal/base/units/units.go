// Package units has the types for times and durations that are stored or sent as whole numbers.
//
// A value is either a duration or a Unix time, which is the duration since 1970. The types are encoded as plain
// numbers, and exist so that the compiler rejects a mix of two units.
package units

import "time"

// Millis is a duration or a Unix time in milliseconds.
type Millis int64

// Micros is a duration or a Unix time in microseconds.
type Micros int64

// Common durations in each unit.
const (
	SecondMillis Millis = 1000
	MinuteMillis        = 60 * SecondMillis
	HourMillis          = 60 * MinuteMillis

	MilliMicros  Micros = 1000
	SecondMicros        = 1000 * MilliMicros
	MinuteMicros        = 60 * SecondMicros
)

// UnixMillis returns t as a Unix time.
func UnixMillis(t time.Time) Millis { return Millis(t.UnixMilli()) }

// UnixMicros returns t as a Unix time.
func UnixMicros(t time.Time) Micros { return Micros(t.UnixMicro()) }

// MillisOf returns d, rounded toward zero.
func MillisOf(d time.Duration) Millis { return Millis(d.Milliseconds()) }

// MicrosOf returns d, rounded toward zero.
func MicrosOf(d time.Duration) Micros { return Micros(d.Microseconds()) }

// Time returns the local time of the Unix time m.
func (m Millis) Time() time.Time { return time.UnixMilli(int64(m)) }

// Duration returns m as a time.Duration, which overflows at 292 years.
func (m Millis) Duration() time.Duration { return time.Duration(m) * time.Millisecond }

// Micros returns the first microsecond of m.
func (m Millis) Micros() Micros { return Micros(m) * MilliMicros }

// LastMicro returns the last microsecond of m, which is where a range ends that includes m.
func (m Millis) LastMicro() Micros { return (m + 1).Micros() - 1 }

// Time returns the local time of the Unix time u.
func (u Micros) Time() time.Time { return time.UnixMicro(int64(u)) }

// Duration returns u as a time.Duration, which overflows at 292 years.
func (u Micros) Duration() time.Duration { return time.Duration(u) * time.Microsecond }

// Millis returns u, rounded toward zero.
func (u Micros) Millis() Millis { return Millis(u / MilliMicros) }

// CeilMillis returns u, rounded up. u must not be negative.
func (u Micros) CeilMillis() Millis { return (u + MilliMicros - 1).Millis() }

// ExactMillis returns u in milliseconds, with its fraction.
func (u Micros) ExactMillis() float64 { return float64(u) / float64(MilliMicros) }
