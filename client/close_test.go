package client

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// These tests cover Broker.Close. After each test, synctest and goleak
// check that no goroutine is left.

func TestCloseReleasesHeldTickets(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		l.acquireTicket(b, p, "a", 60*time.Second, 1)
		l.acquireTicket(b, p, "b", 50*time.Second, 2)
		l.acquireTicket(b, p, "detached", 50*time.Second, 3).Detach()
		l.acquireTicket(b, p, "expired", time.Second, 4)
		l.sleep(3 * time.Second)
		done := l.begin(closeOf(b))
		got := map[string]uint64{}
		for range 2 {
			r := p.next()
			got[r.Key] = r.Token
			p.send(answer(wire.OpRelease, r))
		}
		wantKinds(l, done.join().err)
		done.wantTook(0)
		if len(got) != 2 || got["a"] != 1 || got["b"] != 2 {
			l.Fatalf("released: got %v, want a with token 1 and b with token 2", got)
		}
		p.wantClosed(true)
	})
}

func TestCloseReleasesMoreTicketsThanReleaseLimit(t *testing.T) {
	inLab(t, func(l *lab) {
		n := l.node(testAddr)
		n.auto = grantEverything(singleReady)
		b := l.broker()
		for range 1000 {
			l.acquire(b, "k", 9*time.Second).wantTicket()
		}
		wantKinds(l, b.Close())
		if s := b.Stats(); s.Held != 0 {
			l.Fatalf("held tickets: got %d, want 0", s.Held)
		}
	})
}

func TestCloseTimesOutAndReportsUnreleasedLocks(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		l.acquireTicket(b, p, "a", 60*time.Second, 1)
		l.acquireTicket(b, p, "b", 60*time.Second, 2)
		done := l.begin(closeOf(b))
		done.join().wantTook(5 * time.Second)
		wantText(l, done.err, "locks not released: 2;")
	})
}

func TestCloseTimesOutWithManyTickets(t *testing.T) {
	inLab(t, func(l *lab) {
		n := l.node(testAddr)
		n.auto = grantEverything(singleReady)
		b := l.broker()
		for range 300 {
			l.acquire(b, "k", 9*time.Second).wantTicket()
		}
		n.set(func(n *fakeNode) { n.refuse = true })
		b.mu.Lock()
		b.end(b.serving, errStalled, b.clock.mono())
		b.unlock()
		done := l.begin(closeOf(b))
		done.join().wantTook(5 * time.Second)
		wantText(l, done.err, "locks not released: 300;")
	})
}

func TestCloseRepeatsUnansweredRelease(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		ticket := l.acquireTicket(b, p, "a", 60*time.Second, 1)
		a := l.begin(func(ctx context.Context, a *attempt) { a.err = ticket.Release(ctx) })
		first := p.release("a", 1)
		a.wantError("indeterminate")
		done := l.begin(closeOf(b))
		p.send(answer(wire.OpRelease, first), answer(wire.OpNotCurrent, p.release("a", 1)))
		wantKinds(l, done.join().err)
	})
}

func TestCloseWithoutTicketsReturnsAtOnce(t *testing.T) {
	inLab(t, func(l *lab) {
		l.node(testAddr).hang = true
		b := l.broker()
		done := l.begin(closeOf(b))
		wantKinds(l, done.join().err)
		done.wantTook(0)
	})
}

func TestCloseReconnectsToReleaseTickets(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, p := l.open()
		l.acquireTicket(b, p, "a", 60*time.Second, 1)
		l.acquire(b, "waits", 9*time.Second)
		p.acquire("waits")
		p.c.Close()
		done := l.begin(closeOf(b))
		p.wantClosed(true) // which removes its waiter
		next := n.session(singleReady)
		next.send(answer(wire.OpRelease, next.release("a", 1)))
		wantKinds(l, done.join().err)
	})
}

func TestCallsAfterCloseFail(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		ticket := l.acquireTicket(b, p, "a", 60*time.Second, 1)
		go b.Close()
		synctest.Wait()
		_, err := b.Acquire(l.Context(), "k", time.Second, DefaultLease, 0)
		wantKinds(l, err, "closed")
		wantKinds(l, b.Release(l.Context(), "k", 1), "closed")
		wantKinds(l, ticket.Release(l.Context()), "closed")
		wantText(l, b.Close(), "locks not released: ") // waits for the first Close
		_, err = b.Acquire(l.Context(), "k", time.Second, DefaultLease, 0)
		wantKinds(l, err, "closed")
	})
}

func TestCloseWaitsForPendingRelease(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		rel := l.release(b, "k", 7)
		r := p.release("k", 7)
		done := l.begin(closeOf(b))
		l.sleep(time.Second)
		done.wantPending()
		p.send(answer(wire.OpRelease, r))
		wantKinds(l, rel.join().err)
		wantKinds(l, done.join().err)
	})
}

func TestCloseCancelsAcquireAndReleasesLateGrant(t *testing.T) {
	for _, granted := range []bool{false, true} {
		inLab(t, func(l *lab) {
			b, _, p := l.open()
			a := l.acquire(b, "k", 9*time.Second)
			r := p.acquire("k")
			done := l.begin(closeOf(b))
			p.cancelled(r)
			done.wantPending()
			if granted {
				p.send(grant(r, 9))
				a.wantError("indeterminate")
				p.send(answer(wire.OpRelease, p.release("k", 9)))
			} else {
				p.send(answer(wire.OpTimeout, r))
				a.wantError("closed")
			}
			wantKinds(l, done.join().err)
			done.wantTook(0)
		})
	}
}

func closeOf(b *Broker) func(context.Context, *attempt) {
	return func(_ context.Context, a *attempt) { a.err = b.Close() }
}
