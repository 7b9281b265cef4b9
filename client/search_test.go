package client

import (
	"slices"
	"testing"
	"time"
)

func TestClusterBehindOneAddress(t *testing.T) {
	for name, test := range map[string]struct {
		fail   func(*member)
		within time.Duration // after the election
	}{
		"kill":      {(*member).kill, 300 * time.Millisecond},
		"step down": {func(m *member) { m.service.Follow("") }, 1500 * time.Millisecond},
		"freeze":    {func(m *member) { m.mute.Store(true) }, time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				c := l.realCluster()
				balancer := c.route(testAddr, c.members...)
				b := l.broker()
				holder := l.holdKeys(b, HoldOptions{}, "k")
				l.sleep(100 * time.Millisecond)
				holder.wantWorking(true)
				l.sleep(time.Minute)
				test.fail(c.leader)
				next := l.holdKeys(b, HoldOptions{}, "free")
				l.sleep(700 * time.Millisecond)
				c.elect(1)
				l.sleep(test.within)
				next.succeed()
				l.sleep(time.Minute)
				holder.succeed()
				if n := balancer.dialCount(); n > 15 {
					l.Errorf("%d dials", n)
				}
			})
		})
	}
}

func TestAFrozenLeaderBehindOneAddressFailsNoShortWait(t *testing.T) {
	for _, wasConnected := range []bool{true, false} {
		inLab(t, func(l *lab) {
			c := l.realCluster()
			frozen, follower, next := c.members[2], c.members[0], c.members[1]
			c.route(testAddr, frozen, frozen, follower, frozen, frozen, follower, next)
			var b *Broker
			if wasConnected {
				b = l.broker()
				l.holdKeys(b, HoldOptions{}, "k").succeed()
			}
			frozen.mute.Store(true)
			c.elect(1)
			if !wasConnected {
				b = l.broker()
			}
			h := l.holdKeys(b, HoldOptions{Wait: 3 * time.Second}, "k")
			l.sleep(3 * time.Second)
			h.succeed()
		})
	}
}

func TestALongWaitAtAHealthyLeaderStartsNoSearch(t *testing.T) {
	inLab(t, func(l *lab) {
		c := l.realCluster()
		balancer := c.route(testAddr, c.leader)
		holder := l.holdKeys(l.broker(), HoldOptions{}, "k")
		holder.wantWorking(true)
		b := l.broker()
		waiter := l.holdKeys(b, HoldOptions{}, "k")
		l.sleep(10 * time.Minute)
		plain := l.acquire(b, "k", time.Minute)
		l.sleep(30 * time.Second)
		holder.succeed()
		waiter.succeed()
		plain.wantTicket().Close()
		l.sleep(time.Minute)
		if n := balancer.dialCount(); n != 2 {
			l.Errorf("%d dials by two brokers", n)
		}
	})
}

func TestSearchCompletesSlowHandshakesBesideAFrozenNode(t *testing.T) {
	inLab(t, func(l *lab) {
		c := l.realCluster()
		frozen := c.members[0]
		frozen.mute.Store(true)
		balancer := c.route(testAddr, append([]*member{frozen}, slices.Repeat([]*member{c.leader}, 99)...)...)
		forward := balancer.auto
		balancer.auto = func(p *peer) {
			l.sleep(600 * time.Millisecond)
			forward(p)
		}
		l.acquire(l.broker(), "k", 6*time.Second).wantTicket().Close()
	})
}

func TestSearchPassesANodeWithoutALeader(t *testing.T) {
	inLab(t, func(l *lab) {
		c := l.realCluster()
		cutOff := c.members[0]
		cutOff.service.Follow("")
		c.route(testAddr, cutOff, cutOff, cutOff, c.leader)
		l.wantFree(l.broker(), "k", true)
	})
}

func TestSearchSlowsDownAndKeepsOneSession(t *testing.T) {
	inLab(t, func(l *lab) {
		c := l.realCluster()
		balancer := c.route(testAddr, c.members[:2]...)
		b := l.broker()
		l.sleep(5 * time.Minute)
		before := balancer.dialCount()
		l.sleep(time.Minute)
		if n := balancer.dialCount() - before; n < 14 || n > 26 || b.Stats().Sessions != 1 {
			l.Errorf("%d dials in a minute, %+v", n, b.Stats())
		}
	})
}

func TestTwoRoutesToTheLeaderDoNotReplaceEachOther(t *testing.T) {
	inLab(t, func(l *lab) {
		c := l.realCluster()
		c.expose("")
		b := l.broker(c.expose("forwarded-"))
		for _, leader := range []int{2, 0, 2} {
			c.elect(leader)
			l.acquireFor(b, "k", time.Second, time.Minute, 0).wantTicket()
			l.acquire(b, "k", 2*time.Minute).wantTicket().Close()
		}
	})
}
