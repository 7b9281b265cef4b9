package client

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

func TestWaitersForOneKeyLeaveRoomForOtherKeys(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open(func(c *Config) { c.MaxPending = 2 })
		for _, key := range []string{"held", "held", "held", "a", "a"} {
			l.acquire(b, key, 9*time.Second)
		}
		l.acquire(b, "gives-up", time.Second)
		l.acquire(b, "b", 9*time.Second)
		first, second, other := p.acquire("held"), p.acquire("held"), p.acquire("a")
		l.sleep(1500 * time.Millisecond)

		// Two keys are pending at most, and the others take turns.
		for _, key := range []string{"b", "a"} {
			p.wantNoRequests()
			p.send(answer(wire.OpTimeout, other))
			other = p.acquire(key)
		}
		p.send(answer(wire.OpTimeout, other))
		p.wantNoRequests()
		p.send(answer(wire.OpTimeout, first))
		p.send(answer(wire.OpTimeout, p.acquire("held")))
		p.send(answer(wire.OpTimeout, second))
		p.wantNoRequests()

		b.mu.Lock()
		defer b.mu.Unlock()
		if k := b.acquires.shares; len(k.permits)+len(k.lines)+k.starved.Len() != 0 {
			l.Errorf("keys are left: %+v", k)
		}
	})
}
