package service

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// mirror is a copy of all keys that is updated only from marks, as the console does.
type mirror struct {
	of   *Service
	keys map[string]mirroredKey
	buf  []string
}

// mirroredKey is a key with absolute times, which don't depend on the time of the snapshot.
type mirroredKey struct {
	pause lock.Pause
	Key
	granted, deadline, oldest time.Duration
}

// watchKeys makes check compare a mirror with the current keys.
func (w *world) watchKeys() {
	w.mirror = &mirror{of: w.s, keys: make(map[string]mirroredKey)}
	w.s.Mark(true)
}

// missMarks makes the next call of Marked report missed changes.
func (s *Service) missMarks() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.marks.missed = true
}

func steady(k Key, now time.Duration) mirroredKey {
	if k.Cooldown > 0 {
		k.Cooldown += now
	}
	c := mirroredKey{Key: k}
	if k.Held {
		c.granted, c.deadline = now-k.HeldFor, now+k.Left
	}
	if k.Waiters > 0 {
		c.oldest = now - k.Oldest
	}
	if k.Pause != nil { // it points into the job's record, which each note replaces
		c.pause, c.Pause = *k.Pause, nil
	}
	c.HeldFor, c.Left, c.Oldest = 0, 0, 0
	return c
}

// update updates the mirror from the marks.
func (c *mirror) update() {
	now := c.of.clock.read()
	take := func(k Key) {
		if k.Active() {
			c.keys[k.Key] = steady(k, now)
		} else {
			delete(c.keys, k.Key)
		}
	}
	keys, missed := c.of.Marked(c.buf)
	if c.buf = keys; missed {
		clear(c.keys)
		c.of.EachKey(take)
		return
	}
	c.of.Views(keys, take)
}

func (c *mirror) check(t tester) {
	t.Helper()
	c.update()
	now := c.of.clock.read()
	// An expired lease is not a grant any more, but only the entry that removes it marks the key.
	for name, k := range c.keys {
		if k.Held && k.deadline <= now {
			k.Key = c.of.Key(name)
			if k = steady(k.Key, now); k.Active() {
				c.keys[name] = k
			} else {
				delete(c.keys, name)
			}
		}
	}
	fresh := make(map[string]mirroredKey)
	c.of.EachKey(func(k Key) {
		if _, twice := fresh[k.Key]; twice {
			t.Errorf("EachKey reported %q twice", k.Key)
		}
		fresh[k.Key] = steady(k, now)
	})
	if !maps.Equal(c.keys, fresh) {
		t.Fatalf("at %v: keys according to the marks: got\n%v\nwant\n%v", now, c.keys, fresh)
	}
}

func TestKeyAndQueueSnapshots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		a := w.open()
		if k := w.s.Key("k"); k.Active() || k != (Key{Key: "k"}) {
			t.Errorf("unused key: got %+v, want only its name", k)
		}
		a.acquire(1, "k", 0, 30*time.Second)
		w.sleep(2 * time.Second)
		a.acquire(2, "k", 60*time.Second, 10*time.Second)
		w.sleep(3 * time.Second)
		a.acquire(3, "k", 20*time.Second, 11*time.Second)
		want := Key{
			Key: "k", Held: true, Token: 1, Owner: 1, Holder: holder, HeldFor: 5 * time.Second,
			Lease: 30 * time.Second, Left: 25 * time.Second, Waiters: 2, Oldest: 3 * time.Second,
		}
		if k := w.s.Key("k"); k != want {
			t.Errorf("key: got %+v, want %+v", k, want)
		}
		queue, total := w.s.Queue("k", 0, 10)
		wantQueue := []Waiter{
			{ID: 1, Position: 1, Owner: 2, Holder: holder, Lease: 10 * time.Second, Waited: 3 * time.Second, Left: 57 * time.Second},
			{ID: 2, Position: 2, Owner: 3, Holder: holder, Lease: 11 * time.Second, Left: 20 * time.Second},
		}
		wantQueue[0].Cause = WaitCause{CauseHolder, 3 * time.Second, 1, holder, 5 * time.Second, 0, ""}
		if total != 2 || !slices.Equal(queue, wantQueue) {
			t.Errorf("queue: got %+v of %d, want %+v", queue, total, wantQueue)
		}
		if part, total := w.s.Queue("k", 1, 1); total != 2 || !slices.Equal(part, wantQueue[1:]) {
			t.Errorf("second waiter: got %+v of %d, want %+v of 2", part, total, wantQueue[1:])
		}
		if longest := w.s.Longest(1); len(longest) != 1 || longest[0] != (LongWait{"k", wantQueue[0]}) {
			t.Errorf("longest wait: got %+v, want %+v", longest, wantQueue[0])
		}
	})
}

