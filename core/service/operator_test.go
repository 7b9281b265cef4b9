package service

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// forcedResult records the results of forced releases.
type forcedResult struct{ got []string }

func (f *forcedResult) done(released bool, err error) {
	f.got = append(f.got, fmt.Sprintf("released %v, %v", released, err))
}

func (f *forcedResult) want(t *testing.T, want string) {
	t.Helper()
	if len(f.got) != 1 || f.got[0] != want {
		t.Errorf("forced release: got %q, want %q", f.got, want)
	}
	f.got = nil
}

// A forced release ends the grant, and the next waiter gets the key. The token of the old holder is
// then stale.
func TestForcedReleaseGrantsNextWaiter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ended := &endRecorder{}
		w := newWorld(t, DefaultLimits(), ended)
		a, b := w.open(), w.open()
		a.acquire(1, "k", 0, time.Minute)
		b.acquire(2, "k", time.Minute, time.Minute)
		a.take()
		var f forcedResult
		w.s.ForceRelease("k", 1, f.done)
		f.want(t, "released true, <nil>")
		b.want("0s A k owner=2 token=2")
		a.release("k", 1)
		a.want("0s N k token=1")
		if e := ended.first(); !e.Forced || e.Owner != 1 || e.Holder != holder || e.Token != 1 {
			t.Errorf("event: got %+v, want a forced release of token 1", e)
		}
		w.check()
	})
}

func TestForcedReleaseOfStaleTokenDoesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ended := &endRecorder{}
		w := newWorld(t, DefaultLimits(), ended)
		a := w.open()
		a.acquire(1, "k", 0, time.Minute)
		for _, token := range []uint64{0, 2, 7} {
			var f forcedResult
			w.s.ForceRelease("k", token, f.done)
			f.want(t, "released false, <nil>")
		}
		if k := w.s.Key("k"); k.Token != 1 {
			t.Errorf("key: got %+v, want token 1", k)
		}
		for _, e := range ended.list {
			if e.Forced {
				t.Errorf("event of a release that did nothing: got %+v, want Forced to be false", e)
			}
		}
	})
}

// A forced release reports the right result if its entry is committed, lost or refused, and if the
// node stops serving.
func TestForcedReleaseResultsInCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeader(t, DefaultLimits(), nil)
		a := w.open()
		hold := func() (token uint64) {
			a.take()
			a.acquire(1, "k", 0, time.Minute)
			w.commitAll()
			for _, x := range a.take() {
				token = x.Token
			}
			return token
		}
		var f forcedResult
		w.s.ForceRelease("k", hold(), f.done)
		if len(f.got) > 0 {
			t.Error("got a result before the commit")
		}
		w.commitAll()
		f.want(t, "released true, <nil>")

		w.s.ForceRelease("k", hold(), f.done)
		w.lose(true)
		f.want(t, "released false, outcome unknown")
		w.commitAll() // the entry after the lost one; it must not contain the release again
		w.wantInFlight()

		w.s.ForceRelease("k", hold(), f.done)
		w.refuse()
		f.want(t, "released false, this node is not serving")

		w.s.ForceRelease("k", 1, f.done) // in flight
		var g forcedResult
		w.s.ForceRelease("k", 1, g.done) // for the next entry
		w.changeState(false, func() { w.s.Follow("other") })
		f.want(t, "released false, outcome unknown")
		g.want(t, "released false, this node is not serving")
		w.s.ForceRelease("k", 1, f.done)
		f.want(t, "released false, this node is not serving")
		w.check()
	})
}

// Forced releases have their own limit, and don't count towards Limits.Releases.
func TestForcedReleasesAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limits := DefaultLimits()
		limits.Releases = 1
		w := newLeader(t, limits, nil)
		results := map[string]int{}
		for range MaxForcedReleases + 2 {
			w.s.ForceRelease("k", 1, func(released bool, err error) { results[fmt.Sprint(released, err)]++ })
		}
		w.commitAll()
		if results["false "+ErrTooManyCommands.Error()] != 2 || results["false <nil>"] != MaxForcedReleases || w.s.usage.forced != 0 {
			t.Errorf("got the results %v and %d pending, want %d done, 2 rejected, none pending", results, w.s.usage.forced, MaxForcedReleases)
		}
	})
}

// A dropped waiter gets B, and the next ones move up.
func TestDropWaiter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		w.watchKeys()
		a, b := w.open(), w.open()
		a.acquire(1, "k", 0, time.Minute)
		b.acquire(2, "k", time.Minute, time.Minute)
		b.acquire(3, "k", time.Minute, time.Minute)
		queue, _ := w.s.Queue("k", 0, 10)
		if err := w.s.DropWaiter("k", queue[0].ID); err != nil {
			t.Fatal(err)
		}
		b.want("0s B k owner=2")
		w.check()
		for _, id := range []uint64{queue[0].ID, 0, 99} {
			if err := w.s.DropWaiter("k", id); !errors.Is(err, ErrNoWaiter) {
				t.Errorf("DropWaiter(%d): got %v, want %v", id, err, ErrNoWaiter)
			}
		}
		if err := w.s.DropWaiter("other", queue[1].ID); !errors.Is(err, ErrNoWaiter) {
			t.Errorf("DropWaiter with another key: got %v, want %v", err, ErrNoWaiter)
		}
		a.release("k", 1)
		b.want("0s A k owner=3 token=2")
		w.check()
	})
}

// endRecorder records how grants ended.
type endRecorder struct {
	NopObserver
	list []End
}

func (e *endRecorder) first() End {
	if len(e.list) == 0 {
		return End{}
	}
	return e.list[0]
}

func (e *endRecorder) ReleaseDecided(r *ReleaseEvent) { e.list = append(e.list, r.End) }
func (e *endRecorder) LeaseEnded(l *LeaseEvent)       { e.list = append(e.list, l.End) }

// A client polls while the admin fills in the dialog, and may miss the answer between two polls.
func TestADroppedCallStaysDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		w.watchKeys()
		a, b := w.open(), w.open()
		wait := func(claim byte, attempt uint64) {
			x := &wire.Fields{Claim: wire.Claim{claim}, Attempt: attempt, Wait: time.Minute}
			w.s.Acquire(b.session, Acquire{Key: "k", Owner: attempt, Wait: time.Minute, Lease: time.Minute, Ext: x})
			b.Flush()
		}
		a.acquire(1, "k", 0, time.Minute)
		wait(1, 1)
		seen, _ := w.s.Queue("k", 0, 10)
		wait(1, 2)
		b.wantBrief("F1:superseded")

		if err := w.s.DropWaiter("k", seen[0].ID); err != nil {
			t.Fatal(err)
		}
		b.wantBrief("F2:dropped")
		a.release("k", 1)
		wait(1, 3)
		b.wantBrief("F3:dropped")
		wait(2, 1)
		b.wantBrief("A1")
		w.check()
	})
}
