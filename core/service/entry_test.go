package service

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

// These tests use a slowProposer, as in a cluster. They check the commands of the entry in flight,
// and the answers after its commit.

func TestExpiredLeaseGrantsNextWaiter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		a, b := w.open(), w.open()
		a.acquire(1, "a", 0, 10*time.Second)
		w.commitAll()
		b.acquire(2, "a", 60*time.Second, 10*time.Second)
		a.want("0s A a owner=1 token=1")

		w.sleepUntil(10 * time.Second)
		w.wantInFlight("grant a to 2")
		w.commit()
		b.want("10s A a owner=2 token=2")
	})
}

func TestWaiterIsGrantedWhenLeaseAndWaitEndTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		a, b := w.open(), w.open()
		a.acquire(1, "a", 0, 10*time.Second)
		w.commitAll()
		b.acquire(2, "a", 10*time.Second, 10*time.Second)

		w.sleepUntil(10 * time.Second)
		w.commit()
		b.want("10s A a owner=2 token=2")
	})
}

// Grants that don't fit into an entry go into the next ones, earliest deadline first.
func TestManyLeasesExpiringTogetherGrantAllWaiters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const keys = 2*maxRound + 10
		w := newSlowWorld(t, DefaultLimits(), nil)
		a, b := w.open(), w.open()
		for i := range keys {
			a.acquire(uint64(i), fmt.Sprint(i), 10*time.Second, 10*time.Second)
		}
		w.commitAll()
		for i := range keys {
			b.acquire(uint64(i), fmt.Sprint(i), 60*time.Second, 10*time.Second)
		}

		w.sleepUntil(10 * time.Second)
		for _, want := range []int{maxRound, maxRound, keys - 2*maxRound} {
			if got := len(w.inFlight()); got != want {
				t.Fatalf("grants in the entry: got %d, want %d", got, want)
			}
			w.commit()
		}
		for i, got := range b.take() {
			if got.Outcome != Granted || got.Owner != uint64(i) {
				t.Fatalf("answer %d: got %v, want a grant for owner %d", i, got, i)
			}
		}
	})
}

// While an entry is in flight, the ready list doesn't grow with acquires whose sessions have left.
func TestLeavingSessionsAreRemovedFromReadyList(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		w.open().acquire(1, "first", 0, 10*time.Second)
		for i := range 100 {
			c := w.open()
			c.acquire(2, fmt.Sprint(i), 60*time.Second, 10*time.Second)
			c.leave()
		}
		w.s.mu.Lock()
		defer w.s.mu.Unlock()
		if n := w.s.queues.ready.len; n > 0 {
			t.Errorf("ready keys without waiters: got %d, want none", n)
		}
	})
}

func TestPositionCountsAcquiresAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rec recorder
		w := newSlowWorld(t, DefaultLimits(), &rec)
		c := w.open()
		c.acquire(1, "first", 0, 10*time.Second)
		for owner := range uint64(3) { // the first one is ready for the next entry
			c.acquire(10+owner, "a", time.Second, 10*time.Second)
		}
		c.leave()

		d := w.open()
		d.acquire(20, "first", time.Second, 10*time.Second) // behind a proposed acquire
		d.acquire(21, "first", time.Second, 10*time.Second)
		d.leave()
		for owner, want := range map[uint64]int{10: 0, 11: 1, 12: 2, 20: 1, 21: 2} {
			if got := rec.acquires[owner].Position; got != want {
				t.Errorf("position of owner %d: got %d, want %d", owner, got, want)
			}
		}
	})
}

func TestHandOverTakesOneEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		a, b := w.open(), w.open()
		a.acquire(1, "a", 0, 30*time.Second)
		w.commit()
		b.acquire(2, "a", 60*time.Second, 30*time.Second)
		b.acquire(3, "a", 60*time.Second, 30*time.Second)
		a.take()

		a.release("a", 1)
		w.wantInFlight("release a 1", "grant a to 2")
		a.want()
		w.commit()
		a.want("0s R a token=1")
		b.want("0s A a owner=2 token=2")
		w.wantInFlight()
	})
}

// Only the release of the current token makes a waiter ready. Otherwise, two grants of the key
// could be proposed at once.
func TestStaleReleasesGrantNoExtraWaiter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		a, b := w.open(), w.open()
		a.acquire(1, "a", 0, 30*time.Second)
		w.commit()
		for owner := range uint64(3) {
			b.acquire(10+owner, "a", 60*time.Second, 30*time.Second)
		}
		a.acquire(2, "other", 0, 30*time.Second) // its entry is in flight while the releases arrive
		a.release("a", 99)
		a.release("a", 1)
		a.release("a", 1)
		a.release("a", 98)
		a.take()

		w.commit()
		w.wantInFlight("release a 99", "release a 1", "release a 1", "release a 98", "grant a to 10")
		w.commit()
		a.want("0s A other owner=2 token=2",
			"0s N a token=99", "0s R a token=1", "0s N a token=1", "0s N a token=98")
		b.want("0s A a owner=10 token=3")
		w.wantInFlight()

		a.release("a", 1) // stale by now, so it grants nothing
		w.wantInFlight("release a 1")
		w.commit()
		b.want()
	})
}

