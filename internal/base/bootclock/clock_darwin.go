package bootclock

import (
	"time"

	"golang.org/x/sys/unix"
)

// bootClock counts while a Mac sleeps, unlike Go's monotonic clock.
const bootClock = unix.CLOCK_MONOTONIC

// Suspended returns 0, because it is only implemented on Linux.
func Suspended() time.Duration { return 0 }
