package client

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// These tests cover tickets (DESIGN.md).

// acquireTicket acquires key and returns the ticket.
func (l *lab) acquireTicket(b *Broker, p *peer, key string, lease time.Duration, token uint64) *Ticket {
	l.Helper()
	a := l.acquireFor(b, key, 9*time.Second, lease, 0)
	p.send(grant(p.acquire(key), token))
	return a.wantTicket()
}

func TestLeaseStartsBeforeWrite(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		p.c.in.setCapacity(0) // the write starts now and takes half a second
		a := l.acquireFor(b, "k", 9*time.Second, 10*time.Second, 0)
		l.sleep(500 * time.Millisecond)
		p.c.in.setCapacity(1000)
		r := p.acquire("k")
		l.sleep(250 * time.Millisecond)
		p.send(grant(r, 7))
		ticket := a.wantTicket()
		if left := ticket.Remaining(); left != 9250*time.Millisecond {
			l.Fatalf("%s left, want 9.25s", left)
		}
		l.sleep(time.Second)
		if left := ticket.Remaining(); left != 8250*time.Millisecond {
			l.Fatalf("%s left, want 8.25s", left)
		}
	})
}

func TestProbeIsSentEverySecond(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		p.probes = true
		l.acquire(b, "k", 200*time.Second)
		l.acquire(b, "k2", 200*time.Second)
		began := time.Now()
		p.acquire("k")
		p.acquire("k2")
		r := p.release("k", 0)
		wantBetween(l, "the first probe", time.Since(began), time.Second, time.Second)
		l.sleep(5 * time.Second)
		p.wantNoRequests() // because the first one is not answered yet
		p.send(answer(wire.OpNotCurrent, r))
		answered := time.Now()
		p.release("k", 0)
		wantBetween(l, "the next probe", time.Since(answered), 0, time.Second)
		p.send(answer(wire.OpNotCurrent, r))
		answered = time.Now()
		p.release("k", 0)
		wantBetween(l, "the next probe", time.Since(answered), time.Second, time.Second)
		p.wantNoRequests()
	})
}

func TestProbeAnsweredBeforeGrantMovesLeaseStart(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		p.probes = true
		a := l.acquireFor(b, "k", 60*time.Second, 10*time.Second, 8*time.Second)
		r := p.acquire("k")
		var probe wire.Request
		for range 20 {
			probe = p.release("k", 0)
			l.sleep(100 * time.Millisecond)
			p.send(answer(wire.OpNotCurrent, probe))
		}
		l.sleep(400 * time.Millisecond)
		p.send(grant(r, 7))
		// After 20 s in the queue, only the time since the last probe is missing.
		if left := a.wantTicket().Remaining(); left != 9500*time.Millisecond {
			l.Fatalf("%s left, want 9.5s", left)
		}
	})
}

func TestProbeAnsweredAfterGrantDoesNotMoveLeaseStart(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		p.probes = true
		a := l.acquireFor(b, "k", 60*time.Second, 10*time.Second, 0)
		r := p.acquire("k")
		probe := p.release("k", 0)
		l.sleep(500 * time.Millisecond)
		p.send(grant(r, 7), answer(wire.OpNotCurrent, probe))
		if left := a.wantTicket().Remaining(); left != 8500*time.Millisecond {
			l.Fatalf("%s left, want 8.5s", left)
		}
	})
}

// At most a tenth of a short lease is lost, no matter how long the wait was.
func TestShortLeasesAreProbedMoreOften(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		p.probes = true
		a := l.acquireFor(b, "k", 60*time.Second, time.Second, 0)
		r := p.acquire("k")
		for range 35 {
			probe := p.release("k", 0)
			l.sleep(time.Millisecond)
			p.send(answer(wire.OpNotCurrent, probe))
		}
		l.sleep(50 * time.Millisecond)
		p.send(grant(r, 7))
		wantBetween(l, "time left", a.wantTicket().Remaining(), 890*time.Millisecond, time.Second)
	})
}

func TestProbesAreNotLimited(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open(func(c *Config) { c.MaxPending = 1 })
		p.probes = true
		l.acquire(b, "k", 60*time.Second)
		for i := range 200 {
			l.release(b, "x", uint64(i+1)) // more than the limit of releases
		}
		for p.next().Token != 0 || p.next().Op == wire.OpAcquire {
		}
	})
}