func TestWaiterReturnsToHeadIfKeyIsHeld(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		c := w.open()
		c.acquire(1, "a", 60*time.Second, 30*time.Second)
		c.acquire(2, "a", 60*time.Second, 30*time.Second)
		w.wantInFlight("grant a to 1")
		token := w.slow.grantElsewhere("a", 10*time.Second)
		w.commit()
		c.want()
		w.check()

		w.sleepUntil(4 * time.Second)
		c.release("a", token)
		w.wantInFlight("release a 1", "grant a to 1")
		w.commit()
		c.want("4s R a token=1", "4s A a owner=1 token=2")
	})
}

func TestReturnedWaiterIsGrantedWhenOtherGrantExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		c := w.open()
		c.acquire(1, "a", 60*time.Second, 30*time.Second)
		w.slow.grantElsewhere("a", 10*time.Second)
		w.commit()

		w.sleepUntil(10 * time.Second)
		w.wantInFlight("grant a to 1")
		w.commit()
		c.want("10s A a owner=1 token=2")
	})
}

func TestAcquireTimesOutIfKeyIsHeldAndWaitIsOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		c := w.open()
		c.acquire(1, "immediate", 0, 30*time.Second)
		w.commit()
		c.take()
		c.release("immediate", 1)
		w.commit()
		c.take()

		c.acquire(2, "immediate", 0, 30*time.Second)
		w.slow.grantElsewhere("immediate", 10*time.Second)
		w.commit()
		c.want("0s T immediate owner=2")

		c.acquire(3, "over", 5*time.Second, 30*time.Second)
		w.slow.grantElsewhere("over", 10*time.Second)
		w.sleepUntil(6 * time.Second)
		c.want()
		w.commit()
		c.want("6s T over owner=3")
		w.check()
	})
}

func TestProposedAcquireDoesNotTimeOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		c := w.open()
		c.acquire(1, "a", 5*time.Second, 30*time.Second)
		c.acquire(2, "a", 5*time.Second, 30*time.Second)
		w.sleepUntil(8 * time.Second)
		c.want("5s T a owner=2") // this one was not proposed
		w.commit()
		c.want("8s A a owner=1 token=1")
	})
}

// An acquire that is ready for the next entry can still time out.
func TestWaiterTimesOutBeforeItsGrantIsProposed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		c := w.open()
		c.acquire(1, "other", 0, 30*time.Second)
		c.acquire(2, "a", 5*time.Second, 30*time.Second)
		w.sleepUntil(8 * time.Second)
		c.want("5s T a owner=2")
		w.commit()
		w.wantInFlight()
	})
}

// If a session leaves while its grant is proposed, the next entry releases the grant and grants the
// key to the next waiter.
func TestProposedGrantOfLeavingSessionIsReleased(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rec recorder
		w := newSlowWorld(t, DefaultLimits(), &rec)
		a, b := w.open(), w.open()
		a.acquire(1, "a", 60*time.Second, 30*time.Second)
		a.acquire(2, "a", 60*time.Second, 30*time.Second)
		b.acquire(3, "a", 60*time.Second, 30*time.Second)
		a.leave()

		w.commit()
		w.wantInFlight("release a 1", "grant a to 3")
		w.commit()
		a.want()
		b.want("0s A a owner=3 token=2")
		if got := rec.acquires[1]; got.Result != AcquireGone || got.Token != 1 {
			t.Errorf("event of the undelivered grant: got %+v, want AcquireGone and token 1", got)
		}
	})
}

// Abandon releases a grant that was delivered, but not written before its connection closed.
func TestAbandonReleasesUndeliveredGrant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := DefaultLimits()
		l.Releases = 1
		w := newSlowWorld(t, l, nil)
		a, b := w.open(), w.open()
		a.acquire(1, "a", 0, 30*time.Second)
		w.commit()
		b.acquire(2, "a", 60*time.Second, 30*time.Second)
		b.release("a", 99) // reaches the limit of releases
		a.leave()

		w.s.Abandon("a", 1) // doesn't count towards the limit
		w.commit()
		w.wantInFlight("release a 1", "grant a to 2")
		w.commit()
		b.want("0s N a token=99", "0s A a owner=2 token=2")
	})
}
