package service

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// extend sends an extended renewal of "k", and leaves its entry in flight.
func (c *client) extend(token uint64, x wire.Fields) {
	c.w.s.RenewWith(c.session, 0, "k", token, &x)
	c.Flush()
	synctest.Wait()
}

// withReservation returns the client of a leader, which has reserved "k" for an hour with the token 1.
func withReservation(t *testing.T) *client {
	c := newLeader(t, DefaultLimits(), nil).open()
	c.send(1, "k", wire.Fields{Options: wire.Options{Note: "build 812"}})
	c.w.commitAll()
	c.extend(1, wire.Fields{Reserve: time.Hour})
	c.w.commitAll()
	c.wantBrief("A1 K0")
	return c
}

// crash starts a grace period as after a crash with outdated data.
func (w *world) crash(grace time.Duration) {
	w.changeState(false, func() { w.s.Follow("") })
	w.slow.Read(func(m *lock.Machine) {
		m.Apply(&lock.Entry{First: 1, Elapsed: w.s.clock.read()}, &lock.Outcome{})
		recovery := lock.Command{Kind: lock.KindRecover, Recovery: new(lock.CrashRecovery(grace))}
		m.Apply(&lock.Entry{Commands: []lock.Command{recovery}}, &lock.Outcome{})
	})
	w.s.Lead("self")
	w.commitAll()
}

func TestAnswersHaveTheNoteAndTheEndOfAReservation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := withReservation(t)
		c.w.sleep(time.Minute)
		c.w.commitAll()
		const left = 59 * time.Minute
		c.send(2, "k", tryOnce)
		c.wantBlocker(wire.Blocker{Name: holder.Name, HeldFor: time.Minute, Count: 1, Note: "build 812", Reserve: left})

		c.extend(1, wire.Fields{Lease: time.Second})
		c.w.s.Observe(c.session, 3, "k", &wire.Fields{}, false)
		c.w.s.WatchGrant(c.session, 4, "k", 1, &wire.Fields{})
		c.Flush()
		c.w.commitAll()
		answers := c.take()
		for _, a := range answers {
			if a.Ext.Reserve != left {
				t.Errorf("got %v with %v left", a, a.Ext.Reserve)
			}
		}
		if k := c.w.s.Key("k"); len(answers) != 3 || !k.Reserved || k.Left != left {
			t.Errorf("got %v and %+v", answers, k)
		}
		if noFields.Reserve != 0 {
			t.Error("the answers about other locks have the reservation's end too")
		}
	})
}

func TestAWaiterGetsAReservedKeyAtItsEndAndTheLeaderIdlesUntilThen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := withReservation(t)
		c.send(2, "k", wire.Fields{Wait: 2 * time.Hour})
		before := c.w.s.flight.number
		for range time.Hour / time.Second {
			c.wantBrief("")
			c.w.sleep(time.Second)
			c.w.commitAll()
		}
		c.wantBrief("A2")
		if entries := c.w.s.flight.number - before; entries < 250 || entries > 420 {
			t.Errorf("got %d entries, want one in 30 seconds, and one a second near the end", entries)
		}
	})
}

func TestAReservationNeedsItsLevelAndAPlainLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := withWaiters(t)
		c.extend(1, wire.Fields{Reserve: time.Hour})
		c.w.commitAll()
		c.wantBrief("F0:invalid")

		c.w.s.table.summary.Level = lock.BaseLevel
		c.extend(1, wire.Fields{Reserve: time.Hour})
		c.w.wantInFlight()
		c.wantBrief("F0:level")
	})
}

func TestAReservationIsNotEvicted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newLeader(t, DefaultLimits(), nil).open()
		c.send(1, "k", tryOnce)
		c.w.commitAll()
		c.extend(1, wire.Fields{Reserve: time.Hour})
		begun, err := c.w.s.Evict("k", 1)
		if err != nil {
			t.Fatal(err)
		}
		c.w.commitAll()
		<-begun.Over
		if _, err := c.w.s.Evict("k", 1); !errors.Is(err, ErrReserved) || c.w.s.Evicts("k", 1) {
			t.Fatalf("got %v", err)
		}

		c.extend(1, wire.Fields{Reserve: time.Hour})
		c.w.s.ForceRelease("k", 1, func(bool, error) {})
		c.extend(1, wire.Fields{Reserve: time.Hour})
		c.w.commitAll()
		c.wantBrief("A1 K0 K0 N0:forced")
	})
}

func TestAnEvictedLockCannotBeReserved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newLeader(t, DefaultLimits(), nil).open()
		c.send(1, "k", tryOnce)
		c.w.commitAll()
		if _, err := c.w.s.Evict("k", 1); err != nil {
			t.Fatal(err)
		}
		c.extend(1, wire.Fields{Reserve: time.Hour})
		c.w.commitAll()
		c.wantBrief("A1 N0:forced")
	})
}

func TestAGracePeriodTellsAReservationToTryAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := withReservation(t).w
		w.crash(time.Minute)
		c := w.open()
		c.extend(1, wire.Fields{Reserve: time.Hour})
		c.extend(1, wire.Fields{Lease: time.Second})
		c.extend(9, wire.Fields{Reserve: time.Hour})
		c.renew("k", 1, time.Second)
		w.commitAll()
		c.wantBrief("B0:grace_period B0:grace_period B0:grace_period N0")
	})
}

func TestAHolderLearnsThatAGracePeriodHasEndedItsLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeader(t, DefaultLimits(), nil)
		first := w.open()
		first.send(1, "k", tryOnce)
		w.commitAll()
		first.cool(1, 0)
		w.commitAll()
		first.send(2, "k", tryOnce)
		w.commitAll()
		w.crash(time.Minute)

		c := w.open()
		for _, token := range []uint64{2, 2, 1, 99} { // current, repeated, released and unknown
			c.extend(token, wire.Fields{Lease: time.Second})
		}
		w.commitAll()
		c.wantBrief("N0:grace_period N0:grace_period N0 N0:lost")
	})
}
