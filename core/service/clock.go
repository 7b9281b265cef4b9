package service

import "time"

// wallJump is the smallest difference between wall clock and monotonic clock that can mean a
// suspension. Suspensions are longer. Without one, the difference is smaller, unless the process
// was interrupted between two readings.
const wallJump = time.Millisecond

// wallClock is the type of Config.WallClock.
type wallClock interface{ Now() time.Time }

// clock measures the time since its start, including the time that the machine is suspended. Go's
// monotonic clock stops then, but leases must not, because holders on other machines keep counting.
type clock struct {
	now time.Duration // of the current call, so that all its parts agree about what has expired

	start      time.Time
	startUnix  time.Duration
	wallClock  wallClock            // nil for time.Now
	suspended  func() time.Duration // returns the time suspended since boot
	before     time.Duration        // suspended before the start
	slept      time.Duration        // suspended since the start
	wallOffset time.Duration        // how far the wall clock was ahead when slept was updated
}

func newClock(suspended func() time.Duration, wall wallClock) clock {
	start := time.Now()
	return clock{start: start, startUnix: unixOf(start), wallClock: wall, suspended: suspended, before: suspended()}
}

// update sets the time of the current call.
func (c *clock) update() { c.now = c.read() }

// read is called with the service's lock held. Calling suspended is slow, because it makes system
// calls. So read does that only if the wall clock has moved against the monotonic clock, as it does
// in each suspension. The check must happen on every call: a lease that starts before the
// suspension is counted would end early.
func (c *clock) read() time.Duration {
	t := time.Now()
	awake := t.Sub(c.start)
	if c.wallClock != nil {
		t = c.wallClock.Now()
	}
	wall := unixOf(t) - c.startUnix - awake
	if (wall - c.wallOffset).Abs() >= wallJump {
		c.wallOffset = wall
		c.slept = max(c.slept, c.suspended()-c.before)
	}
	return awake + c.slept
}

// wall returns the Unix time of the current call, to within wallJump.
func (c *clock) wall() time.Duration { return c.now + c.unixOffset() }

// unixOffset returns what turns a service time into a Unix time, by the wall clock of the current call.
func (c *clock) unixOffset() time.Duration {
	return c.startUnix - c.slept + c.wallOffset
}

// timeOf converts a service time for an event.
func (c *clock) timeOf(t time.Duration) time.Time { return c.start.Add(t) }
