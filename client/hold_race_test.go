package client

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// These tests cover Hold when several events happen at the same time.

// The caller may be paused anywhere between the grant and its work. When the lock is released or
// lost, the context of the work must have ended.
func TestWorkNeverOutlastsItsLock(t *testing.T) {
	events := map[string]func(l *lab, b *Broker, p *peer){
		"the broker is closed": func(l *lab, b *Broker, p *peer) {
			l.begin(closeOf(b))
		},
		"the server loses its locks": func(*lab, *Broker, *peer) {},
	}
	for name, event := range events {
		for reading := range 12 {
			t.Run(fmt.Sprintf("%s, reading %d", name, reading+1), func(t *testing.T) {
				inLab(t, func(l *lab) {
					b, _, p := l.open()
					working := make(chan context.Context, 1)
					h := l.begin(func(ctx context.Context, a *attempt) {
						a.err = b.Hold(ctx, []string{"job"}, HoldOptions{Lease: 10 * time.Second}, func(ctx context.Context, _ []*Ticket) error {
							working <- ctx
							select {
							case <-ctx.Done():
							case <-time.After(15 * time.Second): // a renewal would have detected the loss
								t.Error("the work's context did not end")
							}
							return nil
						})
					})
					r := p.acquire("job")
					l.pauseAfter(reading+1, 8*time.Second)
					p.send(grant(r, 7))
					synctest.Wait()
					event(l, b, p)
					for end := time.Now().Add(30 * time.Second); time.Now().Before(end); l.sleep(100 * time.Millisecond) {
						for p.pendingRequests() > 0 {
							r := p.next()
							if r.Op == wire.OpRelease && len(working) > 0 {
								if ctx := <-working; ctx.Err() == nil {
									t.Error("the lock was released before the work's context ended")
								}
							}
							switch r.Op {
							case wire.OpRelease:
								p.send(answer(wire.OpRelease, r))
							case wire.OpRenew:
								p.send(answer(wire.OpNotCurrent, r))
							case wire.OpAcquire:
								p.send(answer(wire.OpTimeout, r))
							}
						}
					}
					h.cancel()
				})
			})
		}
	}
}

// A single server that restarts loses its locks. Another client may have held the lock.
func TestHoldReportsLossDetectedByRelease(t *testing.T) {
	for _, result := range []error{nil, errors.New("disk full")} {
		inLab(t, func(l *lab) {
			b, _, p := l.open()
			h := l.holdKeys(b, HoldOptions{}, "a", "b")
			p.send(grant(p.acquire("a"), 7))
			p.send(grant(p.acquire("b"), 8))
			<-h.started
			h.finish <- result
			for range 2 {
				r := p.next()
				op := wire.OpRelease
				if r.Key == "b" {
					op = wire.OpNotCurrent
				}
				p.send(answer(op, r))
			}
			h.wantError("lost", "not current")
			if result != nil {
				wantText(l, h.err, "disk full")
			}
		})
	}
}

// One node may reject the token while tokens are rotated. This says nothing about the lock, and
// the other nodes may be electing a leader.
func TestHoldContinuesIfOnlyOneNodeRejectsToken(t *testing.T) {
	for _, try := range []bool{false, true} {
		inLab(t, func(l *lab) {
			l.cleanup(func() { l.sleep(time.Second) }) // rejectToken needs time to return
			l.node("a:1").auto = rejectToken
			b := l.broker(func(c *Config) { c.Addrs = []string{"a:1", "b:1"} })
			h := l.holdKeys(b, HoldOptions{Try: try}, "job")
			l.sleep(20 * time.Second)
			h.attempt.wantPending()
			p := l.node("b:1").session(leaderIs("b:1"))
			for h.ctx == nil {
				p.send(grant(p.acquire("job"), 7))
				synctest.Wait()
			}
		})
	}
}

func TestHoldPausesBetweenImmediateTimeouts(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		l.holdKeys(b, HoldOptions{Wait: 10 * time.Second}, "job")
		attempts := 0
		for end := time.Now().Add(11 * time.Second); time.Now().Before(end); l.sleep(time.Millisecond) {
			for p.pendingRequests() > 0 {
				if r := p.next(); r.Op == wire.OpAcquire {
					attempts++
					p.send(answer(wire.OpTimeout, r))
				}
			}
		}
		wantBetween(l, "acquires", time.Duration(attempts), 5, 30)
	})
}

// The wait may end between two keys.
func TestHoldWaitIsSharedByAllKeys(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		h := l.holdKeys(b, HoldOptions{Wait: time.Second}, "a", "b")
		r := p.acquire("a")
		l.sleep(time.Second - time.Nanosecond)
		l.pauseAfter(3, time.Nanosecond)
		p.send(grant(r, 7))
		p.send(answer(wire.OpRelease, p.release("a", 7)))
		h.wantError("timeout")
		h.wantTook(time.Second)
	})
}

// A firewall may drop a connection silently. The client closes a silent session only after 10 s,
// when most of the lease is over.
func TestDeadConnectionDoesNotLoseLock(t *testing.T) {
	for _, lease := range []time.Duration{3 * time.Second, DefaultHoldLease} {
		inLab(t, func(l *lab) {
			b, n, p := l.open()
			h := l.holdKeys(b, HoldOptions{Lease: lease}, "job")
			p.send(grant(p.acquire("job"), 7))
			<-h.started
			l.answerRenewals(p, time.Minute)
			waiting := l.acquire(b, "other", time.Minute)
			p2 := n.session(singleReady) // p answers nothing from now on
			l.answerRenewals(p2, time.Minute)
			wantKinds(l, h.ctx.Err())
			waiting.wantError("indeterminate")
			if dials := n.dialCount(); dials != 2 {
				l.Errorf("connections: got %d, want 2", dials)
			}
		})
	}
}

func TestHangingServerIsDialedFourTimesPerSecondAtMost(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, p := l.open()
		h := l.holdKeys(b, HoldOptions{Lease: 9 * time.Second}, "job")
		p.send(grant(p.acquire("job"), 7))
		<-h.started
		n.set(func(n *fakeNode) { n.refuse = true })
		<-h.ctx.Done()
		wantBetween(l, "dials", time.Duration(n.dialCount()), 10, 24)
	})
}

// The first attempt of its release may have freed the lock.
func TestLockReleasedByWorkIsNotReportedAsLost(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, p := l.open()
		h := l.begin(func(ctx context.Context, a *attempt) {
			a.err = b.Hold(ctx, []string{"job"}, HoldOptions{}, func(ctx context.Context, locks []*Ticket) error {
				wantKinds(l, locks[0].Release(ctx), "not current", "indeterminate")
				return nil
			})
		})
		p.send(grant(p.acquire("job"), 7))
		p.release("job", 7)
		p.c.Close()
		p = n.session(singleReady)
		p.send(answer(wire.OpNotCurrent, p.release("job", 7)))
		wantKinds(l, h.join().err)
	})
}
