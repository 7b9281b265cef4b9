package lock

import (
	"time"

	"github.com/ticketing-io/ticketing/core/internal/due"
)

// cooldowns orders the cooling keys by their wall-clock ends. Their rows stay in the table and among
// the leases.
type cooldowns struct {
	byKey map[string]*cooldown
	ends  due.Queue[*cooldown]
}

type cooldown struct {
	due.Slot
	key string
}

func (cs *cooldowns) add(g *grant) {
	if cs.byKey == nil {
		cs.byKey = make(map[string]*cooldown)
	}
	c := &cooldown{key: g.key}
	cs.byKey[g.key] = c
	cs.ends.Add(c, g.terms.wallEnd, g.token())
}

func (cs *cooldowns) remove(g *grant) {
	cs.ends.Remove(cs.byKey[g.key])
	delete(cs.byKey, g.key)
}

func (g *grant) cooling() bool { return g.terms != nil && g.terms.phase != holding }

// end ends a grant. The key then cools down for the given time from wall, or for the rest of the
// grant's minimum if that is longer. end returns that time.
func (m *Machine) end(g *grant, how phase, cooldown, wall time.Duration) time.Duration {
	m.remove(g)
	t := g.allTerms()
	left := max(cooldown, t.minimum-m.clock.now)
	if left <= 0 {
		return 0
	}
	t.phase, t.minimum, t.stoppable, t.stop, t.reserved = how, 0, false, nil, false
	if cooldown > 0 {
		t.wallEnd = max(t.wallEnd, wall+cooldown)
	}
	if how == afterRelease { // so the grant has arrived, and a cancel can't void its minimum
		t.claim, t.attempt = Claim{}, 0
	}
	m.add(g.with(new(t)), m.clock.now+left, g.token())
	return left
}

// endOverdue ends the cooldowns and pauses whose wall-clock end is not after wall, but at most MaxEnded of each.
// The others count as ended for the rest of the entry.
func (m *Machine) endOverdue(wall time.Duration, out *Outcome) {
	m.overdue = wall
	m.endPauses(&m.jobs.pauses.wallEnds, wall, out)
	for range MaxEnded {
		c, ok := m.cooldowns.ends.First()
		if !ok || c.DueAt() > wall {
			return
		}
		m.expire(m.grants[c.key], out)
	}
}
