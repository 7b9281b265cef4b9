package client

import (
	"sync/atomic"
	"testing"
	"time"
)

func TestAMismatchEndsAnEndlessWaitUntilItIsCorrected(t *testing.T) {
	inLab(t, func(l *lab) {
		n := l.node(testAddr)
		n.auto = func(p *peer) { p.raw("220 mail ESMTP\n") }
		b, began := l.broker(), time.Now()
		h := l.holdKeys(b, HoldOptions{}, "k")
		h.wantError("not connected", "bad configuration")
		wantText(l, h.err, testAddr, "not a challenge")
		wantBetween(l, "the wait", time.Since(began), 0, time.Second)
		wantKinds(l, b.WaitReady(l.Context()), "not connected", "bad configuration")

		n.set(func(n *fakeNode) { n.auto = grantEverything(singleReady) })
		l.sleep(backoffLongest)
		l.acquire(b, "k", time.Second).wantTicket().Close()
	})
}

func TestAMismatchOfSomeNodesEndsNoWait(t *testing.T) {
	wrong := func(p *peer) { p.raw("220 mail ESMTP\n") }
	t.Run("behind a load balancer", func(t *testing.T) {
		inLab(t, func(l *lab) {
			var dials atomic.Int64
			l.node(testAddr).auto = func(p *peer) {
				if dials.Add(1) < maxMismatches {
					wrong(p)
				} else {
					grantEverything(singleReady)(p)
				}
			}
			l.acquire(l.broker(), "k", 5*time.Second).wantTicket().Close()
		})
	})
	t.Run("beside a node that is down", func(t *testing.T) {
		inLab(t, func(l *lab) {
			l.node("a:1").auto = wrong
			l.node("b:1").refuse = true
			b := l.broker(func(c *Config) { c.Addrs = []string{"a:1", "b:1"} })
			l.holdKeys(b, HoldOptions{Wait: time.Minute}, "k").wantError("timeout", "not connected")
		})
	})
}
