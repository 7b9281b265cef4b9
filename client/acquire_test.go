package client

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// These tests cover each way in which an acquire can end.

func TestAcquireReturnsTicketForGrant(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		a := l.acquire(b, "order-42", 5*time.Second)
		r := p.acquire("order-42")
		if want := (wire.Request{Op: wire.OpAcquire, Wait: 5, Lease: 30, Owner: r.Owner, Key: "order-42"}); r != want {
			l.Fatalf("sent %+v, want %+v", r, want)
		}
		p.send(grant(r, 10)) // the last byte of the token is a newline
		ticket := a.wantTicket()
		if ticket.Key() != "order-42" || ticket.Token() != 10 || ticket.Owner() != r.Owner || ticket.Domain() != DomainSingleProcess {
			l.Fatalf("ticket: got key %q, token %d, owner %d, domain %s", ticket.Key(), ticket.Token(), ticket.Owner(), ticket.Domain())
		}
		rel := l.begin(func(ctx context.Context, a *attempt) { a.err = ticket.Release(ctx) })
		p.send(answer(wire.OpRelease, p.release("order-42", 10)))
		wantKinds(t, rel.join().err)
	})
}

func TestTimeoutOfUnsentAcquireSaysWhy(t *testing.T) {
	t.Run("not connected", func(t *testing.T) {
		inLab(t, func(l *lab) {
			b := l.broker()
			a := l.acquire(b, "k", 2*time.Second)
			a.wantError("timeout", "not connected")
			a.wantTook(2 * time.Second)
		})
	})
	t.Run("not connected: the connection accepts no data", func(t *testing.T) {
		inLab(t, func(l *lab) {
			b, _, p := l.open()
			p.c.in.setCapacity(0)
			stuck := l.acquire(b, "stuck", 9*time.Second)
			a := l.acquire(b, "k", 2*time.Second)
			a.wantError("timeout", "not connected")
			a.wantTook(2 * time.Second)
			stuck.wantPending()
		})
	})
	t.Run("client capacity", func(t *testing.T) {
		inLab(t, func(l *lab) {
			b, _, p := l.open(func(c *Config) { c.MaxPending = 1 })
			first := l.acquire(b, "first", 10*time.Second)
			p.acquire("first")
			a := l.acquire(b, "k", 2*time.Second)
			a.wantError("timeout", "client capacity")
			a.wantTook(2 * time.Second)
			p.wantNoRequests()
			first.wantPending()
		})
	})
	t.Run("one node rejects the token, the other is unreachable", func(t *testing.T) {
		inLab(t, func(l *lab) {
			l.node("a:1").set(func(n *fakeNode) { n.auto = rejectToken })
			b := l.broker(func(c *Config) { c.Addrs = []string{"a:1", "b:1"} })
			a := l.acquire(b, "k", 2*time.Second)
			a.wantError("timeout", "authentication refused")
			a.wantTook(2 * time.Second)
		})
	})
}

func rejectToken(p *peer) {
	p.challengeAny()
	p.l.sleep(wire.RefusalDelay)
	p.send(wire.Reply{Op: wire.OpError, Text: string(wire.AuthFailed)})
	p.c.Close()
}

