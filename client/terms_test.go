package client

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// A lab starts at midnight in UTC.
var hourly = HoldOptions{OncePer: time.Hour, Location: time.UTC}

func inCluster(t *testing.T, f func(*lab, *cluster, *Broker)) {
	inLab(t, func(l *lab) {
		c := l.realCluster()
		b := l.broker(c.expose(""))
		synctest.Wait()
		f(l, c, b)
	})
}

func (c *cluster) wantRuns(key string, want ...lock.Ending) {
	c.l.Helper()
	synctest.Wait()
	var got []lock.Ending
	for _, r := range c.leader.service.Job(key).Runs {
		got = append(got, r.Ending)
	}
	if !slices.Equal(got, want) {
		c.l.Fatalf("runs: got %v, want %v", got, want)
	}
}

func TestAJobSucceedsOncePerPeriod(t *testing.T) {
	inCluster(t, func(l *lab, c *cluster, b *Broker) {
		first, second, third := l.holdKeys(b, hourly, "k"), l.holdKeys(b, hourly, "k"), l.holdKeys(b, hourly, "k")
		first.finish <- errors.New("failure")
		second.succeed()
		third.wantError("done")
		late := hourly
		late.ScheduledAt = time.Now()
		l.sleep(2 * time.Hour)
		l.holdKeys(b, late, "k").wantError("done")
		late.ScheduledAt = late.ScheduledAt.Add(time.Hour) // over, but without a run
		l.holdKeys(b, late, "k").succeed()
		l.holdKeys(b, hourly, "k").succeed()
		c.wantRuns("k", lock.Failed, lock.Succeeded, lock.Succeeded, lock.Succeeded)
	})
}

func TestTheEndOfThePeriodIsNeverHeld(t *testing.T) {
	inCluster(t, func(l *lab, c *cluster, b *Broker) {
		l.holdKeys(b, HoldOptions{}, "k")
		o := HoldOptions{OncePer: time.Minute, Location: time.UTC, ScheduledAt: time.Now()}
		l.holdKeys(b, o, "k").wantError("period over", "timeout")
		wantBetween(l, "the wait", time.Since(o.ScheduledAt), 59*time.Second, time.Minute)
		l.holdKeys(b, o, "k").wantError("period over", "timeout")
		c.wantRuns("k", lock.Missed)
		c.leader.kill()
		synctest.Wait()
		o.ScheduledAt = time.Time{}
		l.holdKeys(b, o, "k").wantError("period over", "timeout", "not connected")
	})
}

func TestASuccessIsRecordedThroughAFailOver(t *testing.T) {
	for _, swallowed := range []bool{false, true} {
		inCluster(t, func(l *lab, c *cluster, b *Broker) {
			o := hourly
			o.Lease = time.Minute
			h := l.holdKeys(b, o, "k")
			if c.leader.mute.Store(true); !swallowed {
				c.leader.kill()
			}
			h.finish <- nil
			synctest.Wait()
			c.leader.kill()
			l.sleep(12 * time.Second)
			c.elect(0)
			h.wantError()
			c.wantRuns("k", lock.Succeeded)
		})
	}
}

func TestAnUnconfirmedSuccessIsAnError(t *testing.T) {
	for _, event := range []func(*cluster, *Ticket){
		func(c *cluster, _ *Ticket) { c.leader.kill() },
		func(_ *cluster, t *Ticket) { t.Close() },
		func(_ *cluster, t *Ticket) { go t.b.Close() },
	} {
		inCluster(t, func(l *lab, c *cluster, b *Broker) {
			o := hourly
			o.FinishesOnCancel = true
			h := l.holdKeys(b, o, "k")
			event(c, h.locks[0])
			synctest.Wait()
			h.finish <- nil
			h.wantError("not recorded")
		})
	}
}

func TestOutcomesOfWork(t *testing.T) {
	inCluster(t, func(l *lab, c *cluster, b *Broker) {
		o := HoldOptions{Cooldown: time.Hour}
		l.acquire(b, "taken", 0).wantTicket()
		l.holdKeys(b, HoldOptions{Record: true, Try: true}, "k", "taken").wantError("held", "timeout") // no run
		l.holdKeys(b, o, "k").finish <- context.DeadlineExceeded
		func() {
			defer func() { recover() }()
			b.Hold(l.Context(), []string{"k"}, o, func(context.Context, []*Ticket) error { panic("work") })
		}()
		l.holdKeys(b, o, "k").succeed()
		c.wantRuns("k", lock.TimedOut, lock.Failed, lock.Succeeded)
	})
}

func TestRejectionsAreNeitherRetriedNorHeld(t *testing.T) {
	for code, kind := range map[string]string{"denied": "denied", "over_quota": "over quota", "zone": "zone", "clock": "clock", "schedule": "schedule", "jobs_full": "jobs full", "no_takeover": "no takeover", "dropped": "dropped", "in_memory": "unsupported"} {
		inLab(t, func(l *lab) {
			b, _, p := l.openExtended()
			for _, try := range []bool{false, true} {
				h := l.holdKeys(b, HoldOptions{OncePer: Day, Location: time.UTC, Try: try}, "k")
				p.send(extended(answer(wire.OpFailed, p.next()), wire.Fields{Code: code, Message: "\"why\"\x1b"}))
				h.wantError(kind)
				wantText(l, h.err, `"why"\x1b`)
				p.wantNoRequests()
			}
		})
	}
}

