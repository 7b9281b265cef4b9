package service

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// wantBlocker fails the test unless the session's last answer is a timeout that names this blocker.
func (c *client) wantBlocker(want wire.Blocker) {
	c.w.t.Helper()
	answers := c.take()
	if len(answers) == 0 {
		c.w.t.Fatalf("no answer, want a timeout that names %+v", want)
	}
	if last := answers[len(answers)-1]; last.Outcome != TimedOut || last.Blocker != want {
		c.w.t.Fatalf("got %v naming %#v, want a timeout that names %#v", last, last.Blocker, want)
	}
}

func TestATimeoutNamesTheHolderAndTheAgeOfItsGrant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		billing, web := w.openAs("billing"), w.openAs("web")
		billing.acquire(1, "k", 0, time.Minute)
		web.send(2, "k", tryOnce)
		web.wantBlocker(wire.Blocker{Name: "billing", HeldFor: time.Millisecond, Count: 1})

		w.sleep(40 * time.Second)
		billing.renew("k", 1, time.Minute)
		web.send(3, "k", wire.Fields{Wait: 30 * time.Second})
		w.sleep(30 * time.Second)
		web.wantBlocker(wire.Blocker{Name: "billing", HeldFor: 70 * time.Second, Count: 1})

		web.acquire(4, "k", 0, time.Minute) // a basic frame has no room for it
		web.wantBlocker(wire.Blocker{})
	})
}

func TestATimeoutNamesTheOldestHolderThatSetsTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		for i, slots := range []uint64{wire.Unlimited, 3, 3} {
			name := string(rune('a' + i))
			w.openAs(name).send(uint64(i+1), "k", wire.Fields{Options: wire.Options{Slots: slots}})
			w.sleep(time.Second)
		}
		c := w.open()
		c.send(4, "k", tryOnce)
		c.wantBlocker(wire.Blocker{Name: "b", HeldFor: 2 * time.Second, Count: 3})
	})
}

func TestATimeoutNamesNobodyWithoutAHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeader(t, DefaultLimits(), nil)
		first, c := w.open(), w.open()
		first.send(1, "k", tryOnce)
		c.send(2, "k", tryOnce) // the first grant isn't committed yet
		c.wantBlocker(wire.Blocker{})

		w.commitAll()
		first.cool(1, time.Hour)
		w.commitAll()
		c.send(3, "k", tryOnce)
		c.wantBlocker(wire.Blocker{})
	})
}

func TestAClientThatLosesItsAccessDuringATryLearnsNoHolder(t *testing.T) {
	for _, observers := range [][]string{nil, {"web"}} {
		synctest.Test(t, func(t *testing.T) {
			w := newSlowWorld(t, DefaultLimits(), nil)
			web := w.openAs("web")
			web.send(1, "k", tryOnce)
			w.slow.grantElsewhere("k", time.Minute)
			w.s.SetNamespaces([]Namespace{{Prefix: "k", Clients: []string{}, Observers: observers}})
			w.commitAll()
			web.wantBlocker(wire.Blocker{
				HeldFor: time.Duration(len(observers)) * time.Millisecond, Count: uint64(len(observers)),
			})
		})
	}
}