// In the following tests the two clocks differ, as after a suspend.

func (l *lab) openWithSleep() (b *Broker, p *peer, sleep func(time.Duration)) {
	l.Helper()
	n := l.node(testAddr)
	cfg, err := Config{Addrs: []string{testAddr}, Dial: l.dial}, error(nil)
	if b, err = newBroker(cfg); err != nil {
		l.Fatal(err)
	}
	began, slept := time.Now(), time.Duration(0)
	b.clock.readBoot = func() time.Duration {
		l.mu.Lock()
		defer l.mu.Unlock()
		return time.Hour + time.Since(began) + slept
	}
	b.start()
	l.cleanup(func() { b.Close() })
	return b, n.session(singleReady), func(d time.Duration) {
		l.mu.Lock()
		slept += d
		l.mu.Unlock()
	}
}

func TestRemainingCountsWhileTheMachineSleeps(t *testing.T) {
	inLab(t, func(l *lab) {
		b, p, sleep := l.openWithSleep()
		ticket := l.acquireTicket(b, p, "k", 10*time.Second, 7)
		sleep(4 * time.Second)
		l.sleep(time.Second)
		if left := ticket.Remaining(); left != 5*time.Second {
			l.Fatalf("%s left, want 5s", left)
		}
		sleep(time.Minute)
		if left := ticket.Remaining(); left != 0 {
			l.Fatalf("%s left, want 0", left)
		}
	})
}

func TestExpiryDuringSleepIsNoticedWithinASecond(t *testing.T) {
	inLab(t, func(l *lab) {
		b, p, sleep := l.openWithSleep()
		ticket := l.acquireTicket(b, p, "k", 10*time.Second, 7)
		ctx := ticket.Context()
		l.sleep(1500 * time.Millisecond)
		sleep(time.Minute)
		woke := time.Now()
		<-ticket.Expired()
		wantBetween(l, "time until the end was noticed", time.Since(woke), 0, time.Second)
		wantKinds(l, ctx.Err(), "context canceled")
		wantKinds(l, context.Cause(ctx), "not current")
	})
}

func TestLeaseGrantedDuringSleepStartsBeforeIt(t *testing.T) {
	inLab(t, func(l *lab) {
		b, p, sleep := l.openWithSleep()
		a := l.acquireFor(b, "k", 9*time.Second, 10*time.Second, time.Second)
		r := p.acquire("k")
		sleep(9500 * time.Millisecond)
		p.send(grant(r, 7))
		a.wantError("insufficient lease")
	})
}

func TestWithoutBootClockMonotonicClockDecides(t *testing.T) {
	inLab(t, func(l *lab) {
		n := l.node(testAddr)
		b, err := newBroker(Config{Addrs: []string{testAddr}, Dial: l.dial})
		if err != nil {
			l.Fatal(err)
		}
		b.clock.readBoot = func() time.Duration { return 0 }
		b.start()
		l.cleanup(func() { b.Close() })
		p := n.session(singleReady)
		ticket := l.acquireTicket(b, p, "k", 10*time.Second, 7)
		l.sleep(4 * time.Second)
		if left := ticket.Remaining(); left != 6*time.Second {
			l.Fatalf("%s left, want 6s", left)
		}
	})
}

func TestBootClockAdvances(t *testing.T) {
	c := newClock()
	first := c.now().boot
	for began := time.Now(); time.Since(began) < 2*time.Millisecond; {
	}
	if got := c.now().boot - first; got < 2*time.Millisecond {
		t.Fatalf("elapsed time: got %s, want at least 2ms", got)
	}
}

func TestExpiredAndContextEndWithLease(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		ticket := l.acquireTicket(b, p, "k", 10*time.Second, 7)
		began := time.Now()
		ctx := ticket.Context()
		<-ticket.Expired()
		wantBetween(l, "expiry", time.Since(began), 10*time.Second, 10*time.Second)
		wantKinds(l, ctx.Err(), "context canceled")
		wantKinds(l, context.Cause(ctx), "not current")
		if left := ticket.Remaining(); left != 0 {
			l.Fatalf("%s left after expiry, want 0", left)
		}
		l.sleep(time.Second)
		if s := b.Stats(); s.Held != 0 {
			l.Fatalf("tracked tickets after expiry: got %d, want 0", s.Held)
		}
		late := l.acquireTicket(b, p, "late", time.Second, 8)
		l.sleep(5 * time.Second)
		<-late.Expired()
		wantKinds(l, context.Cause(late.Context()), "not current")
	})
}