func TestInvalidTerms(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.open()
		for _, o := range []HoldOptions{
			{Slots: -1}, {Slots: 1, Shared: true}, {Slots: 2, Cooldown: 1}, {Shared: true, OncePer: Day}, {Shared: true, Minimum: 1},
			{Note: "\xff"}, {Note: strings.Repeat("n", 257)}, {ScheduledAt: time.Now()}, {OncePer: Day, ScheduledAt: time.Unix(-1, 0)},
			{Schedule: "@daily", OncePer: Day}, {Schedule: "@daily", Shared: true}, {OncePer: Day, LateAfter: 1}, {Again: true}, {Overdue: 1, NoOverdue: true},
		} {
			l.holdKeys(b, o, "k").wantError("invalid options")
		}
		l.holdKeys(b, hourly, "k", "l").wantError("invalid options")
		l.holdKeys(b, HoldOptions{OncePer: 7 * time.Minute}, "k").wantError("unsupported duration")
		l.holdKeys(b, HoldOptions{Overdue: -1}, "k").wantError("unsupported duration")
		wantKinds(l, b.ReleaseWith(l.Context(), "k", 1, ReleaseOptions{Code: 1}), "invalid options")
		p.wantNoRequests()
	})
}

func TestSlotsLimitHoldersAndNobodyUpgrades(t *testing.T) {
	inCluster(t, func(l *lab, _ *cluster, b *Broker) {
		reader, second := l.holdKeys(b, HoldOptions{Shared: true}, "k"), l.holdKeys(b, HoldOptions{Slots: 2}, "k")
		third := l.holdKeys(b, HoldOptions{Shared: true}, "k")
		l.sleep(time.Minute)
		third.wantWorking(false)
		for _, shared := range []bool{false, true} {
			wantKinds(l, b.Hold(reader.ctx, []string{"k"}, HoldOptions{Shared: shared}, nil), "nested")
		}
		wantKinds(l, second.locks[0].ReleaseWith(l.Context(), ReleaseOptions{Cooldown: 1}), "invalid options")
		second.succeed()
		third.succeed()
		reader.succeed()
	})
}

func TestNamespacesNameTheirRejections(t *testing.T) {
	inCluster(t, func(l *lab, c *cluster, b *Broker) {
		h := l.holdKeys(b, HoldOptions{}, "k")
		denying := []service.Namespace{{Clients: []string{"other"}}}
		c.leader.service.SetNamespaces(denying)
		l.acquire(b, "l", 0).wantError("denied")
		l.release(b, "k", h.locks[0].Token()).wantError("denied")
		l.sleep(8 * time.Second)

		c.leader.service.SetNamespaces([]service.Namespace{{MaxLocks: 1}})
		l.sleep(time.Minute)
		l.acquire(b, "l", time.Second).wantError("over quota")
		wantKinds(l, h.ctx.Err())

		c.leader.service.SetNamespaces(denying)
		<-h.ctx.Done()
		h.finish <- nil
		h.wantError("lost", "not current")
		wantText(l, h.err, "denied", "namespace")
	})
}

func TestHoldNamesTheLocksOfItsCaller(t *testing.T) {
	t.Setenv("TICKETING_HOLDING", "3,x,4")
	inLab(t, func(l *lab) {
		b, _, p := l.openExtended()
		next := func(key string, want ...uint64) {
			r := p.acquire(key)
			if got := r.Ext.Holding.List(); !slices.Equal(got, want) {
				l.Fatalf("%s: got %v, want %v", key, got, want)
			}
			p.send(extended(grant(r, want[len(want)-1]+1), wire.Fields{}))
		}
		h := l.holdKeys(b, HoldOptions{}, "a", "b")
		next("a", 3, 4)
		next("b", 3, 4, 5)
		<-h.started
		l.begin(func(context.Context, *attempt) {
			b.Hold(h.ctx, []string{"c"}, HoldOptions{}, func(context.Context, []*Ticket) error { return nil })
		})
		next("c", 3, 4, 5, 6)
	})
}

// Leases stand still in an outage, so the server can still have a lock that the client counts as lost.
func TestATryIsNotHeldByTheLockThatItGivesBack(t *testing.T) {
	inLab(t, func(l *lab) {
		b, n, p := l.openExtended()
		h := l.holdKeys(b, HoldOptions{Cooldown: time.Minute, Try: true, Lease: time.Second}, "a", "b")
		p.send(extended(grant(p.acquire("a"), 1), wire.Fields{}))
		p.acquire("b")
		p.c.Close()
		l.sleep(2 * time.Second)
		p = n.extendedSession()
		r := p.next()
		for r.Op != wire.OpAcquire { // the cancels are not committed yet
			r = p.next()
		}
		p.send(extended(answer(wire.OpTimeout, r), wire.Fields{}))
		h.wantError("timeout")
	})
}
