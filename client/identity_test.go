package client

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/follow"
)

// These tests cover docs/internals/CLIENT.md, "Which cluster a client follows". Package follow has the table of all decisions.

var (
	production = follow.Identity{Origin: 1, Life: 11, Generation: 1}
	restored   = follow.Identity{Origin: 1, Life: 12, Generation: 2}
	moved      = follow.Identity{Origin: 1, Life: 7<<32 | 11, Generation: 2}
	stranger   = follow.Identity{Origin: 2, Life: 21, Generation: 9}
)

func stateOf(id follow.Identity, serving bool) *wire.Fields {
	return &wire.Fields{Level: wire.BaseLevel, Serving: serving, Origin: id.Origin, Life: id.Life, Generation: id.Generation}
}

// join answers the next connection as a node of id that names leader. An empty leader makes it a single server.
func (n *fakeNode) join(id follow.Identity, leader string) *peer {
	n.l.Helper()
	ready := leaderIs(leader)
	if leader == "" {
		ready = singleReady
	}
	p := n.session(ready)
	p.state = stateOf(id, leader == "" || leader == n.addr)
	p.settle()
	return p
}

func (p *peer) announce(id follow.Identity, serving bool) {
	p.state = stateOf(id, serving)
	p.send(wire.Reply{Op: wire.OpState, Ext: p.state})
	synctest.Wait()
}

// list creates the nodes a:1 and b:1, and a broker for both.
func (l *lab) list(change ...func(*Config)) (broker *Broker, a, b *fakeNode) {
	a, b = l.node("a:1"), l.node("b:1")
	return l.broker(append(change, func(c *Config) { c.Addrs = []string{"a:1", "b:1"} })...), a, b
}

// holdFrom acquires the key "held" with the token 7.
func (l *lab) holdFrom(b *Broker, p *peer) *Ticket {
	l.Helper()
	a := l.acquireFor(b, "held", 0, wire.MaxLease*time.Second, 0)
	p.send(grant(p.acquire("held"), 7))
	return a.wantTicket()
}

func (l *lab) renewHeld(t *Ticket) *attempt {
	return l.begin(func(ctx context.Context, a *attempt) { a.err = t.Renew(ctx, time.Minute) })
}

// warnings collects the log.
type warnings struct {
	mu   sync.Mutex
	text strings.Builder
}

func (w *warnings) Write(line []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.text.Write(line)
}

func (w *warnings) attach(c *Config) {
	c.Logger = slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{Level: slog.LevelWarn}))
}

func (w *warnings) wantOnce(l *lab, message string) {
	l.Helper()
	synctest.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	if strings.Count(w.text.String(), `msg="`+message+`"`) != 1 {
		l.Fatalf("want %q once in the log:\n%s", message, &w.text)
	}
}

func TestAListOfTwoClustersIsRefusedUntilOnlyOneServes(t *testing.T) {
	inLab(t, func(l *lab) {
		b, first, second := l.list()
		h := l.holdKeys(b, HoldOptions{}, "k")
		release := l.release(b, "k", 7)
		ours := first.join(production, "a:1")
		l.sleep(shortestRoundWait - time.Millisecond)
		theirs := second.join(stranger, "elsewhere:1") // a follower is enough

		h.wantError("not connected", "bad configuration")
		wantText(l, h.err, "a:1 and b:1 belong to different clusters")
		wantKinds(l, b.WaitReady(l.Context()), "not connected", "bad configuration")
		for _, err := range b.Observe(l.Context(), "k") {
			wantKinds(l, err, "not connected", "bad configuration")
		}
		release.wantError("timeout", "not connected")
		ours.wantNoRequests()

		theirs.announce(follow.Identity{}, false) // it has lost its leader
		l.holdFrom(b, ours)
	})
}