// The caller of Context may be paused after each reading of a clock, before the timer is set.
func TestContextEndsInTimeAfterPause(t *testing.T) {
	const readings = 4 // at least as many as Context makes
	for n := range readings {
		for _, stop := range []time.Duration{1500 * time.Millisecond, 3 * time.Second} {
			inLab(t, func(l *lab) {
				b, _, p := l.open()
				ticket := l.acquireTicket(b, p, "k", 2*time.Second, 7)
				granted := time.Now()
				l.pauseAfter(n+1, stop)
				ctx := ticket.Context()
				requested := time.Since(granted)
				<-ctx.Done()
				wantBetween(l, "expiry", time.Since(granted), 0, max(requested, 2*time.Second))
				wantKinds(l, context.Cause(ctx), "not current")
			})
		}
	}
}

func TestLateTimerDelaysExpiryByASecondAtMost(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		ticket := l.acquireTicket(b, p, "k", 10*time.Second, 7)
		granted := time.Now()
		ticket.Context()
		ticket.timer.Reset(time.Minute)
		<-ticket.Expired()
		wantBetween(l, "expiry", time.Since(granted), 10*time.Second, 11*time.Second)
		wantKinds(l, context.Cause(ticket.Context()), "not current")
	})
}

func TestExpiredTicketsAreUntracked(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		for i := range 100 {
			ticket := l.acquireTicket(b, p, fmt.Sprint("k", i), time.Duration(1+i%3)*time.Second, uint64(i+1))
			switch i % 4 {
			case 0:
				ticket.Context()
			case 1:
				ticket.Expired()
			case 2:
				// Request it at the end of the lease, possibly before the sweeper runs.
				time.AfterFunc(time.Duration(1+i%3)*time.Second, func() { ticket.Context() })
			}
		}
		l.sleep(5 * time.Second)
		synctest.Wait()
		b.mu.Lock()
		defer b.unlock()
		if b.heldCount != 0 || len(b.withContext) != 0 {
			l.Fatalf("after expiry: %d tickets tracked, %d with a context; want 0", b.heldCount, len(b.withContext))
		}
	})
}

func TestTicketEndsWhenReleaseIsCalled(t *testing.T) {
	ways := map[string]func(*Ticket){
		"release": func(t *Ticket) { t.Release(context.Background()) },
		"close":   func(t *Ticket) { t.Close() },
		"detach":  func(t *Ticket) { t.Detach() },
		"broker":  func(t *Ticket) { t.b.Close() },
	}
	for name, way := range ways {
		for _, requested := range []bool{true, false} {
			t.Run(name, func(t *testing.T) {
				inLab(t, func(l *lab) {
					b, _, p := l.open()
					ticket := l.acquireTicket(b, p, "k", 60*time.Second, 7)
					if requested {
						ticket.Context()
					}
					go way(ticket)
					synctest.Wait()
					select {
					case <-ticket.Expired():
					default:
						l.Fatal("the ticket has not ended")
					}
					wantKinds(l, context.Cause(ticket.Context()), "not current")
					if ticket.Remaining() != 0 {
						l.Fatal("the ticket has time left")
					}
				})
			})
		}
	}
}

func TestTicketIsReleasedOnce(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		ticket := l.acquireTicket(b, p, "k", 60*time.Second, 7)
		a := l.begin(func(ctx context.Context, a *attempt) { a.err = ticket.Release(ctx) })
		p.send(answer(wire.OpRelease, p.release("k", 7)))
		wantKinds(l, a.join().err)
		wantKinds(l, ticket.Release(l.Context()))
		wantKinds(l, ticket.Close())
		p.wantNoRequests()
	})
}

func TestReleaseAfterExpiryIsNotCurrent(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		ticket := l.acquireTicket(b, p, "k", time.Second, 7)
		l.sleep(2 * time.Second)
		a := l.begin(func(ctx context.Context, a *attempt) { a.err = ticket.Release(ctx) })
		p.send(answer(wire.OpNotCurrent, p.release("k", 7)))
		a.wantError("not current")
		wantKinds(l, ticket.Release(l.Context()), "not current")
		wantKinds(l, ticket.Close())
		p.wantNoRequests()
	})
}

