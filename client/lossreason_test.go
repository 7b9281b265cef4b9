package client

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/bootclock"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// With this lease, a renewal is due after 1.7 to 2 s, and Hold gives up after 5.7 s.
const lossLease = 6 * time.Second

var diagnosingState = &wire.Fields{Serving: true, Level: wire.BaseLevel, Origin: 1, Life: 1, Generation: 1}

// reply answers an extended request, and lets the client read that.
func (p *peer) reply(op wire.Op, r wire.Request) {
	p.send(extended(answer(op, r), wire.Fields{}))
	synctest.Wait()
}

// holdRenewed starts a Hold of "k", and returns right after its first renewal.
func (l *lab) holdRenewed(b *Broker, p *peer) *holdCall {
	p.state = diagnosingState
	h := l.holdKeys(b, HoldOptions{Lease: lossLease}, "k")
	p.grantClaim(wire.Fields{})
	p.reply(wire.OpRenew, p.renewal("k", 7))
	return h
}

// wantLoss checks that the next release gives its lock up for a reason that has lasted from least to most.
func (p *peer) wantLoss(reason wire.Loss, least, most time.Duration) wire.Request {
	p.l.Helper()
	r := p.next()
	for r.Op != wire.OpRelease {
		r = p.next()
	}
	x := r.Ext
	if x == nil || !x.GaveUp {
		p.l.Fatalf("the release doesn't give its lock up: %+v", x)
	}
	if x.Loss != reason || x.LossTime < least || x.LossTime > most {
		p.l.Fatalf("got %q for %v, want %q for %v to %v", x.Loss, x.LossTime, reason, least, most)
	}
	return r
}

func TestAReleaseSaysWhyTheLeaseRanOut(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		lose        func(*lab, *Broker, *peer)
		want        wire.Loss
		least, most time.Duration
	}{
		"the server is silent": {func(*lab, *Broker, *peer) {}, wire.LossNoAnswer, 3700 * ms, 4000 * ms},
		"a short standstill during the silence": {func(l *lab, b *Broker, _ *peer) {
			l.sleep(2 * time.Second)
			l.jumpAhead(b, 1200*ms)
		}, wire.LossNoAnswer, 3700 * ms, 4300 * ms},
		"many short standstills during the silence": {func(l *lab, b *Broker, p *peer) {
			p.renewal("k", 7)
			for range 3 {
				l.sleep(1050 * ms)
				l.jumpAhead(b, 200*ms)
			}
		}, wire.LossNoAnswer, 3700 * ms, 4300 * ms},
		"a long standstill after the loss": {func(l *lab, b *Broker, _ *peer) {
			l.sleep(5800 * ms)
			l.jumpAhead(b, time.Hour)
		}, wire.LossNoAnswer, 3700 * ms, 4000 * ms},
		"a standstill before the last renewal": {func(l *lab, b *Broker, p *peer) {
			l.jumpAhead(b, 5*time.Second)
			p.reply(wire.OpRenew, p.renewal("k", 7))
		}, wire.LossNoAnswer, 3700 * ms, 4300 * ms},
		"the process stands still": {func(l *lab, b *Broker, _ *peer) {
			l.jumpAhead(b, time.Minute)
		}, wire.LossStalled, 59 * time.Second, time.Minute},
		"it stands still after sending the renewal": {func(l *lab, b *Broker, p *peer) {
			p.renewal("k", 7)
			l.jumpAhead(b, time.Minute)
		}, wire.LossStalled, 59 * time.Second, time.Minute},
		"it wakes too late for an answer": {func(l *lab, b *Broker, _ *peer) {
			l.jumpAhead(b, 5500*ms)
		}, wire.LossStalled, 4500 * ms, 5500 * ms},
		"it stands still twice": {func(l *lab, b *Broker, _ *peer) {
			l.jumpAhead(b, 3600*ms)
			l.jumpAhead(b, 2000*ms)
		}, wire.LossStalled, 2600 * ms, 3600 * ms},
		"neither cause accounts for most of the time": {lose: func(l *lab, b *Broker, p *peer) {
			p.renewal("k", 7)
			l.sleep(500 * ms)
			for range 17 { // the sweeper is late for half of each
				l.jumpAhead(b, 2*pulseInterval)
			}
		}},
		"the server has ended the lock": {lose: func(l *lab, _ *Broker, p *peer) {
			r := p.renewal("k", 7)
			l.sleep(3 * time.Second)
			p.reply(wire.OpNotCurrent, r)
		}},
		"the server denies the renewal": {lose: func(_ *lab, _ *Broker, p *peer) {
			p.send(extended(answer(wire.OpFailed, p.renewal("k", 7)), wire.Fields{Code: wire.CodeDenied}))
		}},
		"the server renews another lock": {lose: func(l *lab, b *Broker, p *peer) {
			a := l.begin(func(ctx context.Context, a *attempt) {
				other, _ := b.Acquire(ctx, "other", 0, time.Minute, 0)
				<-time.After(5 * time.Second)
				a.err = other.Renew(ctx, time.Minute)
				other.Detach()
			})
			p.send(grant(p.acquire("other"), 8))
			p.renewal("k", 7)
			p.reply(wire.OpRenew, p.renewal("other", 8))
			wantKinds(l, a.join().err)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				b, _, p := l.open()
				h := l.holdRenewed(b, p)
				c.lose(l, b, p)
				<-h.ctx.Done()
				h.finish <- nil
				p.wantLoss(c.want, c.least, c.most)
			})
		})
	}
}

