package replica

import (
	"time"

	"golang.org/x/sys/unix"
)

// nap sleeps for d, with a precision of some ten microseconds. Go's timers can be a
// millisecond late.
func nap(d time.Duration) {
	ts := unix.NsecToTimespec(int64(d))
	unix.Nanosleep(&ts, nil) // a signal may shorten the sleep
}