func TestCancelOfUnsentAcquire(t *testing.T) {
	t.Run("no session", func(t *testing.T) {
		inLab(t, func(l *lab) {
			b := l.broker()
			a := l.acquire(b, "k", 9*time.Second)
			a.cancel()
			a.wantError("cancelled", "context canceled")
			a.wantTook(0)
		})
	})
	t.Run("waiting for capacity", func(t *testing.T) {
		inLab(t, func(l *lab) {
			b, _, p := l.open(func(c *Config) { c.MaxPending = 1 })
			l.acquire(b, "first", 10*time.Second)
			a := l.acquire(b, "k", 9*time.Second)
			a.cancel()
			a.wantError("cancelled", "context canceled")
			p.acquire("first")
			p.wantNoRequests()
			p.wantClosed(false)
		})
	})
	t.Run("queued behind a stalled write", func(t *testing.T) {
		inLab(t, func(l *lab) {
			b, _, p := l.open()
			p.c.in.setCapacity(0)
			first := l.acquire(b, "first", 9*time.Second)
			a := l.acquire(b, "k", 9*time.Second)
			a.cancel()
			a.wantError("cancelled", "context canceled")
			p.c.in.setCapacity(1000)
			p.acquire("first")
			p.wantNoRequests()
			p.wantClosed(false)
			first.wantPending()
		})
	})
	t.Run("the context ended before the call", func(t *testing.T) {
		inLab(t, func(l *lab) {
			b, _, p := l.open()
			ctx, cancel := context.WithTimeout(l.Context(), time.Second)
			defer cancel()
			l.sleep(2 * time.Second)
			_, err := b.Acquire(ctx, "k", 0, DefaultLease, 0)
			wantKinds(t, err, "cancelled", "context deadline")
			p.wantNoRequests()
			p.wantNoRequests()
		})
	})
}

func TestReplyTIsTimeout(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		a := l.acquire(b, "k", 5*time.Second)
		r := p.acquire("k")
		l.sleep(5 * time.Second)
		p.send(answer(wire.OpTimeout, r))
		a.wantError("timeout", "held")
		now := l.acquire(b, "k", 0)
		p.send(answer(wire.OpTimeout, p.acquire("k")))
		now.wantError("timeout", "held")
		now.wantTook(0)
		p.wantClosed(false)
	})
}

func TestReplyBIsBusyWithoutRetry(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		a := l.acquire(b, "k", 5*time.Second)
		r := p.acquire("k")
		l.sleep(time.Second)
		p.send(answer(wire.OpBusy, r))
		a.wantError("busy")
		a.wantTook(time.Second)
		l.answerProbes(p, 10*time.Second)
		p.wantNoRequests()
		again := l.acquire(b, "k", 5*time.Second)
		if r2 := p.acquire("k"); r2.Owner == r.Owner {
			l.Fatal("two acquires have the same owner")
		}
		p.wantClosed(false)
		again.cancel()
		again.join()
	})
}

// The cancel does not affect other requests on the session.
func TestDeadlineCancelsAcquireOnServer(t *testing.T) {
	for _, test := range []struct {
		answer wire.Op
		want   string
	}{{wire.OpTimeout, "timeout, held"}, {wire.OpBusy, "timeout, busy"}, {wire.OpAcquire, "indeterminate"}} {
		inLab(t, func(l *lab) {
			b, _, p := l.open()
			a := l.acquire(b, "k", 2*time.Second)
			neighbour := l.acquire(b, "neighbour", 9*time.Second)
			r := p.acquire("k")
			p.acquire("neighbour")
			p.cancelled(r)
			a.wantPending()
			l.sleep(100 * time.Millisecond)
			p.send(wire.Reply{Op: test.answer, Token: 7 * r.Owner, Owner: r.Owner, Text: "k"})
			a.wantError(strings.Split(test.want, ", ")...)
			a.wantTook(2*time.Second + serverTimeoutGrace + 100*time.Millisecond)
			if test.answer == wire.OpAcquire {
				p.send(answer(wire.OpRelease, p.release("k", 7*r.Owner)))
			}
			neighbour.wantPending()
			p.wantClosed(false)
		})
	}
}

func TestContextCancelsAcquireOnServer(t *testing.T) {
	for _, test := range []struct {
		answer wire.Op
		want   string
	}{{wire.OpTimeout, "cancelled"}, {wire.OpBusy, "cancelled"}, {wire.OpAcquire, "indeterminate"}} {
		inLab(t, func(l *lab) {
			b, _, p := l.open()
			a := l.acquire(b, "k", 5*time.Second)
			neighbour := l.acquire(b, "neighbour", 9*time.Second)
			r := p.acquire("k")
			p.acquire("neighbour")
			l.sleep(1300 * time.Millisecond)
			a.cancel()
			p.cancelled(r)
			a.wantPending()
			p.send(wire.Reply{Op: test.answer, Token: 7, Owner: r.Owner, Text: "k"})
			a.wantError(test.want, "context canceled")
			a.wantTook(1300 * time.Millisecond)
			if test.answer == wire.OpAcquire {
				p.release("k", 7)
			}
			neighbour.wantPending()
			p.wantClosed(false)
		})
	}
}