func TestAMachineThatHasSleptStoodStillForEachKeyOfAHold(t *testing.T) {
	inLab(t, func(l *lab) {
		b, p, sleep := l.openWithSleep()
		p.state = diagnosingState
		h := l.holdKeys(b, HoldOptions{Lease: lossLease}, "j", "k")
		p.send(extended(grant(p.acquire("j"), 6), wire.Fields{}))
		p.grantClaim(wire.Fields{})
		sleep(time.Hour)
		h.finish <- nil // before the sweeper runs again
		for range 2 {
			p.wantLoss(wire.LossStalled, time.Hour-time.Second, time.Hour)
		}
	})
}

func TestALeaseThatHasRunOutDuringAStandstillIsNotRenewed(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		l.holdRenewed(b, p)
		l.jumpAhead(b, time.Minute)
		p.wantNoRequests()
	})
}

func TestNoServerIsBlamedForALockThatTheClientNeverTriedToRenew(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		lock := l.holdRenewed(b, p).locks[0]
		now := b.clock.now()
		b.mu.Lock()
		defer b.unlock()
		if got := lock.whyUnrenewed(instant{now.mono + lossLease, now.boot + lossLease}); got != (loss{}) {
			l.Errorf("got %+v", got)
		}
	})
}

func TestAnOutageIsTheReasonUnlessTheServerRefusesTheClient(t *testing.T) {
	for name, c := range map[string]struct {
		answer      string // to the digest of each connection
		want        wire.Loss
		least, most time.Duration
	}{
		"no leader":    {"E" + string(wire.NoLeader), wire.LossNoAnswer, 3700 * time.Millisecond, 4 * time.Second},
		"wrong token":  {answer: "E" + string(wire.AuthFailed), want: wire.LossRefused},
		"wrong server": {answer: "?"},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				b, n, p := l.open()
				h := l.holdRenewed(b, p)
				n.set(func(n *fakeNode) {
					n.auto = func(p *peer) {
						p.challenge("")
						p.raw(c.answer + "\n")
						p.c.Close()
					}
				})
				p.c.Close()
				<-h.ctx.Done()
				h.finish <- nil
				n.set(func(n *fakeNode) { n.auto = nil })
				for range 2 { // a retry repeats the reason
					p = n.session(singleReady)
					p.state = diagnosingState
					p.settle()
					p.wantLoss(c.want, c.least, c.most)
					p.c.Close()
				}
			})
		})
	}
}

func TestAHandleAtItsMaximumSaysHowLongItWasHeld(t *testing.T) {
	for name, c := range map[string]struct {
		pass        func(*lab, *Broker)
		want        wire.Loss
		least, most time.Duration
	}{
		"running": {
			func(l *lab, _ *Broker) { l.sleep(5 * time.Second) }, wire.LossMaximum, 3 * time.Second, 3 * time.Second,
		},
		"frozen beyond its lease": {
			func(l *lab, b *Broker) { l.jumpAhead(b, time.Minute) }, wire.LossStalled, 59 * time.Second, time.Minute,
		},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				b, p := l.openAnswering()
				var h *Handle
				locking := l.begin(func(context.Context, *attempt) { h = l.lock(b, 2*time.Second, "j", "k") })
				p.send(extended(grant(p.acquire("j"), 6), wire.Fields{}))
				p.grantClaim(wire.Fields{})
				locking.join()
				l.sleep(time.Second)
				wantKinds(l, h.Extend(2*time.Second))
				c.pass(l, b)
				l.begin(func(context.Context, *attempt) { h.Release() })
				for range h.locks {
					p.wantLoss(c.want, c.least, c.most)
				}
			})
		})
	}
}

func TestACommandFixesTheReasonWhenItGivesUp(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		h := l.holdRenewed(b, p)
		r := p.renewal("k", 7)
		l.sleep(2 * time.Second)
		clienthook.GiveUp(h.locks[0])
		p.reply(wire.OpRenew, r)
		l.sleep(time.Second)
		clienthook.GiveUp(h.locks[0])
		h.finish <- nil
		p.wantLoss(wire.LossNoAnswer, 2*time.Second, 2*time.Second)
	})
}

// A virtual machine whose clock stopped during a pause still counts its lease as running after the server has let it
// expire. Its claim to have ended in time would hide a real overlap.
func TestACommandIsNotInTimeIfTheServerContradictsItsClock(t *testing.T) {
	for name, c := range map[string]struct {
		answer     *wire.Fields // of the reply that refuses the renewal; nil for silence
		wantInTime bool
	}{
		"no answer":             {nil, true},
		"an admin's release":    {&wire.Fields{Code: wire.CodeForced}, true},
		"a grace period":        {&wire.Fields{Code: wire.CodeGracePeriod}, false},
		"an unexplained ending": {&wire.Fields{}, false},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				b, _, p := l.open()
				h := l.holdRenewed(b, p)
				renewal := p.renewal("k", 7)
				if c.answer != nil {
					p.send(extended(answer(wire.OpNotCurrent, renewal), *c.answer))
				}
				<-h.ctx.Done()
				clienthook.EndWork(h.locks[0], bootclock.Now())
				h.finish <- nil

				release := p.next()
				for release.Op != wire.OpRelease {
					release = p.next()
				}
				if release.Ext.InTime != c.wantInTime {
					l.Errorf("got the release %+v", release.Ext)
				}
			})
		})
	}
}
