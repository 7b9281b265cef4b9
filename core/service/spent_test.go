package service

import (
	"encoding/binary"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// post sends a stateless acquire for key k with a lease of 10 s, on a session of its own.
func (w *world) post(claim byte, x wire.Fields) *client {
	c := w.open()
	x.Claim = wire.Claim{claim}
	go func() { // it blocks while an earlier attempt is in flight
		w.s.Acquire(c.session, Acquire{Key: "k", Wait: x.Wait, Lease: 10 * time.Second, Ext: &x, Stateless: true})
		c.Flush()
	}()
	synctest.Wait()
	return c
}

func (w *world) forceKey(token uint64) { w.s.ForceRelease("k", token, func(bool, error) {}) }

// finishEntries commits all entries, unless they are applied at once.
func (w *world) finishEntries() {
	if w.slow != nil {
		w.commitAll()
	}
}

// wantOutcome compares the last answer.
func (c *client) wantOutcome(want Outcome) {
	c.w.t.Helper()
	c.w.finishEntries()
	got := c.take()
	if len(got) == 0 || got[len(got)-1].Outcome != want {
		c.w.t.Fatalf("got %v, want %s", got, letter[want])
	}
}

var waysToRelease = map[string]func(w *world, token uint64){
	"plain":    func(w *world, token uint64) { w.open().release("k", token) },
	"extended": func(w *world, token uint64) { w.openExtended().cool(token, 0) },
	"forced":   (*world).forceKey,
}

func (w *world) openExtended() *client {
	c := w.open()
	w.s.Extend(c.session)
	c.Flush()
	return c
}

func TestLateCopyOfAReleasedClaimGetsNoGrant(t *testing.T) {
	worlds := map[string]func(tester, Limits, Observer) *world{"in memory": newWorld, "in a cluster": newSlowWorld}
	for way, release := range waysToRelease {
		for where, start := range worlds {
			t.Run(way+" "+where, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					w := start(t, DefaultLimits(), nil)
					w.post(1, tryOnce).wantOutcome(Granted)
					release(w, 1)
					w.post(1, waitADay).wantOutcome(Failed) // in a cluster, the release is in flight
					w.post(1, tryOnce).wantOutcome(Failed)

					counting := w.open()
					counting.claim(2, 1, tryOnce)
					counting.wantOutcome(Granted)
					release(w, 2)
					w.finishEntries()
					counting.claim(2, 1, tryOnce)
					counting.wantOutcome(Failed)

					shared := wire.Fields{Options: wire.Options{Slots: 2}}
					w.post(3, shared).wantOutcome(Granted)
					w.post(4, shared).wantOutcome(Granted)
					release(w, 4)
					w.post(4, shared).wantOutcome(Failed)
					w.post(3, shared).wantOutcome(Granted)
				})
			})
		}
	}
}

func TestLateCopyDoesNotShareAnEntryWithItsRelease(t *testing.T) {
	for _, release := range waysToRelease {
		synctest.Test(t, func(t *testing.T) {
			w := newSlowWorld(t, DefaultLimits(), nil)
			w.post(1, tryOnce).wantOutcome(Granted)
			w.open().acquire(7, "other", 0, time.Second) // in flight
			late := w.post(1, tryOnce)
			release(w, 1)
			late.wantOutcome(Failed)
			w.post(2, tryOnce).wantOutcome(Granted)
		})
	}
}

func TestClaimStaysValidIfItsClientMayNotHaveSeenTheGrant(t *testing.T) {
	for name, end := range map[string]func(*world){
		"undelivered":     func(w *world) { w.s.AbandonAttempt("k", 1, 1) },
		"forced":          func(w *world) { w.forceKey(1) },
		"expired":         func(w *world) { w.sleep(10 * time.Second) },
		"the wrong token": func(w *world) { w.open().release("k", 2) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, DefaultLimits(), nil)
				c := w.open()
				c.claim(1, 1, tryOnce)
				end(w)
				c.claim(1, 2, tryOnce)
				c.wantOutcome(Granted)
			})
		})
	}
}

func TestForcedReleaseDelaysAStatelessClaimOnlyUntilItsLeaseEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		w.post(1, tryOnce).wantOutcome(Granted)
		w.forceKey(1)
		w.sleep(9 * time.Second)
		w.post(1, tryOnce).wantOutcome(Failed)
		w.sleep(time.Second)
		w.post(1, tryOnce).wantOutcome(Granted)
	})
}

func TestLoadDoesNotMakeTheLeaderForgetAStatelessClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		w.post(1, tryOnce).wantOutcome(Granted)
		w.open().release("k", 1)
		w.open().cancelClaim(2)

		var sink lastAnswer
		c := w.s.Open(&sink, holder)
		for i := range uint64(3 * spentKept) {
			x := wire.Fields{Attempt: 2}
			binary.BigEndian.PutUint64(x.Claim[8:], i+1)
			w.s.Acquire(c, Acquire{Key: "busy", Lease: time.Second, Ext: &x})
			w.s.Release(c, "busy", sink.a.Token)
		}
		w.sleep(spentTime - time.Second)
		w.post(1, tryOnce).wantOutcome(Failed)
		w.post(2, tryOnce).wantOutcome(Failed)
	})
}

func TestInterruptedRunStartsNoCooldownButKeepsItsMinimum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		var left []time.Duration
		for i, terms := range []wire.Fields{tryOnce, atLeast1h} {
			token := uint64(i + 1)
			c := w.open()
			c.claim(token, 1, terms)
			interrupted := wire.Fields{Cooldown: 2 * time.Hour, Options: wire.Options{Outcome: wire.OutcomeInterrupted}}
			w.s.ReleaseWith(c.session, 0, "k", token, &interrupted)
			left = append(left, w.s.Key("k").Cooldown)
		}
		if want := []time.Duration{0, time.Hour}; !slices.Equal(left, want) {
			t.Errorf("got the cooldowns %v, want %v", left, want)
		}
	})
}