// The caller waits only 250 ms for the answer to its cancel. A later answer is still handled.
func TestLateGrantAfterCancelIsReleased(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		a := l.acquire(b, "k", 5*time.Second)
		r := p.acquire("k")
		a.cancel()
		a.wantError("indeterminate", "context canceled")
		a.wantTook(cancelTimeout)
		p.cancelled(r)
		if s := b.Stats(); s.Pending != 1 {
			l.Fatalf("pending: got %d, want 1", s.Pending)
		}
		l.sleep(5 * time.Second)
		p.send(grant(r, 7))
		p.send(answer(wire.OpRelease, p.release("k", 7)))
		synctest.Wait()
		if s := b.Stats(); s.Pending != 0 || s.Compensations != 0 || s.Held != 0 {
			l.Fatalf("after the answer: %+v", s)
		}
		p.wantClosed(false)
	})
}

// An unanswered acquire counts as pending until its session ends. This limits the load on a server
// that hangs.
func TestSilentSessionThatOwesAnswerIsClosed(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, p := l.open(func(c *Config) { c.MaxPending = 1 })
		a := l.acquire(b, "k", 5*time.Second)
		p.acquire("k")
		a.cancel()
		a.wantError("indeterminate", "context canceled")
		next := l.acquire(b, "next", 30*time.Second)
		l.sleep(5 * time.Second)
		p.send(wire.Reply{Op: wire.OpEmpty}) // the server is alive
		l.sleep(silenceTimeout + suspectTime - time.Millisecond)
		p.wantClosed(false)
		l.sleep(time.Millisecond)
		p.wantClosed(true)
		n.session(singleReady).acquire("next")
		next.wantPending()
	})
}

// The server only has to answer the probes.
func TestSessionWithWaitingAcquireStaysOpen(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		p.probes = true
		a := l.acquire(b, "k", 100*time.Second)
		p.acquire("k")
		for range 90 {
			p.send(answer(wire.OpNotCurrent, p.release("k", 0)))
		}
		a.wantPending()
		p.release("k", 0)
		l.sleep(silenceTimeout + time.Second)
		a.wantError("indeterminate")
		p.wantClosed(true)
	})
}

