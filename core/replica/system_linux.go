package replica

import (
	"time"

	"golang.org/x/sys/unix"
)

// leastSlack is the smallest timer slack of a thread, in nanoseconds.
const leastSlack = 1

// nap sleeps for d, with a precision of about ten microseconds. Go's timers can be a millisecond late.
//
// The kernel adds a thread's timer slack to each sleep, by default 50 µs. A goroutine changes its thread, so each nap
// lowers the slack. It stays low, and new threads inherit it. That only makes their other timers more punctual.
func nap(d time.Duration) {
	_ = unix.Prctl(unix.PR_SET_TIMERSLACK, leastSlack, 0, 0, 0) // after a failure, the nap is only longer
	ts := unix.NsecToTimespec(int64(d))
	unix.Nanosleep(&ts, nil) // a signal may shorten the sleep
}
