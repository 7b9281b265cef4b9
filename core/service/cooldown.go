package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// wallSlack is how far the steady clock must be past the end of a cooldown to end it. So small
// differences between the clocks of two leaders don't shorten one.
const wallSlack = 100 * time.Millisecond

// setSteadyClock sets the clock by which cooldowns become overdue. The node does that when it starts to serve.
func (t *table) setSteadyClock() { t.steady.set(t.clock.unixOffset(), t.clock.now) }

// setCooldown gives a command its cooldown, minimum or pause, which may be 0, and the Unix time from which that counts.
func (t *table) setCooldown(c *lock.Command, d time.Duration) {
	c.Cooldown, c.Wall = d, t.clock.wall()
	if d > 0 {
		t.steady.stamp(t.clock.unixOffset(), t.clock.now+d)
	}
}

// overdueAt returns the service time at which a cooldown with this wall-clock end is overdue.
func (t *table) overdueAt(wallEnd time.Duration) time.Duration {
	return wallEnd + wallSlack - t.steady.offset
}

func (t *table) overdue(g *lock.Grant) bool {
	return g.Cooling && t.overdueAt(g.WallEnd) <= t.clock.now
}

func (t *table) cooldownLeft(g *lock.Grant) time.Duration {
	return min(g.Deadline, t.overdueAt(g.WallEnd)) - t.clock.now
}

// nextOverdue returns when the first cooldown or pause is overdue, or never.
func (t *table) nextOverdue() time.Duration {
	if t.summary.Cooling+t.summary.Paused == 0 {
		return never
	}
	return t.overdueAt(t.summary.WallEnd)
}

// overdueCommand ends the cooldowns and pauses that the replicated time has missed, for example in an outage.
func (t *table) overdueCommand() lock.Command {
	return lock.Command{Kind: lock.KindOverdue, Wall: t.clock.now + t.steady.offset - wallSlack}
}
