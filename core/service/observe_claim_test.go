package service

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

func TestAttemptsOfAClaimAreNeitherFailuresNorNewGrants(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rec recorder
		w := newSlowWorld(t, DefaultLimits(), &rec)
		w.open().claim(1, 1, tryOnce)
		w.lose(true)
		w.open().claim(1, 2, tryOnce)
		w.commitAll()
		w.open().claim(2, 1, waitADay)
		w.open().claim(2, 2, wire.Fields{Wait: time.Hour, Waited: 2000 * time.Hour})
		w.open().acquire(7, "k", time.Minute, time.Second)
		if st := w.s.Stats(); st.OldestWait != 2000*time.Hour || st.Overdue != 0 {
			t.Errorf("got the oldest wait %v, overdue by %v", st.OldestWait, st.Overdue)
		}
		w.s.Follow("other:1")
		for owner, want := range map[uint64]AcquireResult{
			11: 0, 12: AcquireReclaimed, 21: 0, 22: AcquireInterrupted, 7: AcquireBusy,
		} {
			if got := rec.acquires[owner].Result; got != want {
				t.Errorf("owner %d: got %v, want %v", owner, got, want)
			}
		}
	})
}

func TestWaiterWhoseGrantHangsIsOverdue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		w.open().acquire(7, "k", time.Second, time.Minute)
		w.sleep(21 * time.Second)
		before := w.s.Stats().Overdue
		w.commitAll()
		if after := w.s.Stats().Overdue; before != 20*time.Second || after != 0 {
			t.Errorf("got %v before the answer and %v after it, want 20s and 0", before, after)
		}
	})
}
