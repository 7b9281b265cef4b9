package client

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// These tests cover renewals (DESIGN.md).

func (l *lab) renew(t *Ticket, lease time.Duration) *attempt {
	return l.begin(func(ctx context.Context, a *attempt) { a.err = t.Renew(ctx, lease) })
}

func TestRenewedLeaseStartsBeforeWrite(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		ticket := l.acquireTicket(b, p, "k", 10*time.Second, 7)
		ctx := ticket.Context()
		l.sleep(9 * time.Second)
		a := l.renew(ticket, 19500*time.Millisecond)
		r := p.renewal("k", 7)
		if r.Lease != 20 {
			l.Fatalf("lease %d, want 20", r.Lease)
		}
		l.sleep(500 * time.Millisecond)
		p.send(answer(wire.OpRenew, r))
		wantKinds(l, a.join().err)
		if left := ticket.Remaining(); left != 19500*time.Millisecond {
			l.Fatalf("%s left, want 19.5s", left)
		}
		l.sleep(19 * time.Second)
		wantKinds(l, ctx.Err())
		<-ctx.Done()
		wantBetween(l, "time left after the end", ticket.Remaining(), 0, 0)
		wantKinds(l, context.Cause(ctx), "not current")
	})
}

func TestRenewalNeverShortensLease(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		ticket := l.acquireTicket(b, p, "k", 60*time.Second, 7)
		a := l.renew(ticket, time.Second)
		p.send(answer(wire.OpRenew, p.renewal("k", 7)))
		wantKinds(l, a.join().err)
		if left := ticket.Remaining(); left != 60*time.Second {
			l.Fatalf("%s left, want 60s", left)
		}
	})
}

func TestRenewalAnsweredWithNotCurrentEndsTicket(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		ticket := l.acquireTicket(b, p, "k", 60*time.Second, 7)
		ctx := ticket.Context()
		a := l.renew(ticket, 60*time.Second)
		p.send(answer(wire.OpNotCurrent, p.renewal("k", 7)))
		a.wantError("not current")
		wantKinds(l, context.Cause(ctx), "not current")
		if ticket.Remaining() != 0 {
			l.Fatal("the ticket has time left")
		}
		l.renew(ticket, time.Minute).wantError("not current")
		p.wantNoRequests()
	})
}

// The first answer belongs to the oldest renewal even if its caller has given up. Otherwise, the
// client would count the lease from a later write, and believe that it lasts longer.
func TestFirstAnswerBelongsToOldestRenewal(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		ticket := l.acquireTicket(b, p, "k", 10*time.Second, 7)
		first := l.renew(ticket, 10*time.Second)
		r := p.renewal("k", 7)
		first.cancel()
		first.wantError("indeterminate", "context canceled")
		l.sleep(3 * time.Second)
		second := l.renew(ticket, 10*time.Second)
		p.renewal("k", 7)
		l.sleep(time.Second)
		p.send(answer(wire.OpRenew, r))
		second.wantPending()
		if left := ticket.Remaining(); left != 6*time.Second {
			l.Fatalf("%s left after the first answer, want 6s", left)
		}
		p.send(answer(wire.OpRenew, r))
		wantKinds(l, second.join().err)
		if left := ticket.Remaining(); left != 9*time.Second {
			l.Fatalf("%s left after the second answer, want 9s", left)
		}
	})
}

// The holder may have stopped, and another client may have the lock.
func TestLateRenewalDoesNotReviveTicket(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		ticket := l.acquireTicket(b, p, "k", 3*time.Second, 7)
		a := l.renew(ticket, 60*time.Second)
		r := p.renewal("k", 7)
		a.wantError("indeterminate")
		a.wantTook(3 * time.Second)
		l.sleep(time.Second)
		p.send(answer(wire.OpRenew, r))
		release := p.release("k", 7)
		if ticket.Remaining() != 0 {
			l.Fatal("the ticket has time left")
		}

		// Close and Release don't wait for the release in the background, and don't send another.
		wantKinds(l, ticket.Close())
		wantKinds(l, ticket.Release(context.Background()), "not current")
		p.send(answer(wire.OpRelease, release))
		p.wantNoRequests()
		if ticket.Remaining() != 0 {
			l.Fatal("the ticket has time left after the release")
		}
	})
}

func TestNoRenewalIsSentAfterRelease(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		ticket := l.acquireTicket(b, p, "k", 60*time.Second, 7)
		p.c.in.setCapacity(0)
		l.acquire(b, "first", 0)
		a := l.renew(ticket, 60*time.Second)
		released := l.begin(func(ctx context.Context, a *attempt) { a.err = ticket.Release(ctx) })
		p.c.in.setCapacity(1000)
		p.acquire("first")
		p.send(answer(wire.OpRelease, p.release("k", 7)))
		wantKinds(l, released.join().err)
		a.wantError("not current")
		p.wantNoRequests()
	})
}

// A renewal names its token, so it can be sent twice.
func TestUnansweredRenewalMovesToNewLeader(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, peers := l.cluster()
		ticket := l.acquireTicket(b, peers["a:1"], "k", 10*time.Second, 7)
		a := l.renew(ticket, 10*time.Second)
		old := peers["a:1"].renewal("k", 7) // but a:1 does not answer
		l.sleep(2 * time.Second)
		peers["b:1"].send(leaderIs("b:1"))
		began := time.Now()
		r := peers["b:1"].renewal("k", 7)
		wantBetween(l, "time until the renewal was repeated", time.Since(began), 0, 0)
		peers["b:1"].send(answer(wire.OpRenew, r))
		wantKinds(l, a.join().err)
		if left := ticket.Remaining(); left != 10*time.Second {
			l.Fatalf("%s left, want 10s", left)
		}
		peers["a:1"].send(answer(wire.OpRenew, old)) // this late answer changes nothing
		synctest.Wait()
		if left := ticket.Remaining(); left != 10*time.Second {
			l.Fatalf("%s left, want 10s", left)
		}
	})
}

func TestRenewByKeyAndToken(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		renew := func(key string, token uint64, lease time.Duration) *attempt {
			return l.begin(func(ctx context.Context, a *attempt) { a.err = b.Renew(ctx, key, token, lease) })
		}
		a := renew("k", 7, time.Minute)
		p.send(answer(wire.OpRenew, p.renewal("k", 7)))
		wantKinds(l, a.join().err)
		a = renew("k", 7, time.Minute)
		p.send(answer(wire.OpNotCurrent, p.renewal("k", 7)))
		a.wantError("not current")
		a = renew("k", 7, time.Minute)
		a.wantError("indeterminate")
		a.wantTook(releaseTimeout)
		p.renewal("k", 7)
		renew("a b", 7, time.Minute).wantError("invalid key")
		renew("k", 0, time.Minute).wantError("not current")
		renew("k", 7, 0).wantError("unsupported duration")
		renew("k", 7, 251*time.Second).wantError("unsupported duration")
		p.wantNoRequests()
	})
}
