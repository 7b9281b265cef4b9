package service

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// everySecond returns the fields of a job that starts now by a clock with this skew.
func everySecond(skew time.Duration) wire.Fields {
	now := uint64(time.Now().Add(skew).UnixMilli())
	return wire.Fields{Wait: time.Second, Options: wire.Options{Period: time.Second, Start: now, PeriodEnd: now + 1000, Zone: "UTC", Clock: now}}
}

func (c *client) report(token, outcome uint64, cooldown time.Duration) {
	c.w.s.ReleaseWith(c.session, 0, "k", token, &wire.Fields{Cooldown: cooldown, Options: wire.Options{Outcome: outcome}})
	c.Flush()
	synctest.Wait()
	c.w.commitAll()
}

func TestTheWireAndTheTableAgree(t *testing.T) {
	got := []int64{wire.OutcomeSucceeded, wire.OutcomeFailed, wire.OutcomeSignalled, wire.OutcomeTimedOut, wire.OutcomeCutShort, wire.MaxZone, wire.MaxNote, wire.Unlimited, wire.MaxSchedule}
	want := []int64{int64(lock.Succeeded), int64(lock.Failed), int64(lock.Signalled), int64(lock.TimedOut), int64(lock.CutShort), lock.MaxZone, lock.MaxNote, lock.Unlimited, lock.MaxPlanText}
	got = append(got, wire.BaseLevel, wire.MaxBy, wire.MaxReason, wire.MaxFile)
	want = append(want, lock.BaseLevel, lock.MaxBy, lock.MaxReason, lock.MaxFile)
	got = append(got, wire.ExitRemoteWork, wire.ExitStoppedChildren, wire.ExitFailedChild)
	want = append(want, int64(lock.RemoteWork), int64(lock.StoppedChildren), lock.FailedChild)
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestAWaiterTakesOverAFailedJobAndTheRestSkip(t *testing.T) {
	for cooldown, want := range map[time.Duration]string{0: "D4 R0 D3 D5", time.Hour: "D3 D4 R0 D5"} {
		synctest.Test(t, func(t *testing.T) {
			w := newSlowWorld(t, DefaultLimits(), nil)
			c := w.open()
			for owner := range uint64(4) {
				c.send(owner+1, "k", everySecond(0))
			}
			w.commitAll()
			c.report(1, wire.OutcomeFailed, 0)
			c.wantBrief("A1 R0 A2")
			c.report(2, wire.OutcomeSucceeded, cooldown)
			c.send(5, "k", everySecond(0))
			w.commitAll()
			c.wantBrief(want)
			if runs := w.s.Job("k").Runs; len(runs) != 2 {
				t.Errorf("got %+v", runs)
			}
		})
	}
}

func TestOnlyARunWhosePeriodLastsCountsAsAJobsWaiter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		c := w.open()
		want := func(when string, waits bool) {
			w.commitAll()
			if got := w.s.JobWaiters().Keys["k"]; got != waits {
				t.Errorf("%s: got %t", when, got)
			}
		}
		run := everySecond(0)
		run.Wait = time.Minute
		c.send(1, "k", run)
		c.acquire(2, "k", time.Minute, time.Second)
		want("behind a run, with another waiter", false)
		c.send(3, "k", run)
		want("with a second run", true)
		w.sleep(time.Second)
		want("after its period", false)
	})
}

func TestJobWaitersSayWhenTheLeaderBeganToServe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeader(t, DefaultLimits(), nil)
		w.s.Follow("")
		w.sleep(time.Minute)
		w.s.Lead("a")
		began := time.Now()
		w.sleep(time.Second)
		if got := w.s.JobWaiters().Since; !got.Equal(began) {
			t.Errorf("got %s, want %s", got, began)
		}
	})
}

func TestAWaiterBehindAnEarlierRunLeavesAMissedPeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		c := w.open()
		for owner := range uint64(2) {
			c.send(owner+1, "k", everySecond(0))
			w.commitAll()
			w.sleep(time.Second)
		}
		c.wantBrief("A1 T2")
		var err error
		w.s.ResetJob("k", true, func(e error) { err = e })
		w.commitAll()
		if runs := w.s.Job("k").Runs; len(runs) != 1 || runs[0].Ending != lock.Missed || !errors.Is(err, ErrJobRunning) {
			t.Errorf("got %+v, %v", runs, err)
		}
	})
}

