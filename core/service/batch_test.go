package service

import (
	"fmt"
	"reflect"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// numberedKeys returns the keys k1 to kn.
func numberedKeys(n int) (keys []string) {
	for i := range n {
		keys = append(keys, fmt.Sprint("k", i+1))
	}
	return keys
}

// acquireAll waits up to a minute for each key. The owners count from 1.
func (c *client) acquireAll(ordered bool, keys ...string) (handled int) {
	var requests []Acquire
	for i, key := range keys {
		requests = append(requests, Acquire{Key: key, Owner: uint64(i + 1), Wait: time.Minute, Lease: time.Hour})
	}
	handled = c.w.s.AcquireAll(c.session, requests, ordered)
	c.Flush()
	synctest.Wait()
	return handled
}

// requestsFor returns releases or renewals of the keys. The tokens count from 1.
func requestsFor(keys []string) (requests []Release) {
	for i, key := range keys {
		fields := &wire.Fields{Lease: time.Hour}
		requests = append(requests, Release{ID: uint64(i), Key: key, Token: uint64(i + 1), Ext: fields})
	}
	return requests
}

// wantOutcomes fails the test unless the session's answers since the last take have these outcomes.
func (c *client) wantOutcomes(want map[Outcome]int) {
	c.w.t.Helper()
	c.Flush()
	got := map[Outcome]int{}
	for _, a := range c.take() {
		if a.notice == "" {
			got[a.Outcome]++
		}
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		c.w.t.Fatalf("answers by outcome: got %v, want %v", got, want)
	}
}

func TestABatchNeedsOneCommit(t *testing.T) {
	for _, n := range []int{10, wire.MaxReleasesInFlight, 1000} {
		synctest.Test(t, func(t *testing.T) {
			w := newLeader(t, DefaultLimits(), nil)
			a, keys := w.open(), numberedKeys(n)
			synctest.Wait() // otherwise, the timer's first run could propose a part of the batch
			a.acquireAll(true, keys...)
			w.commit()
			a.wantOutcomes(map[Outcome]int{Granted: n})

			w.s.RenewAll(a.session, requestsFor(keys))
			w.commit()
			a.wantOutcomes(map[Outcome]int{Renewed: n})

			keys = keys[:min(n, wire.MaxReleasesInFlight)]
			w.s.ReleaseAll(a.session, requestsFor(keys))
			w.commit()
			a.wantOutcomes(map[Outcome]int{Released: len(keys)})
			w.wantInFlight()
			w.check()
		})
	}
}

func TestABatchOvertakesNoWaiterAndStopsThereIfItIsOrdered(t *testing.T) {
	for ordered, want := range map[bool]int{true: 2, false: 3} {
		for _, start := range []func(tester, Limits, Observer) *world{newWorld, newLeader} {
			synctest.Test(t, func(t *testing.T) {
				w := start(t, DefaultLimits(), nil)
				settle := func() {
					if w.slow != nil {
						w.commitAll()
					}
				}
				holder, waiter, a := w.open(), w.open(), w.open()
				holder.acquire(1, "b", 0, time.Hour)
				settle()
				waiter.acquire(1, "b", time.Minute, time.Hour)
				holder.release("b", 1)
				if got := a.acquireAll(ordered, "a", "b", "c"); got != want {
					t.Errorf("ordered %v: got %d handled requests, want %d", ordered, got, want)
				}
				settle()
				waiter.wantOutcomes(map[Outcome]int{Granted: 1})
				a.wantOutcomes(map[Outcome]int{Granted: want - 1})
				w.check()
			})
		}
	}
}

func TestABatchIsAdmittedLikeSingleAcquires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeader(t, fill(Limits{Acquires: 10}), nil)
		a := w.open()
		a.acquireAll(false, numberedKeys(20)...)
		w.commitAll()
		a.wantOutcomes(map[Outcome]int{Granted: 9, Busy: 11})
		w.check()
	})
}

func TestABatchOfReleasesWaitsForRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeader(t, fill(Limits{Releases: 4}), nil)
		a := w.open()
		go w.s.ReleaseAll(a.session, requestsFor(numberedKeys(10)))
		synctest.Wait()
		for _, want := range []int{4, 4, 2} {
			if got := w.s.Stats().Releases; got != want {
				t.Fatalf("got %d releases in flight, want %d", got, want)
			}
			w.check()
			w.commit()
		}
		a.wantOutcomes(map[Outcome]int{NotCurrent: 10})
	})
}

func TestABatchReportsTheEventsOfSingleCalls(t *testing.T) {
	var single, batch recorder
	for _, rec := range []*recorder{&single, &batch} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, DefaultLimits(), rec)
			a, keys := w.open(), []string{"a", "b", "c"}
			if rec == &batch {
				a.acquireAll(false, keys...)
				w.s.RenewAll(a.session, requestsFor(keys))
				w.s.ReleaseAll(a.session, requestsFor(keys))
				return
			}
			for i, key := range keys {
				a.acquire(uint64(i+1), key, time.Minute, time.Hour)
			}
			for _, r := range requestsFor(keys) {
				w.s.RenewWith(a.session, r.ID, r.Key, r.Token, r.Ext)
			}
			for _, r := range requestsFor(keys) {
				w.s.ReleaseWith(a.session, r.ID, r.Key, r.Token, r.Ext)
			}
		})
	}
	if len(batch.renewals) != 3 || !reflect.DeepEqual(&batch, &single) {
		t.Errorf("got the events\n%+v, want\n%+v", &batch, &single)
	}
}

// flushFunc is a Sink that calls a function instead of flushing.
type flushFunc struct {
	*client
	flush func()
}

func (f flushFunc) Flush() { f.flush() }

// The first acquire of the batch replaces one of another session, which is flushed when the lock is next free.
func TestOtherCallsRunDuringALargeBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeader(t, DefaultLimits(), nil)
		a := w.open()
		a.acquire(1, "held", 0, time.Hour)
		w.commit()
		attempt := func(n uint64) Acquire {
			fields := &wire.Fields{Claim: wire.Claim{1}, Attempt: n}
			return Acquire{Key: "held", Wait: time.Minute, Lease: time.Hour, Ext: fields}
		}
		seen := 0
		other := flushFunc{&client{w: w}, func() { seen = w.s.Stats().Acquires }}
		w.s.Acquire(w.s.Open(other, holder), attempt(1))

		requests := []Acquire{attempt(2)}
		for _, key := range numberedKeys(2 * maxRound) {
			requests = append(requests, Acquire{Key: key, Lease: time.Hour})
		}
		w.s.AcquireAll(a.session, requests, false)
		if seen != maxRound-1 {
			t.Errorf("another call ran after %d acquires of free keys, want %d", seen, maxRound-1)
		}
	})
}
