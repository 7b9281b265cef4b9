package client

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

func TestTheDefaultLeaseAgreesWithTheOtherLibraries(t *testing.T) {
	text, err := os.ReadFile("../clients/testdata/default-leases.json")
	if err != nil {
		t.Fatal(err)
	}
	var cases []struct {
		Schedule      string
		Period, Lease time.Duration
	}
	if err := json.Unmarshal(text, &cases); err != nil || len(cases) == 0 {
		t.Fatalf("%d cases: %v", len(cases), err)
	}
	for _, c := range cases {
		inCluster(t, func(l *lab, _ *cluster, b *Broker) {
			h := l.holdKeys(b, HoldOptions{Schedule: c.Schedule, OncePer: c.Period * time.Second}, "k")
			h.wantWorking(true)
			lease := c.Lease * time.Second
			wantBetween(l, "the lease", h.locks[0].Remaining(), lease-time.Second, lease)
		})
	}
}

func TestALongDefaultLeaseIsRenewedAsOftenAsAShortOne(t *testing.T) {
	inCluster(t, func(l *lab, c *cluster, b *Broker) {
		h := l.holdKeys(b, nightly, "k")
		h.wantWorking(true)
		c.stop("k")
		h.wantStopped("k", DefaultHoldLease/3)

		l.holdKeys(b, with(nightly, func(o *HoldOptions) { o.RenewAfter = time.Second }), "other").succeed()
	})
}

// succeedInOutage ends a job's work while no node serves, and waits until Hold has returned.
func (c *cluster) succeedInOutage(b *Broker, o HoldOptions, want ...string) {
	c.l.Helper()
	h := c.l.holdKeys(b, o, "k")
	h.wantWorking(true)
	c.leader.kill()
	h.finish <- nil
	c.l.sleep(ReportTimeout + releaseTimeout/2)
	h.wantError(want...)
}

func TestASuccessIsReportedWhileItCanPreventARepeat(t *testing.T) {
	for name, c := range map[string]struct {
		options HoldOptions
		failure string
		want    time.Duration
	}{
		"until the next tick":       {HoldOptions{Schedule: "*/20 * * * *"}, "not recorded", 20 * time.Minute},
		"until the period ends":     {HoldOptions{OncePer: 10 * time.Minute}, "not recorded", 10 * time.Minute},
		"until the cooldown ends":   {HoldOptions{Cooldown: 15 * time.Minute}, "no cooldown", 15 * time.Minute},
		"as long as other releases": {HoldOptions{OncePer: time.Minute}, "not recorded", backgroundReleaseTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(l *lab, servers *cluster, b *Broker) {
				pending := func() bool {
					b.mu.Lock()
					defer b.unlock()
					return b.compensations > 0
				}
				began := time.Now()
				servers.succeedInOutage(b, c.options, c.failure)
				for pending() {
					l.sleep(10 * time.Second)
				}
				wantBetween(l, "the attempts", time.Since(began), c.want, c.want+time.Minute)
			})
		})
	}
}

func TestALateSuccessCountsAndDoesNotProlongItsCooldown(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, p := l.openExtended()
		h := l.holdKeys(b, HoldOptions{Cooldown: time.Hour}, "k")
		p.send(extended(grant(p.next(), 7), wire.Fields{}))
		h.wantWorking(true)
		n.set(func(n *fakeNode) { n.refuse = true })
		p.c.Close()
		h.finish <- nil
		l.sleep(10*time.Minute + 30*time.Second)
		h.wantError("no cooldown")

		n.set(func(n *fakeNode) { n.refuse = false })
		l.sleep(backoffLongest)
		release := n.extendedSession().next()
		if release.Ext.Cooldown != 50*time.Minute || Outcome(release.Ext.Outcome) != Succeeded {
			l.Errorf("got %+v", release.Ext)
		}
	})
}

func TestAJobsReleaseSaysWhetherItsWorkEndedInTime(t *testing.T) {
	const lease = 6 * time.Second
	for name, c := range map[string]struct {
		happen     func(*lab, *Broker, *peer)
		wantInTime bool
	}{
		"nothing happens": {func(*lab, *Broker, *peer) {}, true},
		"it stops just before the lease": {func(l *lab, _ *Broker, _ *peer) {
			l.sleep(lease - time.Millisecond)
		}, true},
		"it outlasts the lease": {func(l *lab, b *Broker, _ *peer) { l.jumpAhead(b, time.Minute) }, false},
		"a server ends the lock": {func(_ *lab, _ *Broker, p *peer) {
			p.send(extended(answer(wire.OpNotCurrent, p.renewal("k", 7)), wire.Fields{Code: wire.CodeForced}))
			p.settle()
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				b, _, p := l.openExtended()
				h := l.holdKeys(b, HoldOptions{Record: true, Lease: lease}, "k")
				p.grantClaim(wire.Fields{})
				c.happen(l, b, p)
				h.finish <- nil
				release := p.next()
				for release.Op != wire.OpRelease {
					release = p.next()
				}
				if release.Ext.InTime != c.wantInTime || release.Ext.Idle == 0 {
					l.Errorf("got the release %+v", release.Ext)
				}
			})
		})
	}
}

func TestALateSuccessIsConfirmedButStartsNoCooldown(t *testing.T) {
	for cooldown, want := range map[time.Duration][]string{0: nil, time.Hour: {"no cooldown"}} {
		inLab(t, func(l *lab) {
			b, _, p := l.openExtended()
			h := l.holdKeys(b, with(hourly, func(o *HoldOptions) { o.Cooldown = cooldown }), "k")
			p.grantClaim(wire.Fields{})
			h.finish <- nil
			p.send(extended(answer(wire.OpRelease, p.release("k", 7)), wire.Fields{Code: wire.CodeLate}))
			h.wantError(want...)
			p.wantNoRequests()
			wantKinds(l, b.Close())
		})
	}
}

func TestALateSuccessInTheBackgroundLogsItsMissingCooldown(t *testing.T) {
	inLab(t, func(l *lab) {
		var log bytes.Buffer
		b, n, p := l.openExtended(func(c *Config) { c.Logger = slog.New(slog.NewTextHandler(&log, nil)) })
		l.succeedUnheard(b, n, p, HoldOptions{Cooldown: time.Hour}).wantError("no cooldown")
		l.sleep(time.Minute)

		p = l.serveAgain(n)
		release := p.release("k", 7)
		p.send(extended(answer(wire.OpRelease, release), wire.Fields{Code: wire.CodeLate}))
		wantKinds(l, b.Close())
		if !release.Ext.InTime || !strings.Contains(log.String(), "no cooldown has started") {
			l.Errorf("got the release %+v and the log %s", release.Ext, &log)
		}
	})
}