func TestAJobThatCouldRunTwiceIsRejected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newWorld(t, DefaultLimits(), nil).open()
		c.send(1, "k", everySecond(0))
		c.wantBrief("F1:in_memory")

		c = newSlowWorld(t, DefaultLimits(), nil).open()
		future, abroad := everySecond(time.Hour), everySecond(0)
		future.Clock, abroad.Zone = abroad.Clock, "Asia/Tokyo"
		for i, x := range []wire.Fields{everySecond(-6 * time.Minute), everySecond(6 * time.Minute), future, everySecond(time.Minute), abroad} {
			c.send(uint64(i+1), "k", x)
			c.w.commitAll()
		}
		c.wantBrief("F1:clock F2:clock F3:clock A4 F5:zone")
	})
}

func TestAForcedReleaseThatComesTooLateLeavesTheCooldown(t *testing.T) {
	for _, sameEntry := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			w := newSlowWorld(t, DefaultLimits(), nil)
			c, released := w.open(), true
			c.send(1, "k", wire.Fields{Options: wire.Options{Job: true}})
			if w.commit(); sameEntry {
				c.renew("k", 1, time.Second)
			}
			c.cool(1, time.Hour)
			w.s.ForceRelease("k", 1, func(ok bool, _ error) { released = ok })
			if w.commitAll(); released || w.s.Key("k").Cooldown != time.Hour {
				t.Errorf("got %v, %+v", released, w.s.Key("k"))
			}
		})
	}
}

// A T would make the second machine skip a job that nobody runs.
func TestAMachineInAnotherZoneTakesNobodysTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		c, try, abroad := w.open(), everySecond(0), everySecond(0)
		try.Wait, abroad.Zone = 0, "Asia/Tokyo"
		c.send(1, "k", try)
		w.commitAll()
		c.report(1, wire.OutcomeFailed, 0)
		c.send(2, "k", abroad)
		c.send(3, "k", try)
		w.commitAll()
		c.wantBrief("A1 R0 F2:zone A3")
	})
}

// The first case would skip a job that nobody runs, and the second report an error for one that is done.
func TestALateMachineTakesNobodysTurnAndNeedsNoQuota(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		c, late, next := w.open(), everySecond(0), everySecond(time.Second)
		next.Wait = 0
		c.send(1, "k", late)
		w.commitAll()
		c.report(1, wire.OutcomeSucceeded, 0)
		c.send(2, "k", late)
		c.send(3, "k", next)
		w.commitAll()
		c.wantBrief("A1 R0 D2 A3")

		c.report(2, wire.OutcomeSucceeded, 0)
		w.s.SetNamespaces([]Namespace{{MaxLocks: 1}})
		c.send(4, "other", wire.Fields{})
		w.commitAll()
		c.send(5, "k", next)
		c.wantBrief("R0 A4 D5")
	})
}

func TestARunWithoutAPeriodCountsAsAJobsWaiter(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		run := wire.Fields{Wait: time.Minute, Options: wire.Options{Job: true}}
		a.ask(run, Granted)
		b.ask(run, Queued)
		if !w.s.JobWaiters().Keys["k"] {
			t.Error("the job has no waiter")
		}
	})
}

func TestAForcedReleaseIsRecordedInTheJobsHistory(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		w.forceKey(a.ask(cron("@daily"), Granted).Token)
		w.commitAll()
		if runs := w.s.Job("k").Runs; len(runs) != 1 || runs[0].Ending != lock.Revoked {
			t.Errorf("got %+v, want one revoked run", runs)
		}
	})
}

func TestEachChangeOfAJobIsReportedOnce(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		before := w.s.JobsSince(lock.JobMark{})
		a.succeed(cron("@daily"))
		after := w.s.JobsSince(before.Mark)
		if !slices.Equal(after.Records, []*lock.Job{w.s.Job("k")}) {
			t.Errorf("after a run: got %+v", after)
		}
		if got := w.s.JobsSince(after.Mark); len(got.Records) != 0 {
			t.Errorf("without another run: got %+v", got)
		}
	})
}