func TestARoundWaitsOnlyBrieflyForASilentAddress(t *testing.T) {
	const ms = time.Millisecond
	for name, test := range map[string]struct {
		other        func(*fakeNode)
		answer, sent time.Duration
	}{
		"silent":             {func(*fakeNode) {}, 1 * ms, 51 * ms},
		"packets are lost":   {func(n *fakeNode) { n.hang = true }, 1 * ms, 51 * ms},
		"on a slow network":  {func(*fakeNode) {}, 100 * ms, 200 * ms},
		"on a slower one":    {func(*fakeNode) {}, 900 * ms, 1150 * ms},
		"connection refused": {func(n *fakeNode) { n.refuse = true }, 1 * ms, 1 * ms},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				n := l.node("a:1")
				l.node("b:1").set(test.other)
				b := l.broker(func(c *Config) { c.Addrs = []string{"a:1", "b:1"} })
				began := time.Now()
				l.acquire(b, "first", 9*time.Second)
				l.sleep(test.answer)
				p := n.join(production, "a:1")
				p.acquire("first")
				l.acquire(b, "second", 9*time.Second)
				p.acquire("second")
				wantBetween(l, "both were sent after", time.Since(began), test.sent, test.sent+minSweepInterval)
			})
		})
	}
}

// Waiters must reach a new leader within its first 50 ms, or they lose their order.
func TestAChangeOfLeaderWaitsForNoSilentAddress(t *testing.T) {
	inLab(t, func(l *lab) {
		first, second := l.node("a:1"), l.node("b:1")
		l.node("silent:1")
		b := l.broker(func(c *Config) { c.Addrs = []string{"a:1", "b:1", "silent:1"} })
		old, next := first.join(production, "a:1"), second.join(production, "a:1")
		l.holdKeys(b, HoldOptions{}, "k")
		old.acquire("k")
		old.c.Close()
		next.announce(follow.Identity{}, false)
		l.sleep(time.Second)

		next.announce(production, true)
		next.send(leaderIs("b:1"))
		if next.pendingRequests() != 1 {
			l.Fatal("the waiter did not return at once")
		}
	})
}

func TestALateAnswerStopsAcquiresButNoHolder(t *testing.T) {
	inLab(t, func(l *lab) {
		b, first, second := l.list()
		ours := first.join(production, "a:1")
		ticket := l.holdFrom(b, ours)
		theirs := second.join(stranger, "b:1")

		l.acquire(b, "k", time.Second).wantError("not connected", "bad configuration")
		renewal := l.renewHeld(ticket)
		ours.send(answer(wire.OpRenew, ours.renewal("held", 7)))
		renewal.wantError()
		theirs.wantNoRequests()
	})
}

// keepAnnouncing lets nodes answer the broker's questions for their identities for the time d.
func (l *lab) keepAnnouncing(d time.Duration, peers ...*peer) {
	l.Helper()
	for range d / askInterval {
		l.sleep(askInterval)
		for _, p := range peers {
			p.wantNoRequests()
		}
	}
}

func TestAClientWithAClusterWaitsThroughABriefConflict(t *testing.T) {
	for name, options := range map[string]HoldOptions{"endless": {}, "limited": {Wait: time.Minute}, "try": {Try: true}} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				b, first, second := l.list()
				ours := first.join(production, "a:1")
				l.holdFrom(b, ours)
				theirs := second.join(stranger, "b:1")
				h := l.holdKeys(b, options, "k")
				l.keepAnnouncing(3*time.Second, ours, theirs)
				l.keepAnnouncing(silenceTimeout, ours) // the other node has frozen

				ours.send(extended(grant(ours.acquire("k"), 8), wire.Fields{}))
				h.wantWorking(true)
			})
		})
	}
}

