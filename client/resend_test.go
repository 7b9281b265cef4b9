package client

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/follow"
)

// resentLock is a lock with a lease of 10 s. A renewal for a minute went to a:1, and again to its successor b:1.
type resentLock struct {
	*Ticket
	l             *lab
	call          *attempt
	old, next     *peer
	first, second wire.Request
}

// resendAfter lets b:1 take over after d. Both nodes have the identity id.
func (l *lab) resendAfter(d time.Duration, id follow.Identity) resentLock {
	b, first, second := l.list()
	r := resentLock{l: l, old: first.join(id, "a:1"), next: second.join(id, "a:1")}
	r.Ticket = l.acquireTicket(b, r.old, "k", 10*time.Second, 7)
	r.call = l.renew(r.Ticket, time.Minute)
	r.first = r.old.renewal("k", 7)
	l.sleep(d)
	r.next.send(leaderIs("b:1"))
	r.next.announce(id, true)
	r.next.send(leaderIs("b:1"))
	r.second = r.next.renewal("k", 7)
	return r
}

// replyTo returns an answer with the token 7, in the form of the request.
func replyTo(op wire.Op, r wire.Request) wire.Reply {
	reply := answer(op, r)
	reply.Token = 7
	return reply
}

func (l *lab) wantLeft(t *Ticket, want time.Duration) {
	l.Helper()
	synctest.Wait()
	wantBetween(l, "rest of the lease", t.Remaining(), want, want)
}

func TestEachAnswerToAResentRenewalCountsFromItsOwnAttempt(t *testing.T) {
	inLab(t, func(l *lab) {
		r := l.resendAfter(2*time.Second, production)
		r.old.send(replyTo(wire.OpRenew, r.first))
		l.wantLeft(r.Ticket, 58*time.Second)
		r.call.wantError()

		l.sleep(3 * time.Second)
		longer := l.renew(r.Ticket, 200*time.Second)
		third := r.next.renewal("k", 7)
		r.next.send(replyTo(wire.OpRenew, r.second))
		l.wantLeft(r.Ticket, 57*time.Second)
		longer.wantPending()
		r.next.send(replyTo(wire.OpRenew, third))
		l.wantLeft(r.Ticket, 200*time.Second)
	})
}

func TestAnOvertakenAnswerConfirmsNoLaterRenewal(t *testing.T) {
	inLab(t, func(l *lab) {
		r := l.resendAfter(2*time.Second, production)
		r.next.send(replyTo(wire.OpRenew, r.second))
		r.call.wantError()
		longer := l.renew(r.Ticket, 200*time.Second)
		r.old.send(replyTo(wire.OpRenew, r.first))
		l.wantLeft(r.Ticket, time.Minute)
		longer.wantPending()
	})
}

// Plain answers have no ID, so only their order tells them apart.
func TestLateAnswersKeepTheLeasesOfTheirRenewals(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, peers := l.cluster()
		old := peers["a:1"]
		ticket := l.acquireTicket(b, old, "k", 10*time.Second, 7)
		l.renew(ticket, 20*time.Second).cancel()
		l.renew(ticket, 30*time.Second)
		l.renew(ticket, 200*time.Second)
		l.sleep(time.Second)
		peers["b:1"].send(leaderIs("b:1"))
		peers["b:1"].settle()
		for _, left := range []time.Duration{19, 29, 199} {
			old.send(answer(wire.OpRenew, old.renewal("k", 7)))
			l.wantLeft(ticket, left*time.Second)
		}
		l.sleep(minSweepInterval)
		old.wantClosed(true)

		// All permits are free again, and none was freed twice.
		resent := peers["b:1"].pendingRequests()
		for range 2 * maxRenewals {
			l.renew(ticket, time.Minute)
		}
		if n := peers["b:1"].pendingRequests() - resent; n != maxRenewals {
			l.Errorf("got %d renewals at once, want %d", n, maxRenewals)
		}
	})
}