// A key with many waiters doesn't hide the waits of other keys.
func TestLongestReturnsEachKeyOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		a := w.open()
		for owner, key := range []string{"a", "b", "a", "a", "a", "b"} {
			a.acquire(uint64(owner+1), key, time.Minute, time.Minute)
			w.sleep(time.Second)
		}
		var got []string
		for _, l := range w.s.Longest(4) {
			got = append(got, fmt.Sprint(l.Key, " ", l.Waited))
		}
		if want := []string{"a 4s", "b 1s"}; !slices.Equal(got, want) {
			t.Errorf("longest waits: got %v, want %v", got, want)
		}
	})
}

// A snapshot shows a grant in progress, before the waiters of the key.
func TestSnapshotsShowGrantInProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		a := w.open()
		a.acquire(1, "k", time.Minute, time.Minute)
		a.acquire(2, "k", time.Minute, time.Minute)
		if k := w.s.Key("k"); k.Held || !k.InProgress || k.Waiters != 1 {
			t.Errorf("key: got %+v, want a grant in progress and one waiter", k)
		}
		queue, _ := w.s.Queue("k", 0, 10)
		if len(queue) != 2 || !queue[0].InProgress || queue[0].Owner != 1 || queue[1].InProgress || queue[1].Position != 2 {
			t.Errorf("queue: got %+v, want owner 1 in progress, then owner 2", queue)
		}
		if err := w.s.DropWaiter("k", queue[0].ID); !errors.Is(err, ErrGrantInProgress) {
			t.Errorf("DropWaiter: got %v, want %v", err, ErrGrantInProgress)
		}
	})
}

// A node that does not serve shows no keys, because its replicated table may be out of date.
func TestFollowerShowsNoKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeader(t, DefaultLimits(), nil)
		w.watchKeys()
		w.open().acquire(1, "k", 0, time.Minute)
		w.commitAll()
		w.check()
		w.s.Follow("other")
		w.check()
		if k := w.s.Key("k"); k.Active() || len(w.mirror.keys) > 0 {
			t.Errorf("keys of a follower: got %+v and %v, want none", k, w.mirror.keys)
		}
		if err := w.s.DropWaiter("k", 1); !errors.Is(err, ErrNotServing) {
			t.Error(err)
		}
		w.s.Lead("self")
		w.check()
		if k := w.s.Key("k"); !k.Held {
			t.Error("the node serves again, but does not show the grant")
		}
	})
}

// After too many marks, Marked reports missed changes, so that the caller reads all keys again.
func TestMarksAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		w.watchKeys()
		a := w.open()
		w.check()
		for i := range maxMarks {
			a.acquire(uint64(i), "k", 0, time.Minute)
			a.release("k", uint64(i+1))
			a.take()
		}
		a.acquire(1, "last", 0, time.Minute)
		if n := len(w.s.marks.keys); n > maxMarks {
			t.Errorf("marks: got %d, want at most %d", n, maxMarks)
		}
		if keys, missed := w.s.Marked(nil); !missed {
			t.Errorf("Marked with %d keys: missed is false, want true", len(keys))
		}
		w.s.Mark(false)
		a.acquire(1, "unseen", 0, time.Minute)
		if keys, _ := w.s.Marked(nil); len(keys) > 0 {
			t.Errorf("marks after Mark(false): got %q, want none", keys)
		}
	})
}

// EachKey releases the lock while it runs, and still reports each key exactly once.
func TestEachKeyReportsEveryKeyOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		a := w.open()
		want := map[string]bool{}
		for i := range 3*maxRound + 7 {
			key := fmt.Sprintf("key-%d", i)
			want[key] = true
			a.acquire(uint64(i), key, 0, time.Minute)
		}
		seen := map[string]bool{}
		w.s.EachKey(func(k Key) {
			w.s.Stats() // the lock is free
			if seen[k.Key] {
				t.Errorf("%q was reported twice", k.Key)
			}
			seen[k.Key] = true
			a.acquire(1, "new-"+k.Key, 0, time.Minute) // the table changes while it is walked
		})
		for key := range seen {
			if !want[key] && !strings.HasPrefix(key, "new-") {
				t.Errorf("%q was reported, but never acquired", key)
			}
		}
		for key := range want {
			if !seen[key] {
				t.Errorf("%q was not reported", key)
			}
		}
	})
}

func TestTheWaitsOfAClientShowItsPlaceAndHowLongItHasWaited(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		for owner, m := range []*machine{a, a, b, b} {
			m.acquire(uint64(owner+1), "k", time.Minute, time.Minute)
			w.commitAll()
		}
		w.sleep(3 * time.Second)
		isB := func(h lock.Holder) bool { return h.Name == "web-2" }
		var got []string
		for _, l := range w.s.WaitsOf(isB, 9) {
			got = append(got, fmt.Sprint(l.Key, " ", l.Position, " ", l.Waited))
		}
		slices.Sort(got)
		if want := []string{"k 2 3s", "k 3 3s"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		if limited := w.s.WaitsOf(isB, 1); len(limited) != 1 {
			t.Errorf("with a limit of 1: got %+v", limited)
		}
	})
}