func TestALastingConflictFailsEachCallByTheEndOfItsWait(t *testing.T) {
	inLab(t, func(l *lab) {
		var log warnings
		b, first, second := l.list(log.attach)
		ours := first.join(production, "a:1")
		l.holdFrom(b, ours)
		theirs := second.join(stranger, "b:1")
		began := time.Now()

		refusedAfter := func(want time.Duration, call func(context.Context) error) *attempt {
			return l.begin(func(ctx context.Context, a *attempt) {
				a.err = call(ctx)
				took := time.Since(began)
				isOnTime := took >= want && took <= want+minSweepInterval
				if !isOnTime || !errors.Is(a.err, follow.ErrMixedList) {
					l.Errorf("got %v after %v, want the conflict after %v", a.err, took, want)
				}
			})
		}
		hold := func(options HoldOptions) func(context.Context) error {
			return func(ctx context.Context) error { return b.Hold(ctx, []string{"k"}, options, nil) }
		}
		observe := func(ctx context.Context) (last error) {
			for _, last = range b.Observe(ctx, "k") {
			}
			return last
		}
		calls := []*attempt{
			refusedAfter(2*time.Second, hold(HoldOptions{Wait: 2 * time.Second})),
			refusedAfter(follow.ConflictTime, hold(HoldOptions{})),
			refusedAfter(follow.ConflictTime, hold(HoldOptions{Try: true})),
			refusedAfter(follow.ConflictTime, observe),
			refusedAfter(follow.ConflictTime, b.WaitReady),
		}
		l.keepAnnouncing(follow.ConflictTime, ours, theirs)
		for _, call := range append(calls, refusedAfter(follow.ConflictTime, hold(HoldOptions{}))) {
			call.wantError("not connected", "bad configuration")
		}
		log.wantOnce(l, "the addresses name two clusters")
	})
}

func TestAHolderKeepsItsLockAcrossAMove(t *testing.T) {
	inLab(t, func(l *lab) {
		var log warnings
		b, first, second := l.list(log.attach)
		ticket := l.holdFrom(b, first.join(production, "a:1"))
		next := second.join(moved, "b:1")
		old := first.join(production, "a:1") // the old machine runs again
		log.wantOnce(l, "following a moved cluster")

		renewal := l.renewHeld(ticket)
		next.send(extended(answer(wire.OpRenew, next.renewal("held", 7)), wire.Fields{}))
		renewal.wantError()
		release := l.begin(func(ctx context.Context, a *attempt) { a.err = ticket.Release(ctx) })
		next.send(extended(answer(wire.OpRelease, next.release("held", 7)), wire.Fields{}))
		release.wantError()
		l.holdFrom(b, next)
		old.wantNoRequests()
	})
}

func TestAFrozenNodeOfAnotherClusterStopsCounting(t *testing.T) {
	inLab(t, func(l *lab) {
		b, first, second := l.list()
		ours, theirs := first.join(production, "a:1"), second.join(stranger, "b:1")
		for range time.Minute / askInterval {
			l.sleep(askInterval)
			ours.settle()
			theirs.settle()
		}
		l.acquire(b, "k", 0).wantError("not connected", "bad configuration")
		l.answerProbes(ours, silenceTimeout+2*askInterval)
		l.holdFrom(b, ours)
	})
}

func TestAWaiterMovesToARestoreAtOnce(t *testing.T) {
	inLab(t, func(l *lab) {
		var log warnings
		b, first, second := l.list(log.attach)
		old := first.join(production, "a:1")
		ticket := l.holdFrom(b, old)
		l.holdKeys(b, HoldOptions{}, "k")
		plain := l.acquire(b, "plain", 9*time.Second)
		old.acquire("k")
		late := old.acquire("plain")

		next := second.join(restored, "b:1")
		old.send(grant(late, 8))
		plain.wantError("indeterminate")
		next.acquire("k")
		log.wantOnce(l, "following a restored cluster")

		// The earlier life gets nothing any more, even if only it serves.
		old = first.join(production, "a:1")
		next.c.Close()
		l.renewHeld(ticket)
		l.answerProbes(old, time.Minute)
		old.wantNoRequests()
	})
}