func TestUnansweredReleaseCanBeRepeated(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, p := l.open()
		ticket := l.acquireTicket(b, p, "k", 60*time.Second, 7)
		a := l.begin(func(ctx context.Context, a *attempt) { a.err = ticket.Release(ctx) })
		a.wantError("indeterminate")
		p.c.Close()
		a = l.begin(func(ctx context.Context, a *attempt) { a.err = ticket.Release(ctx) })
		next := n.session(singleReady)
		next.send(answer(wire.OpRelease, next.release("k", 7)))
		wantKinds(l, a.join().err)
	})
}

func TestTicketCloseTimesOutAfter5s(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		ticket := l.acquireTicket(b, p, "k", 60*time.Second, 7)
		a := l.begin(func(_ context.Context, a *attempt) { a.err = ticket.Close() })
		a.wantError("indeterminate")
		a.wantTook(5 * time.Second)
	})
}

func TestDetachedTicketIsNotReleased(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		ticket := l.acquireTicket(b, p, "k", 60*time.Second, 7)
		if key, token := ticket.Detach(); key != "k" || token != 7 {
			l.Fatalf("detached: got %q, token %d", key, token)
		}
		wantKinds(l, ticket.Release(l.Context()), "closed")
		wantKinds(l, ticket.Close())
		wantKinds(l, b.Close())
		p.wantNoRequests()
	})
}

func TestAnotherBrokerReleasesDetachedTicket(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		key, token := l.acquireTicket(b, p, "k", 60*time.Second, 7).Detach()
		n2 := l.node("other:1")
		b2 := l.broker(func(c *Config) { c.Addrs = []string{"other:1"} })
		other := n2.session(singleReady)
		a := l.release(b2, key, token)
		other.send(answer(wire.OpRelease, other.release("k", 7)))
		wantKinds(l, a.join().err)
	})
}

func TestDomain(t *testing.T) {
	for _, test := range []struct {
		name  string
		first []wire.Reply
		want  Domain
		text  string
	}{
		{"a cluster node", []wire.Reply{leaderReady}, DomainCluster, "cluster"},
		{"a single server with a data directory", []wire.Reply{singleReady, singleReady}, DomainCluster, "cluster"},
		{"a single server without a data directory", []wire.Reply{singleReady}, DomainSingleProcess, "single process"},
	} {
		t.Run(test.name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				n := l.node(testAddr)
				b := l.broker()
				p := n.accept()
				p.challenge("")
				p.send(test.first...)
				if d := l.acquireTicket(b, p, "k", 10*time.Second, 7).Domain(); d != test.want || d.String() != test.text {
					l.Fatalf("domain: got %s", d)
				}
				p.raw("\n") // a keep-alive
				if d := l.acquireTicket(b, p, "k2", 10*time.Second, 8).Domain(); d != test.want {
					l.Fatalf("domain after a keep-alive: got %s", d)
				}
			})
		})
	}
}

// A caller that learns that its lock is lost may look at the ticket's context next.
func TestContextsEndBeforeCallersLearnWhy(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, _ := l.open()
		c := b.calls.Get().(*call)
		b.mu.Lock()
		b.setOutcome(c, replyFaults[wire.OpNotCurrent], 0)
		b.cancelFuncs = append(b.cancelFuncs, func() {
			if len(c.done) > 0 {
				l.Error("the caller had its answer before the context ended")
			}
		})
		b.unlock()
		<-c.done
	})
}

func TestWorkEndsBeforeItsLeaseAfterTheMachineSleptIntoTheMargin(t *testing.T) {
	inLab(t, func(l *lab) {
		b, p, sleep := l.openWithSleep()
		h := l.holdKeys(b, HoldOptions{Lease: 200 * time.Second}, "k")
		p.send(grant(p.acquire("k"), 7))
		h.wantWorking(true)
		sleep(191 * time.Second)
		woke := time.Now()
		<-h.ctx.Done()
		wantBetween(l, "time until the work was told", time.Since(woke), 0, leaseCheckInterval)
	})
}
