package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// wallSlack is how far the wall clock must be past the end of a cooldown to end it. So small
// corrections of the clock don't shorten one.
const wallSlack = 100 * time.Millisecond

// wall returns the Unix time of the current call.
func (s *Service) wall() time.Duration { return s.clock.wall(s.now) }

// overdueAt returns the service time at which a cooldown with this wall-clock end is overdue.
func (s *Service) overdueAt(wallEnd time.Duration) time.Duration {
	return s.now + wallEnd + wallSlack - s.wall()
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
		s.sealUnanswered(&lock.Command{Kind: lock.KindOverdue, Wall: s.wall() - wallSlack})
	}
}