// sessionEnds lists the ways in which a session can end, and the errors of its sent requests.
var sessionEnds = []struct {
	name string
	end  func(p *peer)
	want []string
}{
	{"end of stream", func(p *peer) { p.c.Close() }, []string{"indeterminate"}},
	{"reset", func(p *peer) { p.c.reset() }, []string{"indeterminate"}},
	{"M", func(p *peer) { p.send(wire.Reply{Op: wire.OpMoved, Text: "elsewhere:1"}) }, []string{"indeterminate"}},
	{"E bad_op", func(p *peer) { p.send(wire.Reply{Op: wire.OpError, Text: "bad_op"}) }, []string{"indeterminate", "protocol violation"}},
	{"E bad_request", func(p *peer) { p.send(wire.Reply{Op: wire.OpError, Text: "bad_request"}) }, []string{"indeterminate", "protocol violation"}},
	{"E line_too_long", func(p *peer) { p.send(wire.Reply{Op: wire.OpError, Text: "line_too_long"}) }, []string{"indeterminate", "protocol violation"}},
	{"E bad_lease", func(p *peer) { p.send(wire.Reply{Op: wire.OpError, Text: "bad_lease"}) }, []string{"indeterminate", "protocol violation"}},
	{"E bad_key", func(p *peer) { p.send(wire.Reply{Op: wire.OpError, Text: "bad_key"}) }, []string{"indeterminate", "protocol violation"}},
	{"E auth_failed", func(p *peer) { p.send(wire.Reply{Op: wire.OpError, Text: "auth_failed"}) }, []string{"indeterminate"}},
	{"E not_active", func(p *peer) { p.send(wire.Reply{Op: wire.OpError, Text: "not_active"}) }, []string{"indeterminate"}},
	{"E no_leader", func(p *peer) { p.send(wire.Reply{Op: wire.OpError, Text: "no_leader"}) }, []string{"indeterminate"}},
	{"E with an unknown reason", func(p *peer) { p.send(wire.Reply{Op: wire.OpError, Text: "full_moon"}) }, []string{"indeterminate", "protocol violation"}},
	{"an unknown op", func(p *peer) { p.raw("Zzz\n") }, []string{"indeterminate", "protocol violation"}},
	{"an oversized reply", func(p *peer) { p.raw("L" + string(make([]byte, 400))) }, []string{"indeterminate", "protocol violation"}},
	{"a malformed reply", func(p *peer) { p.raw("T12345678a b\n") }, []string{"indeterminate", "protocol violation"}},
	{"a grant of token 0", func(p *peer) { p.raw("A" + string(make([]byte, 16)) + "k\n") }, []string{"indeterminate", "protocol violation"}},
	{"A for an unknown owner", func(p *peer) { p.send(wire.Reply{Op: wire.OpAcquire, Owner: 999, Token: 7, Text: "stray"}) }, []string{"indeterminate", "protocol violation"}},
	{"A for another key", func(p *peer) { p.send(wire.Reply{Op: wire.OpAcquire, Owner: 1, Token: 7, Text: "stray"}) }, []string{"indeterminate", "protocol violation"}},
	{"T for another key", func(p *peer) { p.send(wire.Reply{Op: wire.OpTimeout, Owner: 1, Text: "stray"}) }, []string{"indeterminate", "protocol violation"}},
	{"T for an unknown owner", func(p *peer) { p.send(wire.Reply{Op: wire.OpTimeout, Owner: 999, Text: "k"}) }, []string{"indeterminate", "protocol violation"}},
	{"B for an unknown owner", func(p *peer) { p.send(wire.Reply{Op: wire.OpBusy, Owner: 999, Text: "k"}) }, []string{"indeterminate", "protocol violation"}},
}

// A sent acquire is never repeated. An unsent one moves to another session with the same owner.
func TestSessionEndMakesSentAcquiresIndeterminateAndRetriesOthers(t *testing.T) {
	for _, test := range sessionEnds {
		t.Run(test.name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				b, n, p := l.open()
				p.c.in.setCapacity(10) // the first write stalls
				sent := l.acquire(b, "sent", 5*time.Second)
				unsent := l.acquire(b, "unsent", 5*time.Second)
				test.end(p)
				sent.wantError(test.want...)
				p.wantClosed(true)
				sent.wantTook(0)
				next := n.session(singleReady)
				if strings.HasPrefix(test.name, "A for") {
					next.send(answer(wire.OpRelease, next.release("stray", 7)))
				}
				r := next.acquire("unsent")
				if r.Owner != 2 {
					l.Fatalf("owner: got %d, want 2", r.Owner)
				}
				next.send(grant(r, 5))
				unsent.wantTicket()
				l.sleep(10 * time.Second)
				next.wantNoRequests()
			})
		})
	}
}

func TestUnexpectedGrantIsReleased(t *testing.T) {
	inLab(t, func(l *lab) {
		_, n, p := l.open()
		p.send(wire.Reply{Op: wire.OpAcquire, Owner: 999, Token: 7, Text: "stray"})
		p.wantClosed(true)
		n.session(singleReady).release("stray", 7)
	})
}

// A server that repeats a reply must not cost the holder its lock.
func TestRepeatedGrantDoesNotReleaseHeldTicket(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		a := l.acquire(b, "k", time.Second)
		r := p.acquire("k")
		p.send(grant(r, 7))
		a.wantTicket()
		p.send(grant(r, 7))
		p.wantClosed(true)
		p.wantNoRequests()
	})
}

