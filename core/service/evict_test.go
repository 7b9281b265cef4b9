package service

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

func (w *world) evict(key string, token uint64) Eviction {
	w.t.Helper()
	e, err := w.s.Evict(key, token)
	if err != nil {
		w.t.Fatalf("evict %s %d: %v", key, token, err)
	}
	synctest.Wait()
	return e
}

func (w *world) wantEvicted(e Eviction, want error) {
	w.t.Helper()
	select {
	case <-e.Over:
	default:
		w.t.Fatalf("the eviction is not over")
	}
	if _, err := w.s.Evict("k", 1); !errors.Is(err, want) {
		w.t.Errorf("a further eviction: got %v, want %v", err, want)
	}
	w.check()
}

// startJob sends an attempt of the claim that becomes token 1 of the key k, with a minimum.
func (c *client) startJob(attempt uint64) {
	x := &wire.Fields{Claim: wire.Claim{1}, Attempt: attempt, Minimum: time.Hour}
	x.Job = true
	c.w.s.Acquire(c.session, Acquire{Key: "k", Owner: 1, Lease: 10 * time.Second, Ext: x})
	c.Flush()
}

func TestAnEvictedGrantLastsUntilItsLeaseEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ended := &endRecorder{}
		w := newWorld(t, DefaultLimits(), ended)
		a, b := w.open(), w.open()
		a.startJob(1)
		b.acquire(2, "k", time.Minute, time.Minute)
		a.take()
		w.sleep(3 * time.Second)
		e := w.evict("k", 1)
		if e.Left != 7*time.Second {
			t.Errorf("got %v left", e.Left)
		}

		a.renew("k", 1, time.Minute)
		a.startJob(2)
		w.s.ReleaseWith(a.session, 7, "k", 1, &wire.Fields{GaveUp: true}) // the work may go on
		a.Flush()
		a.want("3s N k token=1", "3s F k owner=1", "3s N k token=1")
		w.sleep(8 * time.Second)
		b.want("10s A k owner=2 token=2")
		w.wantEvicted(e, ErrNotCurrent)
		if got := w.s.Job("k").LastFailure.Ending; got != lock.Revoked || !ended.list[1].Forced {
			t.Errorf("got the ending %v and the events %+v", got, ended.list)
		}
		b.renew("k", 2, time.Minute)
		b.want("11s K k token=2")
	})
}

func TestTheReleaseOfAnEvictedGrant(t *testing.T) {
	for name, test := range map[string]struct {
		refused bool
		release wire.Fields
		want    lock.Ending
	}{
		"after a refusal":  {true, wire.Fields{GaveUp: true, Idle: time.Millisecond}, lock.Revoked},
		"before a refusal": {false, wire.Fields{}, lock.Finished},
		"with a cooldown":  {true, wire.Fields{Cooldown: time.Minute}, lock.Finished},
		"with a success":   {true, wire.Fields{Options: wire.Options{Outcome: uint64(lock.Succeeded)}}, lock.Succeeded},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, DefaultLimits(), nil)
				a := w.open()
				a.startJob(1)
				e := w.evict("k", 1)
				if test.refused {
					a.renew("k", 1, time.Minute)
				}
				a.take()
				w.s.ReleaseWith(a.session, 7, "k", 1, &test.release)
				a.Flush()
				a.want("0s R k token=1")
				w.wantEvicted(e, ErrNotCurrent)
				got, keepsMinimum := w.s.Job("k").Runs[0].Ending, w.s.Key("k").Cooldown > 0
				if got != test.want || keepsMinimum == (got == lock.Revoked) {
					t.Errorf("got %v, and the minimum stays: %v", got, keepsMinimum)
				}
			})
		})
	}
}

func TestAnEvictionHonorsTheRenewalInFlight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		a, b := w.open(), w.open()
		a.acquire(1, "k", 0, 5*time.Second)
		w.commitAll()
		b.acquire(2, "k", time.Minute, time.Minute)
		a.renew("k", 1, 20*time.Second) // in flight
		a.renew("k", 1, 50*time.Second) // queued
		e := w.evict("k", 1)
		w.commitAll()
		a.want("0s A k owner=1 token=1", "0s K k token=1", "0s N k token=1")
		for range 20 {
			b.want()
			w.sleep(time.Second)
			w.commitAll()
		}
		b.want("20s A k owner=2 token=2")
		w.wantEvicted(e, ErrNotCurrent)
	})
}

