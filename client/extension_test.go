package client

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/ticketing-io/ticketing/core/wire"
)

func TestCooldownAndMinimum(t *testing.T) {
	failure := errors.New("failure")
	for _, test := range []struct {
		options HoldOptions
		result  error
		want    time.Duration // after a second of work
	}{
		{HoldOptions{Cooldown: 1500 * time.Millisecond}, nil, 1500 * time.Millisecond},
		{HoldOptions{Cooldown: 14 * time.Minute}, nil, 14 * time.Minute},
		{HoldOptions{Cooldown: time.Hour}, failure, 0},
		{HoldOptions{Minimum: time.Minute}, failure, 59 * time.Second},
		{HoldOptions{Minimum: time.Minute, Cooldown: time.Second}, nil, 59 * time.Second},
	} {
		inLab(t, func(l *lab) {
			b := l.broker(l.realCluster().expose(""))
			err := b.Hold(l.Context(), []string{"k", "l"}, test.options, func(context.Context, []*Ticket) error {
				l.sleep(time.Second)
				return test.result
			})
			if !errors.Is(err, test.result) {
				l.Fatal(err)
			}
			if test.want > 0 {
				l.sleep(test.want - time.Millisecond)
				l.wantFree(b, "l", false)
				wantText(l, l.holdKeys(b, HoldOptions{Try: true}, "k").join().err, "cooling down for another 1ms")
				l.sleep(time.Millisecond)
			}
			l.wantFree(b, "k", true)
		})
	}
}

func TestNoCooldownAfterAPanic(t *testing.T) {
	inLab(t, func(l *lab) {
		b := l.broker(l.realCluster().expose(""))
		defer func() { recover(); l.wantFree(b, "k", true) }()
		b.Hold(l.Context(), []string{"k"}, HoldOptions{Cooldown: time.Hour}, func(context.Context, []*Ticket) error { panic("work") })
	})
}

func TestNoMinimumIfWorkNeverStarts(t *testing.T) {
	inLab(t, func(l *lab) {
		b := l.broker(l.realCluster().expose(""))
		l.acquire(b, "b", 0).wantTicket()
		l.holdKeys(b, HoldOptions{Try: true, Minimum: time.Hour}, "a", "b").wantError("held", "timeout")
		l.wantFree(b, "a", true)
	})
}

func TestCooldownIsReportedAndRetriedInAnOutage(t *testing.T) {
	inLab(t, func(l *lab) {
		c := l.realCluster()
		b := l.broker(c.expose(""))
		h := l.holdKeys(b, HoldOptions{Cooldown: time.Hour}, "k")
		c.leader.kill()
		h.finish <- nil
		h.wantError("no cooldown")
		c.elect(0)
		l.sleep(time.Minute)
		l.wantFree(b, "k", false)
	})
}

func TestCloseKeepsTheCooldown(t *testing.T) {
	inLab(t, func(l *lab) {
		addrs := l.realCluster().expose("")
		b := l.broker(addrs)
		h := l.holdKeys(b, HoldOptions{Cooldown: time.Hour, FinishesOnCancel: true}, "k")
		go b.Close()
		h.succeed()
		l.sleep(time.Minute)
		l.wantFree(l.broker(addrs), "k", false)
	})
}

func TestAServerGetsNoRequestsUntilItsUpgradeIsFinished(t *testing.T) {
	const format = `the server is at feature level %d, but this library needs 11: ` +
		`an admin must finish its upgrade ("ticketing status" says how)`
	for _, level := range []uint64{1, 7, wire.BaseLevel - 1} {
		inLab(t, func(l *lab) {
			b, _, p := l.open()
			p.state = &wire.Fields{Level: level, Serving: true}
			p.settle()
			renew := func(ctx context.Context, a *attempt) { a.err = b.Renew(ctx, "k", 1, time.Second) }
			for _, a := range []*attempt{
				l.holdKeys(b, HoldOptions{}, "k").attempt, l.holdKeys(b, hourly, "k").attempt,
				l.acquire(b, "k", time.Minute), l.release(b, "k", 1), l.begin(renew),
			} {
				a.wantError("unsupported")
				a.wantTook(0)
				wantText(l, a.err, fmt.Sprintf(format, level))
			}
			for _, err := range b.Observe(l.Context(), "k") {
				wantKinds(l, err, "unsupported")
			}
			p.wantNoRequests()

			p.announce(production, true)
			h := l.holdKeys(b, HoldOptions{}, "k")
			p.grantClaim(wire.Fields{})
			h.wantWorking(true)
		})
	}
}

func TestHoldWorksWhenAFollowerAnnouncesTheFinishedUpgradeFirst(t *testing.T) {
	inLab(t, func(l *lab) {
		const other = "node-2:5225"
		leader, follower := l.node(testAddr), l.node(other)
		b := l.broker(func(c *Config) { c.Addrs = []string{testAddr, other} })
		p, q := leader.session(leaderReady), follower.session(leaderReady)
		p.state, q.state = &wire.Fields{Level: 7, Serving: true}, &wire.Fields{Level: 7}
		p.settle()
		q.settle()
		l.holdKeys(b, HoldOptions{}, "k").wantError("unsupported")

		q.announce(production, false)
		h := l.holdKeys(b, HoldOptions{}, "k")
		p.wantClosed(true)
		p = leader.session(leaderReady)
		p.announce(production, true)
		p.grantClaim(wire.Fields{})
		h.wantWorking(true)
	})
}

