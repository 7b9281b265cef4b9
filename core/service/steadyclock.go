package service

import "time"

// steadyClock is the wall clock by which cooldowns become overdue. It doesn't follow forward steps.
// It works with offsets, which turn a service time into a Unix time. A step changes the offset.
//
// A cooldown or minimum is stamped with the real wall clock, because the next leader compares its
// end with that. While it runs, the steady offset is never above the one of its stamp. So it is not
// overdue before its full duration has passed, however the wall clock steps.
type steadyClock struct {
	offset time.Duration

	wallOffset time.Duration // the lowest one since the last forward step
	lastEnd    time.Duration // service time at which all that was stamped has ended
	staleEnd   time.Duration // the same for all that was stamped before the last forward step
}

// stamp records a cooldown or minimum that lasts until the service time end.
func (c *steadyClock) stamp(wallOffset, end time.Duration) {
	c.noteStep(wallOffset)
	c.offset = min(c.offset, wallOffset)
	c.lastEnd = max(c.lastEnd, end)
}

// set sets the clock by the wall clock. Nothing else tells a node how much time has passed while it
// didn't serve. The clock stays behind if a stamp from before a forward step still runs.
func (c *steadyClock) set(wallOffset, now time.Duration) {
	c.noteStep(wallOffset)
	if now < c.staleEnd {
		c.offset = min(c.offset, wallOffset)
		return
	}
	c.offset = wallOffset
}

// noteStep notices a forward step. Steps that add up to wallSlack at most can't end a cooldown.
func (c *steadyClock) noteStep(wallOffset time.Duration) {
	if wallOffset > c.wallOffset+wallSlack {
		c.wallOffset, c.staleEnd = wallOffset, c.lastEnd
		return
	}
	c.wallOffset = min(c.wallOffset, wallOffset)
}
