package service

import (
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

func TestWaitersWaitForRenewedLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		a, b := w.open(), w.open()
		a.acquire(1, "k", 0, 10*time.Second)
		b.acquire(2, "k", 60*time.Second, 10*time.Second)
		w.sleepUntil(9 * time.Second)
		a.renew("k", 1, 10*time.Second)
		a.renew("k", 1, 2*time.Second) // does not shorten the lease
		b.acquire(3, "k", 60*time.Second, 10*time.Second)
		a.want("0s A k owner=1 token=1", "9s K k token=1", "9s K k token=1")
		w.sleepUntil(30 * time.Second)
		b.want("19s A k owner=2 token=2", "29s A k owner=3 token=3")
		w.check()
	})
}

// A renewal that arrives in time succeeds, however long its commit takes. Acquires that arrive
// after the old lease has ended wait for the new end, or time out.
func TestRenewalInFlightWhenLeaseEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		a, b := w.open(), w.open()
		a.acquire(1, "k", 0, 10*time.Second)
		w.commit()
		b.acquire(2, "k", 60*time.Second, 10*time.Second)
		w.sleepUntil(9 * time.Second)
		a.renew("k", 1, 10*time.Second)
		a.want("0s A k owner=1 token=1")
		w.wantInFlight("renew k 1")

		w.sleepUntil(11 * time.Second)
		w.commit()
		a.want("11s K k token=1")
		w.wantInFlight()
		w.sleepUntil(19 * time.Second) // the lease counts from the time of the entry
		w.wantInFlight("grant k to 2")
		w.commit()
		b.want("19s A k owner=2 token=2")

		b.renew("k", 2, 20*time.Second)
		w.sleepUntil(30 * time.Second)
		a.acquire(3, "k", 0, 10*time.Second)
		a.acquire(4, "k", 60*time.Second, 10*time.Second)
		w.commitAll()
		b.want("30s K k token=2")
		a.want("30s T k owner=3")
		w.sleepUntil(39 * time.Second)
		w.commit()
		a.want("39s A k owner=4 token=3")
		w.check()
	})
}

func TestRenewalsAndReleasesAreAnsweredInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		a := w.open()
		a.acquire(1, "k", 0, 10*time.Second)
		w.commit()
		a.acquire(2, "other", 0, 10*time.Second) // in flight while the others arrive
		a.renew("k", 1, 10*time.Second)
		a.renew("k", 9, 10*time.Second)
		a.release("k", 1)
		a.renew("k", 1, 10*time.Second)
		a.take()
		w.commit()
		w.wantInFlight("renew k 1", "renew k 9", "release k 1", "renew k 1")
		w.commit()
		a.want("0s A other owner=2 token=2", "0s K k token=1", "0s N k token=9", "0s R k token=1", "0s N k token=1")
	})
}

func TestRenewalOfTokenZero(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		a := w.open()
		a.renew("k", 0, 10*time.Second)
		a.want("0s N k token=0")
		w.wantInFlight()
	})
}

// After a lost renewal, waiters wait for the old or new end of the lease, depending on whether the
// renewal was applied.
func TestLostRenewal(t *testing.T) {
	for applied, granted := range map[bool]string{true: "18s A k owner=2 token=2", false: "10s A k owner=2 token=2"} {
		synctest.Test(t, func(t *testing.T) {
			w := newLeader(t, DefaultLimits(), nil)
			a, b := w.open(), w.open()
			a.acquire(1, "k", 0, 10*time.Second)
			w.commit()
			b.acquire(2, "k", 60*time.Second, 10*time.Second)
			w.sleepUntil(500 * time.Millisecond)
			a.renew("k", 1, 17500*time.Millisecond)
			w.lose(applied)
			a.want("0s L self", "0s A k owner=1 token=1", "500ms E no_leader") // the result is unknown
			for w.s.clock.read() < 20*time.Second {
				w.commitAll()
				w.sleep(100 * time.Millisecond)
			}
			b.want("0s L self", granted)
			w.check()
		})
	}
}