func TestTheLevelOfANodeThatDoesNotServeMeansNothing(t *testing.T) {
	for _, ready := range []wire.Reply{singleReady, leaderIs("node-2:5225")} {
		inLab(t, func(l *lab) {
			n := l.node(testAddr)
			b := l.broker()
			p := n.session(ready)
			p.state = &wire.Fields{Level: 1}
			p.settle()
			h := l.holdKeys(b, hourly, "k")
			p.settle()
			h.wantPending()
			p.announce(production, true)
			p.grantClaim(wire.Fields{})
			h.wantWorking(true)
		})
	}
}

func TestAServerThatIsTooOldIsRefusedUntilItIsUpgraded(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, p := l.open()
		p.tooOld = true
		h := l.holdKeys(b, HoldOptions{}, "k")
		p.wantNoRequests()
		p.wantClosed(true)
		for _, err := range []error{h.join().err, l.acquire(b, "k", time.Minute).join().err} {
			if !errors.Is(err, ErrConfig) || !errors.Is(err, ErrUnsupported) {
				l.Errorf("got %v, want ErrConfig and ErrUnsupported", err)
			}
			wantText(l, err, "the server is too old")
		}

		p = n.extendedSession()
		a := l.acquire(b, "k", time.Minute)
		p.send(grant(p.acquire("k"), 7))
		a.wantTicket()
	})
}

func TestInvalidCooldowns(t *testing.T) {
	inLab(t, func(l *lab) {
		b := l.broker(l.realCluster().expose(""))
		ticket := l.acquire(b, "k", 0).wantTicket()
		for _, d := range []time.Duration{-1, wire.MaxCooldown + 1} {
			l.holdKeys(b, HoldOptions{Cooldown: d}, "k").wantError("unsupported duration")
			l.holdKeys(b, HoldOptions{Minimum: d}, "k").wantError("unsupported duration")
			wantKinds(l, ticket.ReleaseWith(l.Context(), ReleaseOptions{Cooldown: d}), "unsupported duration")
		}
		wantKinds(l, ticket.ReleaseWith(l.Context(), ReleaseOptions{Cooldown: wire.MaxCooldown}))
	})
}

func TestFailureEndsOnlyItsCall(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.openExtended()
		h := l.holdKeys(b, HoldOptions{}, "k")
		r := l.begin(func(ctx context.Context, a *attempt) { a.err = b.ReleaseWith(ctx, "l", 1, ReleaseOptions{Cooldown: 1}) })
		p.send(extended(answer(wire.OpFailed, p.next()), wire.Fields{Code: "new"}), extended(answer(wire.OpFailed, p.next()), wire.Fields{Code: wire.CodeLevel}))
		h.wantError("protocol violation")
		r.wantError("unsupported")
		p.wantClosed(false)
	})
}

func TestHoldJoinsTheSpanOfItsContextWithoutAnySetup(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.openExtended()
		parent := trace.NewSpanContext(trace.SpanContextConfig{TraceID: trace.TraceID{1}, SpanID: trace.SpanID{2}, TraceFlags: 1})
		a := l.begin(func(ctx context.Context, a *attempt) {
			ctx = trace.ContextWithSpanContext(ctx, parent)
			a.err = b.Hold(ctx, []string{"k"}, HoldOptions{}, func(context.Context, []*Ticket) error { return nil })
		})
		acquire := p.acquire("k")
		p.send(extended(grant(acquire, 7), wire.Fields{}))
		release := p.release("k", 7)
		p.send(extended(answer(wire.OpRelease, release), wire.Fields{}))
		a.wantError()
		for _, r := range []wire.Request{acquire, release} {
			if want := (wire.Trace{0: 1, 16: 2, 24: 1}); r.Ext.Trace != want {
				l.Errorf("%c: got the trace %x, want %x", r.Op, r.Ext.Trace, want)
			}
		}
	})
}

func TestAcquireAndReleaseCarryTheTrace(t *testing.T) {
	const parent = "00-0102030405060708090a0b0c0d0e0f10-1112131415161718-"
	for _, test := range []struct {
		header string
		sent   bool
	}{{parent + "01", true}, {parent + "00", true}, {"invalid", false}} {
		inLab(t, func(l *lab) {
			n := l.node(testAddr)
			b := l.broker()
			a := l.begin(func(ctx context.Context, a *attempt) {
				a.ticket, a.err = b.Acquire(WithTraceParent(ctx, test.header), "k", time.Second, time.Second, 0)
			})
			p := n.extendedSession()
			acquire := p.acquire("k")
			p.send(grant(acquire, 7))
			go a.wantTicket().Close()
			for _, r := range []wire.Request{acquire, p.release("k", 7)} {
				if (r.Ext != nil) != test.sent || test.sent && (r.Ext.Claim != wire.Claim{} || fmt.Sprintf("00%x", r.Ext.Trace) != strings.ReplaceAll(test.header, "-", "")) {
					l.Errorf("%+v: got %c with %+v", test, r.Op, r.Ext)
				}
			}
		})
	}
}
