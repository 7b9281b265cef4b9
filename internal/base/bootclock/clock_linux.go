package bootclock

import (
	"time"

	"golang.org/x/sys/unix"
)

const bootClock = unix.CLOCK_BOOTTIME

// Suspended returns how long the machine has been suspended since it booted. CLOCK_BOOTTIME
// includes that time and CLOCK_MONOTONIC does not. An interruption between the two readings makes
// the difference too small, so Suspended returns the largest of three.
func Suspended() (longest time.Duration) {
	for range 3 {
		boot, monotonic := Now(), read(unix.CLOCK_MONOTONIC)
		if boot == 0 || monotonic == 0 {
			return 0
		}
		longest = max(longest, boot-monotonic)
	}
	return longest
}