func TestAnEvictionTellsTheWatchOfOneSharedHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		a := w.open()
		for token := uint64(1); token <= 2; token++ {
			x := &wire.Fields{Claim: wire.Claim{byte(token)}, Attempt: 1}
			x.Slots = 2
			w.s.Acquire(a.session, Acquire{Key: "k", Lease: time.Minute, Ext: x})
			w.s.WatchGrant(a.session, token, "k", token, &wire.Fields{Wait: time.Minute})
		}
		a.Flush()
		a.take()
		w.evict("k", 1)
		if got := a.take(); len(got) != 1 || got[0].Token != 1 || got[0].Ext.Count != 0 {
			t.Fatalf("got %v, want the end of token 1", got)
		}
		a.renew("k", 1, time.Minute)
		a.renew("k", 2, time.Minute)
		a.want("0s N k token=1", "0s K k token=2")
		if got := w.s.Key("k").Holders; got != 2 {
			t.Errorf("got %d holders, want 2", got)
		}
	})
}

func TestAnEvictionEndsWithTheLeadership(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeader(t, DefaultLimits(), nil)
		w.open().acquire(1, "k", 0, time.Minute)
		w.commitAll()
		e := w.evict("k", 1)
		w.changeState(false, func() { w.s.Follow("other") })
		w.wantEvicted(e, ErrNotServing)
	})
}

func TestManyEvictionsLeaveEntriesToClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		a := w.open()
		for i := range 5 {
			a.acquire(1, fmt.Sprint("k", i), 0, time.Duration(i+1)*time.Second)
			w.commitAll()
			w.evict(fmt.Sprint("k", i), uint64(i+1))
		}
		w.sleep(time.Second)
		a.acquire(2, "other", time.Minute, time.Minute)
		w.wantInFlight("release k0 1")
		w.sleep(time.Second)
		w.commit()
		w.wantInFlight("release k1 2")
		w.sleep(time.Second)
		w.commit()
		w.wantInFlight("grant other to 2")
		w.commit()
		if w.s.Evicts("k2", 3) {
			t.Error("the expiry has not ended the eviction")
		}
		w.check()
	})
}

func TestEvictionsInARowAreAllRecordedAsSuch(t *testing.T) {
	for name, gap := range map[string]time.Duration{"within a commit": time.Millisecond, "far apart": time.Minute} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newSlowWorld(t, DefaultLimits(), nil)
				a := w.open()
				for i := range 3 {
					a.acquire(1, fmt.Sprint("k", i), 0, time.Duration(i+1)*gap)
					w.commitAll()
					w.evict(fmt.Sprint("k", i), uint64(i+1))
				}
				w.sleep(gap)
				for i := range 3 {
					w.wantInFlight(fmt.Sprintf("release k%d %d", i, i+1))
					if gap < maxEvictionDelay { // clients can wait that long
						a.acquire(2, fmt.Sprint("other", i), time.Minute, time.Hour)
						w.sleep(gap)
						w.commit()
					} else {
						w.commit()
						w.sleep(gap)
					}
				}
			})
		})
	}
}

func TestALeftoverOfAnEvictedRunBarsTheTakeover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := withWaiters(t)
		e := c.w.evict("k", 1)
		c.renew("k", 1, time.Minute) // the refusal tells the holder
		c.w.commitAll()
		c.take()
		c.stop(wire.OutcomeInterrupted, wire.ExitRemoteWork+15)
		c.w.commitAll()
		c.wantBrief("F2:no_takeover F3:no_takeover R0")
		c.w.wantEvicted(e, ErrNotCurrent)
	})
}

func TestALostEntryEndsOnlyTheEvictionOfTheGrantThatItReleased(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		a, b := w.open(), w.open()
		a.acquire(1, "k", 0, time.Minute)
		w.commitAll()
		b.acquire(2, "other", 0, time.Minute)
		w.commitAll()
		e := w.evict("k", 1)
		w.evict("other", 2)
		a.release("k", 1)
		w.lose(true)
		b.acquire(3, "next", 0, time.Minute)
		w.commitAll()
		w.wantEvicted(e, ErrNotCurrent)
		if !w.s.Evicts("other", 2) {
			t.Error("the other grant can be renewed again")
		}
	})
}
