package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// blocker returns what an acquire that wasn't granted may learn about g, the current grant or cooldown of its key.
// That is nothing if Observe would refuse the same client.
func (s *Service) blocker(w *waiter, g *lock.Grant) wire.Blocker {
	isHeld := g.Token != 0 && !g.Cooling
	if !isHeld || s.table.summary.Grace || !s.usage.spaces.of(w.key).mayObserve(w.session) {
		return wire.Blocker{}
	}
	age := (s.clock.now - g.Since).Truncate(time.Millisecond)
	return wire.Blocker{
		Name: g.Holder.Name, HeldFor: max(age, time.Millisecond), Count: uint64(max(g.Holders, 1)),
		Note: g.Note, Reserve: reservedFor(g, s.clock.now),
	}
}