func TestNoAnswerToAResentRenewalRevivesALock(t *testing.T) {
	for name, end := range map[string]func(resentLock){
		"expired":        func(r resentLock) { r.l.sleep(500 * time.Millisecond) },
		"released":       func(r resentLock) { r.l.begin(func(ctx context.Context, a *attempt) { a.err = r.Release(ctx) }) },
		"first refused":  func(r resentLock) { r.old.send(replyTo(wire.OpNotCurrent, r.first)) },
		"second refused": func(r resentLock) { r.next.send(replyTo(wire.OpNotCurrent, r.second)) },
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				r := l.resendAfter(9500*time.Millisecond, production)
				end(r)
				synctest.Wait()
				r.old.send(replyTo(wire.OpRenew, r.first))
				r.next.send(replyTo(wire.OpRenew, r.second))
				l.wantLeft(r.Ticket, 0)
			})
		})
	}
}

func TestALateAnswerOfAnEarlierIdentityChangesNothing(t *testing.T) {
	for _, from := range []follow.Identity{production, {}} {
		for _, op := range []wire.Op{wire.OpRenew, wire.OpNotCurrent} {
			inLab(t, func(l *lab) {
				r := l.resendAfter(2*time.Second, from)
				r.next.announce(restored, true)
				before := r.Remaining()
				r.old.send(replyTo(op, r.first))
				l.wantLeft(r.Ticket, before)
				r.call.wantPending()
			})
		}
	}
}

func TestRenewalsLeaveAFrozenLeaderAtOnceAlthoughTheyHaveAllPermits(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, peers := l.cluster()
		for i := range uint64(maxRenewals) {
			l.renew(l.acquireTicket(b, peers["a:1"], fmt.Sprint(i), time.Minute, i+1), time.Minute)
			peers["a:1"].next()
		}
		peers["b:1"].send(leaderIs("b:1"))
		peers["b:1"].settle()
		if n := peers["b:1"].pendingRequests(); n != maxRenewals {
			l.Errorf("the new leader got %d renewals, want %d", n, maxRenewals)
		}
	})
}

func TestSessionsThatWaitForLateAnswersAreLimitedAndBlockNoDial(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, oldest := l.open()
		h := l.holdKeys(b, HoldOptions{Lease: 20 * time.Second, RenewAfter: time.Second}, "k")
		oldest.send(grant(oldest.acquire("k"), 7))
		h.wantWorking(true)
		first := oldest.renewal("k", 7)
		for range 8 {
			n.session(singleReady).renewal("k", 7)
		}
		oldest.send(answer(wire.OpRenew, first))
		l.wantLeft(h.locks[0], 12*time.Second)
		l.sleep(minSweepInterval)
		synctest.Wait()
		if got := b.Stats().Sessions; got != maxLateSessions { // the serving one instead of the oldest
			l.Errorf("got %d sessions, want %d", got, maxLateSessions)
		}
	})
}

func TestALateAnswerEndsARenewalThatWaitsForAConnection(t *testing.T) {
	inLab(t, func(l *lab) {
		r := l.resendAfter(2*time.Second, production)
		r.next.c.Close()
		r.call.wantPending()
		r.old.send(replyTo(wire.OpRenew, r.first))
		r.call.wantError()
		l.wantLeft(r.Ticket, 58*time.Second)
		l.nodes["b:1"].join(production, "b:1").wantNoRequests()
		l.sleep(time.Minute) // past the deadline of anything that was left behind
	})
}

func TestTheLimitOnLateSessionsEndsNoOtherCall(t *testing.T) {
	for _, begin := range []func(*lab, *Broker) *attempt{
		func(l *lab, b *Broker) *attempt { return l.acquire(b, "other", 0) },
		func(l *lab, b *Broker) *attempt { return l.release(b, "other", 8) },
	} {
		inLab(t, func(l *lab) {
			b, n, p := l.open()
			l.holdKeys(b, HoldOptions{Lease: 20 * time.Second, RenewAfter: time.Second}, "k")
			p.send(grant(p.acquire("k"), 7))
			for range maxLateSessions {
				p = n.session(singleReady)
				p.renewal("k", 7)
			}
			begin(l, b)
			n.session(singleReady).renewal("k", 7)
			p.wantClosed(false)
		})
	}
}
