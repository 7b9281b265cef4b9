package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// wallSlack is how far the steady clock must be past the end of a cooldown to end it. So small
// differences between the clocks of two leaders don't shorten one.
const wallSlack = 100 * time.Millisecond

// wall returns the Unix time of the current call.
func (s *Service) wall() time.Duration { return s.clock.wall(s.now) }

// wallOffset returns what turns a service time into a Unix time, by the wall clock of the current call.
func (s *Service) wallOffset() time.Duration { return s.wall() - s.now }

// setCooldown gives a command its cooldown or minimum, which may be 0, and the Unix time from which that counts.
func (s *Service) setCooldown(c *lock.Command, d time.Duration) {
	c.Cooldown, c.Wall = d, s.wall()
	if d > 0 {
		s.steady.stamp(s.wallOffset(), s.now+d)
	}
}

// overdueAt returns the service time at which a cooldown with this wall-clock end is overdue.
func (s *Service) overdueAt(wallEnd time.Duration) time.Duration {
	return wallEnd + wallSlack - s.steady.offset
}

func (s *Service) overdue(g *lock.Grant) bool { return g.Cooling && s.overdueAt(g.WallEnd) <= s.now }

// current returns the grant or the cooldown that makes a key unavailable. It ignores an overdue
// cooldown, which the next entry ends first.
func (s *Service) current(key string, at time.Duration) (g lock.Grant, taken bool) {
	if g, taken = s.proposer.Current(key, at); s.overdue(&g) {
		return lock.Grant{}, false
	}
	return g, taken
}

func (s *Service) cooldownLeft(g *lock.Grant) time.Duration {
	return min(g.Deadline, s.overdueAt(g.WallEnd)) - s.now
}

// sealOverdue ends the cooldowns that the replicated time has missed, for example in an outage.
func (s *Service) sealOverdue() {
	if s.summary.Cooling > 0 && s.overdueAt(s.summary.WallEnd) <= s.now {
		s.sealUnanswered(&lock.Command{Kind: lock.KindOverdue, Wall: s.now + s.steady.offset - wallSlack})
	}
}
