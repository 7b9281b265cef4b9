package client

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

func TestALossBlamesAnAdminOnlyIfTheServerDoes(t *testing.T) {
	for code, want := range map[string]string{
		wire.CodeGracePeriod: "because it began a grace period after a crash",
		wire.CodeForced:      "an admin released",
		"":                   "gave no reason",
	} {
		inLab(t, func(l *lab) {
			b, _, p := l.openExtended()
			h := l.holdKeys(b, HoldOptions{}, "k")
			p.grantClaim(wire.Fields{})
			p.send(extended(answer(wire.OpNotCurrent, p.renewal("k", 7)), wire.Fields{Code: code}))
			<-h.ctx.Done()
			h.finish <- nil
			wantText(l, h.join().err, want)
			if strings.Contains(h.err.Error(), "admin") != (code == wire.CodeForced) {
				l.Errorf("code %q: got %v", code, h.err)
			}
			if code == wire.CodeGracePeriod {
				wantKinds(l, h.err, "lost", "not current", "grace period")
				wantKinds(l, h.locks[0].Release(l.Context()), "not current", "grace period")
			}
		})
	}
}

func TestAnAdminsReleaseOfTwoKeysWaitsForWorkThatWasCutOff(t *testing.T) {
	inCluster(t, func(l *lab, c *cluster, b *Broker) {
		h := l.holdKeys(b, HoldOptions{}, "j", "k")
		h.wantWorking(true)
		for _, lock := range h.locks {
			_, err := c.leader.service.Evict(lock.Key(), lock.Token())
			wantKinds(l, err)
		}
		l.sleep(DefaultHoldLease / 2) // both renewals have been refused
		h.finish <- fmt.Errorf("request: %w", context.Canceled)
		h.join()
		l.wantFree(b, "j", false)
		l.wantFree(b, "k", false)
	})
}

func TestAHandleGivesUpAKeyWhoseRefusalComesSecond(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.openExtended()
		locked := make(chan *Handle)
		go func() { locked <- l.lock(b, NoMaximum, "j", "k") }()
		p.send(grant(p.acquire("j"), 6))
		p.send(grant(p.acquire("k"), 7))
		h := <-locked
		for _, renewal := range []wire.Request{p.next(), p.next()} {
			p.send(extended(answer(wire.OpNotCurrent, renewal), wire.Fields{Code: wire.CodeForced}))
			p.settle()
		}

		go h.Release()
		for range 2 {
			release := p.next()
			if release.Ext == nil || !release.Ext.GaveUp {
				l.Errorf("got %+v", release)
			}
			p.send(answer(wire.OpRelease, release))
		}
	})
}

// The server closes the connection of a process that was silent for the whole lease of an expired lock.
func TestAProcessThatWakesUpResendsItsWaitersWithTheirPlaces(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, p := l.openExtended()
		l.holdKeys(b, HoldOptions{}, "k")
		p.grantClaim(wire.Fields{})
		places := map[wire.Claim]wire.Stamp{}
		for i := range 3 {
			l.holdKeys(b, HoldOptions{}, "k")
			r := p.acquire("k")
			places[r.Ext.Claim] = wire.Stamp{byte(i + 1)}
			p.send(extended(answer(wire.OpQueued, r), wire.Fields{Stamp: places[r.Ext.Claim]}))
		}
		l.jumpAhead(b, time.Minute)
		p.c.Close()

		p = n.extendedSession()
		for len(places) > 0 {
			r := p.acquire("k")
			if place, isKnown := places[r.Ext.Claim]; !isKnown || r.Ext.Stamp != place {
				l.Fatalf("got %+v", r.Ext)
			}
			delete(places, r.Ext.Claim)
		}
	})
}

func TestAProcessThatLetsALockExpireKeepsItsWaiters(t *testing.T) {
	for name, neglect := range map[string]func(*lab, *Broker){
		"Acquire":                 func(l *lab, b *Broker) { l.acquireFor(b, "k", 0, 2*time.Second, 0).wantTicket() },
		"a handle at its maximum": func(l *lab, b *Broker) { l.lock(b, time.Second, "k") },
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(l *lab, _ *cluster, b *Broker) {
				neglect(l, b)
				basic := l.acquire(b, "k", time.Minute) // it couldn't be resent
				claimed := l.holdKeys(b, HoldOptions{}, "k")
				wantKinds(l, basic.wantTicket().Close())
				claimed.succeed()
			})
		})
	}
}
