package client

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

func TestWaitersKeepTheirOrder(t *testing.T) {
	for name, event := range map[string]func(*cluster){
		"ten minutes": func(c *cluster) { c.l.sleep(10 * time.Minute) },
		"leader kill": func(c *cluster) { c.leader.kill(); c.l.sleep(time.Second); c.elect(0) },
		"drain":       func(c *cluster) { c.leader.service.Drain(); c.l.sleep(2 * time.Second); c.elect(0) },
	} {
		for _, prefix := range []string{"", "forwarded-"} {
			t.Run(prefix+name, func(t *testing.T) {
				inLab(t, func(l *lab) {
					c := l.realCluster()
					addrs := c.expose(prefix)
					var holds []*holdCall
					for range 8 {
						holds = append(holds, l.holdKeys(l.broker(addrs), HoldOptions{}, "k"))
						l.sleep(40 * time.Second)
					}
					event(c)
					for _, h := range holds {
						h.succeed()
						l.sleep(50 * time.Millisecond)
					}
				})
			})
		}
	}
}

func TestHoldRecoversASwallowedGrant(t *testing.T) {
	for _, o := range []HoldOptions{{}, {Try: true}, {Try: true, Minimum: time.Hour}} {
		inLab(t, func(l *lab) {
			c := l.realCluster()
			b := l.broker(c.expose(""))
			l.sleep(time.Second)
			c.leader.mute.Store(true)
			h := l.holdKeys(b, o, "k")
			h.wantWorking(false)
			c.leader.kill()
			l.sleep(time.Second)
			c.elect(0)
			h.wantWorking(true)
			if lock := h.locks[0]; lock.Token() != 1 || lock.Remaining() != DefaultHoldLease {
				l.Fatalf("got token %d for %s, want the first grant with a new lease", lock.Token(), lock.Remaining())
			}
			h.succeed()
		})
	}
}

func TestGivingUpFreesASwallowedGrant(t *testing.T) {
	inLab(t, func(l *lab) {
		c := l.realCluster()
		b := l.broker(c.expose(""))
		l.sleep(time.Second)
		c.leader.mute.Store(true)
		h := l.holdKeys(b, HoldOptions{Wait: time.Second, Minimum: time.Hour}, "k")
		c.leader.kill()
		h.wantError("timeout", "not connected")
		c.elect(0)
		l.wantFree(b, "k", true)
	})
}

// extendedSession is session for a single server that answers the hello at once.
func (n *fakeNode) extendedSession() *peer {
	p := n.session(singleReady)
	p.state = &wire.Fields{Level: wire.BaseLevel, Serving: true}
	p.pendingRequests()
	return p
}

func (l *lab) openExtended(change ...func(*Config)) (*Broker, *fakeNode, *peer) {
	n := l.node(testAddr)
	b := l.broker(change...)
	return b, n, n.extendedSession()
}

func extended(r wire.Reply, x wire.Fields) wire.Reply {
	r.Ext = &x
	return r
}

func TestResendHasAttemptStampAndWaitedTime(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, p := l.openExtended()
		began := time.Now()
		l.holdKeys(b, HoldOptions{}, "k")
		first := p.acquire("k")
		p.send(extended(answer(wire.OpQueued, first), wire.Fields{Stamp: wire.Stamp{7}}))
		l.answerProbes(p, time.Minute)
		p.c.Close()
		x := n.extendedSession().acquire("k").Ext
		if x.Claim != first.Ext.Claim || x.Attempt != 2 || x.Stamp != (wire.Stamp{7}) || x.Wait != wire.MaxLongWait {
			l.Fatalf("got %+v after %+v", x, first.Ext)
		}
		wantBetween(l, "waited", x.Waited, time.Since(began), time.Since(began)+time.Millisecond)
	})
}

// Otherwise the server would blame a holder for a wait that was mostly an outage.
func TestAFirstAttemptSaysHowLongItHasWaitedForALeader(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, p := l.openExtended()
		p.c.Close()
		l.sleep(time.Millisecond)
		began := time.Now()
		l.holdKeys(b, HoldOptions{}, "k")
		l.sleep(time.Second)
		x := n.extendedSession().acquire("k").Ext
		if x.Attempt != 1 {
			l.Fatalf("got %+v", x)
		}
		wantBetween(l, "waited", x.Waited, time.Since(began), time.Since(began)+time.Millisecond)
	})
}

// A release would end the grant of the later attempt, and the key would get a second holder.
func TestGrantOfAnEarlierAttemptIsNeverReleased(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.openExtended()
		h := l.holdKeys(b, HoldOptions{Try: true}, "k")
		first := p.acquire("k")
		p.cancelled(first)
		second := p.acquire("k")
		p.send(extended(grant(first, 7), wire.Fields{}))
		h.wantWorking(false)
		p.send(extended(grant(second, 7), wire.Fields{}))
		h.wantWorking(true)
		p.wantNoRequests()
	})
}

func TestGrantBehindTheEndOfASessionIsNeverReleased(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, p := l.openExtended()
		l.holdKeys(b, HoldOptions{}, "k")
		p.send(wire.Reply{Op: wire.OpError, Text: string(wire.NotActive)}, extended(grant(p.acquire("k"), 7), wire.Fields{}))
		p = n.extendedSession()
		p.acquire("k")
		p.wantNoRequests()
	})
}