// A renewal beyond the limit of renewals blocks, but a release still works.
func TestRenewalsLeaveCapacityForReleases(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := DefaultLimits()
		l.Renewals, l.Releases = 3, 1
		w := newSlowWorld(t, l, nil)
		a, b := w.open(), w.open()
		a.acquire(1, "k", 0, 30*time.Second)
		for range 3 {
			a.renew("k", 9, time.Second)
		}
		var waits atomic.Bool
		waits.Store(true)
		go func() {
			w.s.Renew(a.session, "k", 8, time.Second)
			a.Flush()
			waits.Store(false)
		}()
		synctest.Wait()
		if st := w.s.Stats(); !waits.Load() || st.Renewals != 3 || st.Releases != 0 {
			t.Fatalf("fourth renewal blocked: got %v, want true; stats: %+v", waits.Load(), st)
		}
		b.release("k", 7)
		w.check()
		w.commit() // now the renewals are in flight
		w.commit()
		if waits.Load() {
			t.Fatal("the fourth renewal is still blocked after the others were answered")
		}
		w.commitAll()
		b.want("0s N k token=7")
		a.want("0s A k owner=1 token=1", "0s N k token=9", "0s N k token=9", "0s N k token=9", "0s N k token=8")
	})
}

func TestLimitsAndDrainDoNotRejectRenewals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeader(t, fill(Limits{Keys: 1, Acquires: 1, Waiters: 1}), nil)
		a := w.open()
		a.acquire(1, "k", 0, 10*time.Second)
		w.commit()
		a.acquire(2, "other", 0, 10*time.Second)
		a.want("0s L self", "0s A k owner=1 token=1", "0s B other owner=2")
		w.s.Drain()
		a.renew("k", 1, 10*time.Second)
		w.commit()
		a.want("0s K k token=1")
		w.s.Follow("n2")
		a.renew("k", 1, 10*time.Second)
		a.want("0s L n2", "0s M n2")
	})
}

func TestRenewalEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rec recorder
		w := newWorld(t, DefaultLimits(), &rec)
		a, b := w.open(), w.open()
		a.acquire(1, "k", 0, 10*time.Second)
		w.sleepUntil(5 * time.Second)
		a.renew("k", 1, 7*time.Second)
		b.renew("k", 9, 7*time.Second)
		b.renew("k", 0, 7*time.Second)
		w.sleepUntil(time.Minute)
		at := w.s.clock.start.Add(5 * time.Second)
		if want := []RenewEvent{
			{Key: "k", Token: 1, Holder: holder, Lease: 7 * time.Second, Current: true, At: at, Owner: 1, Held: 5 * time.Second, Left: 7 * time.Second, Renewals: 1},
			{Key: "k", Token: 9, Holder: holder, Lease: 7 * time.Second, At: at},
		}; !slices.Equal(rec.renewals, want) {
			t.Errorf("renewals: got\n%+v, want\n%+v", rec.renewals, want)
		}
		if e := rec.ended[0]; len(rec.ended) != 1 || e.Held != 12*time.Second || e.Renewals != 1 {
			t.Errorf("expired leases: got %+v, want one that was held for 12s", rec.ended)
		}
	})
}

// A new name applies to later grants and to all waiters of the session.
func TestIdentify(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		a := w.open()
		a.acquire(1, "before", 0, 10*time.Second)
		w.s.Identify(a.session, "web-3 report.sh[4121]")
		a.acquire(2, "after", 0, 10*time.Second)
		a.acquire(3, "before", time.Second, 10*time.Second)
		named := lock.Holder{Name: "web-3 report.sh[4121]", Addr: holder.Addr}
		if before, after := w.s.Key("before").Holder, w.s.Key("after").Holder; before != holder || after != named {
			t.Errorf("holders: got %+v and %+v, want %+v and %+v", before, after, holder, named)
		}
		if queue, _ := w.s.Queue("before", 0, 1); queue[0].Holder != named {
			t.Errorf("waiter: got %+v, want %+v", queue[0].Holder, named)
		}
	})
}

func TestLongestHeld(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeader(t, DefaultLimits(), nil)
		a := w.open()
		for i, key := range []string{"c", "a", "b"} {
			a.acquire(uint64(i+1), key, 0, 10*time.Second)
			w.commitAll()
			w.sleep(100 * time.Millisecond)
		}
		a.renew("c", 1, 20*time.Second)
		w.commitAll()
		got := w.s.LongestHeld(2)
		if len(got) != 2 || got[0].Key != "c" || got[1].Key != "a" ||
			got[0].HeldFor != 300*time.Millisecond || got[0].Renewals != 1 || got[0].Left != 20*time.Second {
			t.Errorf("longest held: got %+v, want c and a", got)
		}
		w.s.Follow("n2")
		if got := w.s.LongestHeld(2); len(got) > 0 {
			t.Errorf("longest held on a follower: got %+v, want none", got)
		}
	})
}