func TestGrantWithInsufficientLeaseIsReleased(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		a := l.acquireFor(b, "k", 9*time.Second, 10*time.Second, 8*time.Second)
		r := p.acquire("k")
		l.sleep(2*time.Second + time.Millisecond)
		p.send(grant(r, 7))
		a.wantError("insufficient lease")
		p.send(answer(wire.OpRelease, p.release("k", 7)))
		p.wantClosed(false)
		if s := b.Stats(); s.Held != 0 {
			l.Fatalf("held tickets: got %d, want 0", s.Held)
		}
	})
}

func TestGrantWithExactlyMinWorkLeftIsAccepted(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		// minWork is not rounded.
		a := l.acquireFor(b, "k", 9*time.Second, 10*time.Second, 7500*time.Millisecond)
		r := p.acquire("k")
		l.sleep(2500 * time.Millisecond)
		p.send(grant(r, 7))
		if left := a.wantTicket().Remaining(); left != 7500*time.Millisecond {
			l.Fatalf("%s left, want 7.5s", left)
		}
	})
}

func TestExpiredGrantIsReleasedWithoutMinWork(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		a := l.acquireFor(b, "k", 9*time.Second, 2*time.Second, 0)
		r := p.acquire("k")
		l.sleep(2 * time.Second)
		p.send(grant(r, 7))
		a.wantError("insufficient lease")
		p.release("k", 7)
	})
}

// The process may be paused between the check of the grant and the return to the caller.
func TestGrantThatExpiresBeforeAcquireReturnsIsReleased(t *testing.T) {
	for _, test := range []struct{ lease, minWork, stop time.Duration }{
		{2 * time.Second, 0, 3 * time.Second},
		{2 * time.Second, 0, 2 * time.Second},
		{2 * time.Second, time.Second, 1500 * time.Millisecond},
	} {
		inLab(t, func(l *lab) {
			b, _, p := l.open()
			a := l.acquireFor(b, "k", 9*time.Second, test.lease, test.minWork)
			r := p.acquire("k")
			l.pauseAfter(2, test.stop) // the clocks were read for the grant
			p.send(grant(r, 7))
			a.wantError("insufficient lease")
			wantText(l, a.err, max(test.lease-test.stop, 0).String()+" of the lease left")
			p.send(answer(wire.OpRelease, p.release("k", 7)))
			l.sleep(time.Millisecond)
			if s := b.Stats(); s.Held != 0 || s.Compensations != 0 {
				l.Fatalf("held: got %d, want 0; pending releases: got %d, want 0", s.Held, s.Compensations)
			}
			p.wantClosed(false)
		})
	}
}

func TestGrantReadInTimeIsAcceptedAfterPause(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		a := l.acquireFor(b, "k", 10*time.Second, 30*time.Second, 20*time.Second)
		r := p.acquire("k")
		l.pauseAfter(2, 5*time.Second)
		p.send(grant(r, 7))
		if left := a.wantTicket().Remaining(); left != 25*time.Second {
			l.Fatalf("%s left, want 25s", left)
		}
		a.wantTook(5 * time.Second)
	})
}

func TestGrantReadTogetherWithCancelIsReleased(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		ctx, cancel := context.WithCancel(context.Background())
		a := l.begin(func(_ context.Context, a *attempt) {
			a.ticket, a.err = b.Acquire(ctx, "k", 5*time.Second, DefaultLease, 0)
		})
		r := p.acquire("k")
		// Holding mu keeps the caller from running between the grant and the cancel.
		b.mu.Lock()
		c := b.serving.sentOwners.get(r.Owner)
		b.granted(c, 7, b.clock.now())
		cancel()
		b.unlock()
		a.wantError("indeterminate", "context canceled")
		p.send(answer(wire.OpRelease, p.release("k", 7)))
		p.wantClosed(false)
	})
}

func TestCloseEndsSentAndUnsentAcquires(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		p.c.in.setCapacity(10)
		sent := l.acquire(b, "sent", 9*time.Second)
		unsent := l.acquire(b, "unsent", 9*time.Second)
		b.Close()
		sent.wantError("indeterminate")
		unsent.wantError("closed")
	})
}