func TestGrantThatCrossesACancelCancelsTheClaim(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.openExtended()
		h := l.holdKeys(b, HoldOptions{}, "k")
		a := p.acquire("k")
		h.cancel()
		p.cancelled(a)
		p.send(extended(grant(a, 7), wire.Fields{}))
		if r := p.next(); r.Op != wire.OpCancel || r.Ext.Claim != a.Ext.Claim {
			l.Fatalf("got %+v, want the cancel of the claim", r)
		}
		h.wantWorking(false)
		began := time.Now()
		b.Close()
		wantBetween(l, "Close without an answer", time.Since(began), closeCancelTimeout, closeCancelTimeout+minSweepInterval)
	})
}

// Both attempts have the same claim, so a T shows that another client holds the lock.
func TestHeldAfterALostAttempt(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, p := l.openExtended()
		h := l.holdKeys(b, HoldOptions{Try: true}, "k")
		p.acquire("k")
		p.c.Close()
		p = n.extendedSession()
		p.send(answer(wire.OpTimeout, p.acquire("k")))
		h.wantError("held", "timeout")
		p.wantNoRequests()
	})
}

func TestEndlessWaitersTakeTurnsWithOtherAcquires(t *testing.T) {
	inLab(t, func(l *lab) {
		addrs := l.realCluster().expose("")
		b := l.broker(addrs, func(c *Config) { c.MaxPending = 1 })
		holder := l.holdKeys(b, HoldOptions{}, "k")
		first := l.holdKeys(b, HoldOptions{}, "k")
		l.holdKeys(l.broker(addrs), HoldOptions{}, "k")
		other := l.holdKeys(b, HoldOptions{}, "free")
		l.sleep(maxPlainWait + 2*time.Second)
		other.succeed()
		holder.succeed()
		first.succeed()
	})
}

func TestWaitersLeaveConnectionsForHolders(t *testing.T) {
	inLab(t, func(l *lab) {
		c := l.realCluster()
		addrs := c.expose("")
		var holds []*holdCall
		for range 40 {
			b := l.broker(addrs)
			h := l.holdKeys(b, HoldOptions{Wait: 5 * time.Minute}, "k")
			holds = append(holds, h)
			go func() { <-h.done; b.Close() }() // its process ends
		}
		for range 60 {
			l.sleep(time.Second + 1)
			for _, m := range c.members {
				if n := m.server.Stats().Connections; n > 18 {
					l.Fatalf("%s has %d of 20 connections", m.addr, n)
				}
			}
		}
		for _, h := range holds {
			h.finish <- nil
		}
		for _, h := range holds {
			h.wantError()
		}
	})
}

func TestHolderStaysConnectedToACrowdedServer(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.openExtended()
		l.holdKeys(b, HoldOptions{}, "a", "b")
		p.send(extended(grant(p.acquire("a"), 1), wire.Fields{}))
		p.send(extended(answer(wire.OpBusy, p.acquire("b")), wire.Fields{Code: wire.CodeCrowded}))
		p.wantClosed(false)
	})
}

// A new leader lets claims wait for a moment. That must not look like a holder, or a job would be skipped.
func TestFreeKeyIsNotHeldRightAfterAnElection(t *testing.T) {
	inLab(t, func(l *lab) {
		c := l.realCluster()
		b := l.broker(c.expose(""))
		c.elect(0)
		h := l.holdKeys(b, HoldOptions{Wait: 20 * time.Millisecond}, "k")
		l.sleep(time.Second)
		h.succeed()
		l.wantFree(b, "k", true)
	})
}

// The acquire of a free key may be stuck behind a slow commit when the client cancels it.
func TestCancelledClaimIsHeldOnlyIfItWasQueued(t *testing.T) {
	for queued, want := range map[bool][]string{true: {"held", "timeout"}, false: {"timeout"}} {
		inLab(t, func(l *lab) {
			b, _, p := l.openExtended()
			h := l.holdKeys(b, HoldOptions{Wait: time.Second}, "k")
			a := p.acquire("k")
			if queued {
				p.send(extended(answer(wire.OpQueued, a), wire.Fields{}))
			}
			p.cancelled(a)
			p.send(extended(answer(wire.OpTimeout, a), wire.Fields{}))
			h.wantError(want...)
		})
	}
}

// answerProbes advances the fake time while p answers probes.
func (l *lab) answerProbes(p *peer, d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		l.sleep(min(time.Second, time.Until(end)))
		p.pendingRequests()
	}
}

// Otherwise, a lock whose work never started would stay held for its minimum.
func TestGivingUpFreesAGrantThatArrivedAfterItsLease(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.openExtended()
		h := l.holdKeys(b, HoldOptions{Try: true, Lease: time.Second, Minimum: time.Hour}, "k")
		r := p.acquire("k")
		l.sleep(2 * time.Second)
		p.send(replyTo(wire.OpAcquire, r))
		h.wantPending()
		h.cancel()
		if got := p.next(); got.Op != wire.OpCancel || got.Ext == nil || got.Ext.Claim != r.Ext.Claim {
			l.Fatalf("got %+v, want the cancel of the claim", got)
		}
	})
}
