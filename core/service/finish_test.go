package service

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/lock"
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

// oldTable reports a feature level at which no node may serve.
type oldTable struct{ *local.Proposer }

func (oldTable) Summary() lock.Summary { return lock.Summary{Level: lock.BaseLevel - 1} }

func TestNothingIsGrantedBelowTheBaseLevel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rec recorder
		table := oldTable{local.New(1)}
		c := startWorld(t, table, nil, DefaultLimits(), &rec).open()
		c.acquire(1, "k", time.Hour, time.Second)
		c.want("0s B k owner=1")
		rec.wantEnd(t, 1, AcquireRejected, RefusedLevel)

		c.send(2, "k", wire.Fields{Wait: time.Hour})
		answers := c.take()
		if len(answers) != 1 || answers[0].Outcome != Failed || answers[0].Sent == nil {
			t.Fatalf("got %+v, want Failed with the observer's callback", answers)
		}
		refusal := answers[0].Ext
		if refusal.Code != wire.CodeLevel || !strings.HasSuffix(refusal.Message, `"ticketing upgrade finalize"`) {
			t.Errorf("got the code %q and the message %q", refusal.Code, refusal.Message)
		}
		rec.wantEnd(t, 2, AcquireRejected, RefusedLevel)
		if table.Len() != 0 {
			t.Errorf("the table has %d grants", table.Len())
		}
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
