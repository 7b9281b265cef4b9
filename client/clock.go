package client

import (
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/bootclock"
)

// clock combines two clocks that never go backwards. Deadlines and timers use Go's monotonic
// clock, which stops on some systems while the machine sleeps. The boot clock continues to
// count. A lease has expired as soon as it has on one of them.
type clock struct {
	start    time.Time
	readMono func() time.Duration // monotonic time since start
	readBoot func() time.Duration // time including sleep, since an arbitrary moment

	bootReadAt atomic.Int64 // monotonic time of the last reading of the boot clock
	bootAhead  atomic.Int64 // how far it was ahead of the monotonic clock then
}

// newClock returns a clock that starts at one second, so that 0 can mean "not set".
func newClock() *clock {
	start := time.Now().Add(-time.Second)
	return &clock{start: start, readMono: func() time.Duration { return time.Since(start) }, readBoot: bootclock.Now}
}

// instant is one moment on both clocks.
type instant struct {
	mono time.Duration // since one second before the broker was created
	boot time.Duration
}

// mono returns the monotonic time, for deadlines and timers.
func (c *clock) mono() time.Duration { return c.readMono() }

// time converts m to a time.Time with a monotonic reading, for timers.
func (c *clock) time(m time.Duration) time.Time { return c.start.Add(m) }

// now reads both clocks. This takes a system call, so don't call it while mu is held.
func (c *clock) now() instant {
	boot := c.readBoot() // first, so that time between the readings doesn't look like sleep
	now := instant{mono: c.mono(), boot: boot}
	c.bootReadAt.Store(int64(now.mono))
	c.bootAhead.Store(int64(now.boot - now.mono))
	return now
}

// recent is like now, but avoids the system call if the boot clock was read within the last
// millisecond. It can miss a sleep since then. The result is then too early, never too late.
func (c *clock) recent() instant {
	mono := c.mono()
	if mono-time.Duration(c.bootReadAt.Load()) >= time.Millisecond {
		return c.now()
	}
	return instant{mono: mono, boot: mono + time.Duration(c.bootAhead.Load())}
}
