package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// answering serves a session. It answers acquires with op, and confirms renewals and releases.
func answering(op wire.Op) func(*peer) {
	return func(p *peer) {
		p.challengeAny()
		p.send(singleReady)
		for r, ok := p.read(); ok; r, ok = p.read() {
			switch {
			case r.Op == wire.OpRenew || r.Op == wire.OpRelease:
				p.send(answer(r.Op, r))
			case r.Op == wire.OpAcquire && op == wire.OpAcquire:
				p.send(grant(r, r.Owner))
			case r.Op == wire.OpAcquire && op != wire.OpEmpty:
				p.send(answer(op, r))
			}
		}
	}
}

func TestErrHeldOnlyIfServerSaysSo(t *testing.T) {
	servers := map[string]func(*peer){
		"held": answering(wire.OpTimeout), "full": answering(wire.OpBusy), "silent": answering(wire.OpEmpty), "none": nil,
	}
	for name, serve := range servers {
		for _, options := range []HoldOptions{{Try: true}, {Wait: 2500 * time.Millisecond}} {
			inLab(t, func(l *lab) {
				l.node(testAddr).set(func(n *fakeNode) { n.auto, n.refuse = serve, serve == nil })
				err := l.holdKeys(l.broker(), options, "job").join().err
				if !errors.Is(err, ErrTimeout) || errors.Is(err, ErrHeld) != (name == "held") {
					l.Errorf("server %s, %+v: got %v", name, options, err)
				}
			})
		}
	}
}

func TestNestedHoldFailsAtOnce(t *testing.T) {
	inLab(t, func(l *lab) {
		l.node(testAddr).set(func(n *fakeNode) { n.auto = answering(wire.OpAcquire) })
		b := l.broker()
		outer := l.holdKeys(b, HoldOptions{}, "a", "b")
		<-outer.started
		hold := func(ctx context.Context, b *Broker, keys ...string) error {
			return b.Hold(ctx, keys, HoldOptions{Try: true}, func(context.Context, []*Ticket) error { return nil })
		}
		want := func(what string, got, want error) {
			if !errors.Is(got, want) || errors.Is(got, ErrTimeout) {
				l.Errorf("%s: got %v, want %v", what, got, want)
			}
		}
		want("the same key", hold(outer.ctx, b, "c", "b"), ErrNested)
		want("the ticket's context", hold(outer.locks[0].Context(), b, "a"), ErrNested)
		want("two levels", b.Hold(outer.ctx, []string{"c"}, HoldOptions{}, func(ctx context.Context, _ []*Ticket) error {
			return hold(ctx, b, "a")
		}), ErrNested)
		want("another key", hold(outer.ctx, b, "c"), nil)
		want("other servers", hold(outer.ctx, l.broker(), "a"), nil)
		want("a detached context", hold(context.WithoutCancel(outer.ctx), b, "a"), nil)
		want("release", outer.locks[0].Release(outer.ctx), nil)
		want("a released key", hold(outer.ctx, b, "a"), nil)
	})
}

func TestRenewalFollowsOutageAtOnce(t *testing.T) {
	for _, kind := range []struct{ closed, hang bool }{{true, false}, {true, true}, {false, false}, {false, true}} {
		for start := time.Duration(0); start < 5*time.Second; start += 330 * time.Millisecond {
			t.Run(fmt.Sprintf("%+v/%s", kind, start), func(t *testing.T) {
				inLab(t, func(l *lab) {
					b, n, p := l.open()
					h := l.holdKeys(b, HoldOptions{}, "job")
					p.send(grant(p.acquire("job"), 7))
					<-h.started
					l.answerRenewals(p, 5*time.Second+start)
					n.set(func(n *fakeNode) { n.refuse, n.hang = !kind.hang, kind.hang })
					if kind.closed {
						p.c.Close()
					}
					l.sleep(h.locks[0].Remaining() - 3*time.Second) // at least 7 s
					n.set(func(n *fakeNode) { n.refuse, n.hang, n.auto = false, false, answering(wire.OpAcquire) })
					l.sleep(redialInterval + 2*backoffFirst + 10*time.Millisecond)
					wantBetween(l, "lease", h.locks[0].Remaining(), 14*time.Second, 15*time.Second)
					if dials := n.dialCount(); dials > 80 {
						l.Errorf("%d dials, want at most ten a second", dials)
					}
				})
			})
		}
	}
}

func TestLossNamesRevokedToken(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, p := l.open()
		h := l.holdKeys(b, HoldOptions{}, "job")
		p.send(grant(p.acquire("job"), 7))
		<-h.started
		rejection := wire.Reply{Op: wire.OpError, Text: string(wire.AuthFailed)}
		n.set(func(n *fakeNode) { n.auto = func(p *peer) { p.challengeAny(); p.send(rejection) } })
		p.send(rejection)
		<-h.ctx.Done()
		h.finish <- nil
		h.wantError("lost", "not current")
		wantText(l, h.err, "no longer accepts the client token")
		wantKinds(l, b.WaitReady(h.ctx), "authentication refused")
	})
}

func TestALossIsLoggedOnceWhileTheWorkGoesOn(t *testing.T) {
	for _, forCommand := range []bool{false, true} {
		inLab(t, func(l *lab) {
			var log bytes.Buffer
			b, _, p := l.open(func(c *Config) {
				c.Logger = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelError}))
			})
			want := 1
			ctx := l.Context()
			if forCommand {
				want, ctx = 0, clienthook.WithStart(ctx, &clienthook.Start{})
			}
			wantLogged := func() {
				synctest.Wait()
				if got := strings.Count(log.String(), `msg="lock was lost" key=job`); got != want {
					l.Errorf("got %d messages, want %d: %s", got, want, &log)
				}
			}

			finish := make(chan error)
			call := l.begin(func(_ context.Context, a *attempt) {
				a.err = b.Hold(ctx, []string{"job"}, HoldOptions{}, func(context.Context, []*Ticket) error { return <-finish })
			})
			p.send(grant(p.acquire("job"), 7))
			l.sleep(DefaultHoldLease)
			wantLogged()
			close(finish)
			call.wantError("lost", "not current")
			wantLogged()
		})
	}
}

func TestHoldErrorHasTheTimeOfAllAttempts(t *testing.T) {
	inLab(t, func(l *lab) {
		l.node(testAddr).set(func(n *fakeNode) { n.refuse = true })
		h := l.holdKeys(l.broker(), HoldOptions{Try: true}, "job")
		l.sleep(2 * tryTimeout)
		h.join()
		if e, ok := errors.AsType[*callError](h.err); !ok || e.took < h.took-holdRetryLongest || e.took > h.took {
			l.Fatalf("after %s: %v", h.took, h.err)
		}
	})
}

func TestWorkWithoutAScheduleMayReleaseItsOwnLock(t *testing.T) {
	inCluster(t, func(l *lab, _ *cluster, b *Broker) {
		for _, o := range []HoldOptions{{}, {Cooldown: time.Minute}} {
			err := b.Hold(l.Context(), []string{"k"}, o, func(ctx context.Context, locks []*Ticket) error {
				return locks[0].ReleaseWith(context.WithoutCancel(ctx), ReleaseOptions{Cooldown: o.Cooldown})
			})
			wantKinds(l, err)
		}
	})
}
