package service

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// wantEnd fails the test unless the acquire of an owner was reported once, with this result.
func (r *recorder) wantEnd(t *testing.T, owner uint64, result AcquireResult, why Refusal) {
	t.Helper()
	e := r.acquires[owner]
	if e.Result != result || e.Refused != why || len(r.duplicates) > 0 {
		t.Errorf("owner %d: got %v %q and %d duplicates, want %v %q", owner, e.Result, e.Refused, len(r.duplicates), result, why)
	}
}

func TestAnAcquireAboveTheFeatureLevelIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rec recorder
		p := newSlowWorld(t, DefaultLimits(), nil).slow
		c := startWorld(t, lowLevel{p}, p, DefaultLimits(), &rec).open()
		c.send(1, "k", slots(2, time.Hour))
		answers := c.take()
		if len(answers) != 1 || answers[0].Outcome != Failed || answers[0].Ext.Code != wire.CodeLevel || answers[0].Sent == nil {
			t.Fatalf("got %+v, want Failed with the code level and the observer's callback", answers)
		}
		rec.wantEnd(t, 1, AcquireRejected, RefusedLevel)
	})
}

// The cases are the table "A connection closes while its grant is in flight" of DESIGN.md.
func TestAWaiterWhoseConnectionClosesWhileItsGrantIsInFlight(t *testing.T) {
	commit := func(w *world) { w.commit() }
	for _, test := range []struct {
		name      string
		stateless bool
		land      func(*world)
		token     uint64 // in its event
		next      string // what the waiter behind it receives
	}{
		{name: "granted", land: commit, token: 2, next: "A3"},
		{name: "granted to a stateless claim", stateless: true, land: commit, token: 2},
		{name: "held", land: func(w *world) {
			w.slow.inFlight.Commands[0].Token = 99 // the release before it fails
			w.slow.tampered = true
			w.commit()
		}},
		{name: "refused", land: func(w *world) { w.refuse() }},
		{name: "lost and applied", land: func(w *world) { w.lose(true) }},
		{name: "the node stops serving", land: func(w *world) { w.changeState(true, func() { w.s.Follow("") }) }, next: "B3:draining"},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var rec recorder
				w := newLeader(t, DefaultLimits(), &rec)
				w.sleep(Regroup)
				first, leaver, next := w.open(), w.open(), w.open()
				first.send(1, "k", slots(1, 0))
				w.commit()
				x := wire.Fields{Claim: wire.Claim{2}, Attempt: 1}
				w.s.Acquire(leaver.session, Acquire{Key: "k", Owner: 2, Wait: time.Hour, Lease: time.Hour, Ext: &x, Stateless: test.stateless})
				leaver.Flush()
				leaver.take()
				next.send(3, "k", slots(1, time.Hour))
				first.release("k", 1)

				leaver.leave()
				w.check()
				if _, reported := rec.acquires[2]; reported {
					t.Fatal("the acquire ended before its entry landed")
				}
				test.land(w)
				w.commitAll()

				leaver.want()
				next.wantBrief(test.next)
				w.sleep(resendTime)
				want := AcquireGone
				if test.stateless { // its next poll gets the grant
					want = AcquireGranted
				}
				rec.wantEnd(t, 2, want, 0)
				if token := rec.acquires[2].Token; token != test.token || rec.answered[2] != 1 {
					t.Errorf("got token %d and %d callbacks, want token %d and one", token, rec.answered[2], test.token)
				}
			})
		})
	}
}
