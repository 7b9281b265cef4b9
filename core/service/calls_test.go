package service

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// callRecorder records the calls of claims in their order.
type callRecorder struct {
	recorder
	calls   []string
	refused int
}

func (r *callRecorder) AcquireDecided(e *AcquireEvent) (answered func()) {
	if e.Attempt > 0 {
		r.calls = append(r.calls, fmt.Sprint(e.Result, " after ", e.Waited))
	}
	return nil
}

func (r *callRecorder) AttemptRefused(*AcquireEvent) { r.refused++ }

func TestOneCallIsOneEvent(t *testing.T) {
	poll := func(w *world, x wire.Fields) *client {
		c := w.post(1, x)
		w.sleep(time.Second)
		return c
	}
	free := func(w *world) { w.open().release("k", 1) }
	fillQueue := func(w *world) *client {
		c := w.open()
		c.acquire(8, "k", time.Hour, time.Second)
		return c
	}
	for name, c := range map[string]struct {
		call    func(w *world) // finds its key held
		want    string
		refused int
	}{
		"polls, and a grant between two of them": {want: "granted after 3s", call: func(w *world) {
			for range 3 {
				poll(w, waitADay)
			}
			free(w)
			poll(w, waitADay).wantOutcome(Granted)
		}},
		"a timeout between two polls": {want: "timeout after 1s", call: func(w *world) {
			poll(w, wire.Fields{Wait: time.Second})
			poll(w, tryOnce).wantOutcome(TimedOut)
		}},
		"a last poll without time left": {want: "timeout after 1s", call: func(w *world) {
			poll(w, wire.Fields{Wait: time.Second + time.Millisecond})
			poll(w, tryOnce)
		}},
		"no further poll": {want: "disconnected after 2s", call: func(w *world) {
			poll(w, waitADay)
			poll(w, waitADay).leave()
		}},
		"a new connection": {want: "granted after 2s", call: func(w *world) {
			poll(w, waitADay).leave()
			poll(w, wire.Fields{Wait: time.Hour, Waited: time.Second})
			free(w)
		}},
		"a cancel on a new connection": {want: "cancelled after 1s", call: func(w *world) {
			poll(w, waitADay).leave()
			w.open().cancelClaim(1)
			poll(w, waitADay).wantOutcome(Failed) // a late copy
		}},
		"a server that is busy at first": {want: "granted after 2s", refused: 2, call: func(w *world) {
			other := fillQueue(w)
			poll(w, waitADay)
			poll(w, waitADay).wantOutcome(Busy)
			other.leave()
			free(w)
			poll(w, wire.Fields{Wait: time.Hour, Waited: 2 * time.Second})
		}},
		"a server that stays busy": {want: "busy after 0s", refused: 4, call: func(w *world) {
			fillQueue(w)
			for range 5 {
				poll(w, waitADay)
			}
		}},
		"a drain": {want: "interrupted after 1s", refused: 1, call: func(w *world) {
			poll(w, waitADay)
			w.s.Drain()
			poll(w, waitADay)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var rec callRecorder
				w := newWorld(t, fill(Limits{WaitersPerKey: 1}), &rec)
				w.open().acquire(7, "k", 0, time.Minute)
				c.call(w)
				w.sleep(resendTime)
				if !slices.Equal(rec.calls, []string{c.want}) || rec.refused != c.refused {
					t.Errorf("got %q and %d other rejections, want %q and %d", rec.calls, rec.refused, c.want, c.refused)
				}
			})
		})
	}
}

func TestNewLeaderReportsAnInheritedGrantOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rec callRecorder
		w := newLeader(t, DefaultLimits(), &rec)
		w.open().acquire(7, "other", 0, time.Minute)
		w.commitAll()
		w.post(1, tryOnce)
		w.changeState(true, func() { w.s.Follow("") })
		w.s.Lead("self")
		for range 2 {
			w.post(1, tryOnce).wantOutcome(Granted)
		}
		if want := []string{"interrupted after 0s", "reclaimed after 0s"}; !slices.Equal(rec.calls, want) {
			t.Errorf("got %q, want %q", rec.calls, want)
		}
	})
}

func TestCallCountsOnceWhicheverEntryIsLost(t *testing.T) {
	for lostAttempt, want := range []string{"reclaimed after 0s", "granted after 0s"} {
		synctest.Test(t, func(t *testing.T) {
			var rec callRecorder
			w := newLeader(t, DefaultLimits(), &rec)
			w.open().acquire(7, "other", 0, time.Minute)
			w.commitAll()
			for attempt := range 3 {
				w.post(1, tryOnce)
				if attempt == lostAttempt {
					w.lose(true)
				}
				w.commitAll()
			}
			w.sleep(resendTime)
			if !slices.Equal(rec.calls, []string{want}) {
				t.Errorf("attempt %d was lost: got %q, want %q", lostAttempt, rec.calls, want)
			}
		})
	}
}

func TestOpenCallsAreBoundedAndEndWithADrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rec callRecorder
		w := newWorld(t, fill(Limits{WaitersPerKey: 1}), &rec)
		c := w.open()
		c.acquire(7, "k", 0, time.Minute)
		c.acquire(8, "k", time.Minute, time.Minute)
		for i := range uint64(maxOpenCalls + 5) {
			x := wire.Fields{Attempt: 1}
			binary.BigEndian.PutUint64(x.Claim[:], i+1)
			w.s.Acquire(c.session, Acquire{Key: "k", Wait: time.Minute, Lease: time.Minute, Ext: &x})
		}
		early := len(rec.calls)
		w.s.Drain()
		if early != 5 || len(rec.calls) != maxOpenCalls+5 {
			t.Errorf("got %d calls at once and %d in all", early, len(rec.calls))
		}
	})
}

func TestLongestWaitsLeaveOutStandbys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		w.open().acquire(7, "k", 0, time.Minute)
		standby := wire.Fields{Wait: wire.MaxLongWait}
		standby.Note = "leader"
		w.post(1, standby)
		for claim := range byte(2) {
			w.sleep(time.Second)
			w.post(2+claim, waitADay)
		}
		if got := w.s.Standbys(); got != 1 {
			t.Errorf("got %d standbys, want 1", got)
		}
		want := map[string]time.Duration{"": time.Second}
		if got := w.s.LongestWaits(); !maps.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}

func TestIdleServerReportsAnAbandonedCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rec callRecorder
		w := newWorld(t, DefaultLimits(), &rec)
		w.open().acquire(7, "k", 0, time.Second) // after this lease, nothing else needs the timer
		w.post(1, waitADay).leave()
		w.sleep(resendTime)
		if want := []string{"disconnected after 0s"}; !slices.Equal(rec.calls, want) {
			t.Errorf("got %q, want %q", rec.calls, want)
		}
	})
}