func TestAnotherServerIsFollowedAfter250s(t *testing.T) {
	for name, test := range map[string]struct {
		connect func(*fakeNode) *peer
		says    string
	}{
		"another origin": {func(n *fakeNode) *peer { return n.join(stranger, testAddr) }, "belongs to another cluster"},
		"in memory":      {func(n *fakeNode) *peer { return n.join(follow.Identity{}, "") }, "no longer has an identity"},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				var log warnings
				n := l.node(testAddr)
				b := l.broker(log.attach)
				p := n.join(production, testAddr)
				ticket := l.holdFrom(b, p)
				p.c.Close()
				synctest.Wait()
				waiter := l.acquire(b, "waits", maxPlainWait)

				p = test.connect(n)
				n.set(func(n *fakeNode) { n.refuse = true })
				sighted := time.Now()
				log.wantOnce(l, "waiting before following another cluster")
				renewal := l.renewHeld(ticket)
				r := p.renewal("held", 7)
				reply := answer(wire.OpNotCurrent, r)
				if r.Ext != nil {
					reply = extended(reply, wire.Fields{})
				}
				p.send(reply)
				renewal.wantError("not current", "data lost")

				short := l.acquire(b, "k", 10*time.Second)
				short.wantError("timeout", "not connected")
				wantText(l, short.err, test.says, "for another 4m0s")
				p.acquire("waits")
				wantBetween(l, "the wait", time.Since(sighted), wire.MaxLease*time.Second, wire.MaxLease*time.Second+minSweepInterval)
				waiter.wantPending()
				log.wantOnce(l, "following another cluster")
			})
		})
	}
}

func TestTheWaitEndsWhenBothAgeAndAbsenceReach250s(t *testing.T) {
	const s = time.Second
	for name, test := range map[string]struct{ absence, age, wait time.Duration }{
		"both have":             {300 * s, 250 * s, 0},
		"the origin is young":   {300 * s, 10 * s, 240 * s},
		"the absence is short":  {100 * s, time.Hour, 150 * s},
		"the server has no age": {300 * s, 0, 250 * s},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				n := l.node(testAddr)
				b := l.broker()
				p := n.join(production, "")
				n.set(func(n *fakeNode) { n.refuse = true })
				l.sleep(time.Hour) // a quiet session does not count as absence
				p.announce(follow.Identity{}, false)
				l.sleep(test.absence)

				p.state = stateOf(stranger, true)
				p.state.Age = test.age
				p.send(wire.Reply{Op: wire.OpState, Ext: p.state})
				synctest.Wait()
				sighted := time.Now()
				l.acquire(b, "k", maxPlainWait)
				p.acquire("k")
				wantBetween(l, "the wait", time.Since(sighted), test.wait, test.wait+minSweepInterval)
			})
		})
	}
}

func TestTheSearchBehindOneAddressPassesAnotherCluster(t *testing.T) {
	inLab(t, func(l *lab) {
		balancer := l.node(testAddr)
		b := l.broker()
		reach := func(id follow.Identity, leader string) *peer {
			p := balancer.session(leaderIs(leader))
			p.state = stateOf(id, true)
			p.settle()
			return p
		}
		reach(production, "ours:1").c.Close()
		l.sleep(time.Millisecond) // the broker must see that before the acquire
		waiter := l.acquire(b, "k", maxPlainWait)
		for began := time.Now(); time.Since(began) < 30*time.Second; {
			reach(stranger, "theirs:1").wantNoRequests()
		}
		if n := balancer.dialCount(); n > 60 {
			l.Fatalf("%d dials: the search did not slow down", n)
		}
		p := reach(production, "ours:1")
		p.send(grant(p.acquire("k"), 7))
		waiter.wantTicket()
	})
}

func TestALeaderOutsideTheListIsCheckedToo(t *testing.T) {
	inLab(t, func(l *lab) {
		follower, leader := l.node(testAddr), l.node("leader:1")
		b := l.broker()
		follower.join(restored, "leader:1")
		l.acquire(b, "k", 9*time.Second)
		p := leader.join(production, "leader:1") // the address still leads to the old machine
		p.wantNoRequests()
		p.c.Close()
		leader.join(restored, "leader:1").acquire("k")
	})
}

