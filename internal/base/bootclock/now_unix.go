//go:build linux || darwin

package bootclock

import (
	"time"

	"golang.org/x/sys/unix"
)

// Now returns the time since the machine started, including the time it was suspended. All processes
// see the same value. It returns 0 if the clock can't be read.
func Now() time.Duration { return read(bootClock) }

func read(clock int32) time.Duration {
	var ts unix.Timespec
	if unix.ClockGettime(clock, &ts) != nil {
		return 0
	}
	return time.Duration(ts.Nano())
}