func TestAHolderLearnsThatTheServerHasLostItsData(t *testing.T) {
	lost := wire.Fields{Code: wire.CodeLost}
	for name, test := range map[string]struct {
		options HoldOptions
		ends    bool // the work ends before the first renewal
		reply   wire.Op
	}{
		"from a renewal":   {reply: wire.OpNotCurrent},
		"from its release": {ends: true, reply: wire.OpNotCurrent},
		"from its watch":   {options: HoldOptions{Watch: true}, reply: wire.OpObserve},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				n := l.node(testAddr)
				b := l.broker()
				p := n.join(production, "")
				h := l.holdKeys(b, test.options, "k")
				p.send(extended(grant(p.acquire("k"), 7), wire.Fields{}))
				h.wantWorking(true)
				p.c.Close()

				p = n.join(production, "") // an older copy has the same identity
				if test.ends {
					h.finish <- nil
				}
				r := p.next()
				if r.Ext == nil {
					l.Fatalf("got %+v, whose answer can have no code", r)
				}
				p.send(extended(answer(test.reply, r), lost))
				if !test.ends {
					synctest.Wait()
					h.finish <- nil
				}
				if h.join(); !errors.Is(h.err, ErrLost) || !errors.Is(h.err, ErrDataLost) {
					l.Fatalf("got %v", h.err)
				}
			})
		})
	}
}

func TestOnlyAReleaseThatMayBeLostIsExtended(t *testing.T) {
	inLab(t, func(l *lab) {
		n := l.node(testAddr)
		b := l.broker()
		byToken := l.release(b, "other", 9)
		p := n.join(production, "")
		r := p.release("other", 9)
		p.send(extended(answer(wire.OpNotCurrent, r), wire.Fields{Code: wire.CodeLost}))
		byToken.wantError("not current", "data lost")

		ticket := l.holdFrom(b, p)
		release := l.begin(func(ctx context.Context, a *attempt) { a.err = ticket.Release(ctx) })
		plain := p.release("held", 7)
		p.send(answer(wire.OpNotCurrent, plain))
		release.wantError("not current")
		if r.Ext == nil || plain.Ext != nil {
			l.Fatalf("got %+v by token, and %+v by ticket", r, plain)
		}
	})
}

func TestALeaderThatWaitedForTheRoundServesWhateverWasNamedLater(t *testing.T) {
	t.Run("by a follower", func(t *testing.T) {
		inLab(t, func(l *lab) {
			b, first, second := l.list()
			leader := first.join(production, "a:1")
			second.join(production, "former:1") // it has not heard of the election yet
			l.holdFrom(b, leader)
		})
	})
	t.Run("by a former leader that is cut off", func(t *testing.T) {
		inLab(t, func(l *lab) {
			b, first, second := l.list()
			leader := first.join(production, "a:1")
			former := second.join(production, "b:1")
			former.announce(follow.Identity{}, false)
			second.set(func(n *fakeNode) { n.refuse = true })
			l.sleep(time.Second)
			leader.wantClosed(true) // the later claim has replaced it
			l.holdFrom(b, first.join(production, "a:1"))
		})
	})
}

// With one address, the first acquire goes out before the node has said who it is.
func TestTheFirstIdentityCountsAlsoFromALeaderThatHasJustSteppedDown(t *testing.T) {
	inLab(t, func(l *lab) {
		n := l.node("a:1")
		b := l.broker(func(c *Config) { c.Addrs = []string{"a:1"} })
		a := l.acquire(b, "k", time.Second)
		p := n.session(leaderIs("a:1"))
		request := p.acquire("k")

		p.send(leaderIs("b:1"))
		p.announce(production, false)
		p.send(grant(request, 7))
		a.wantTicket()
	})
}

func TestAnUnsentAcquireOutlastsAShortConflict(t *testing.T) {
	inLab(t, func(l *lab) {
		b, first, second := l.list()
		ours, other := first.join(production, "a:1"), second.join(production, "a:1")
		ours.c.in.setCapacity(1)
		l.release(b, "stuck", 7) // keeps the writer busy
		a := l.acquire(b, "k", time.Minute)
		other.announce(stranger, false)
		ours.c.in.setCapacity(1 << 16)
		ours.send(replyTo(wire.OpRelease, ours.release("stuck", 7)))
		ours.wantNoRequests()

		other.announce(production, false)
		ours.send(grant(ours.acquire("k"), 8))
		a.wantTicket()
	})
}
