package service

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

var (
	stoppableRun = wire.Fields{Options: wire.Options{Job: true, Stoppable: true}}
	skipsPause   = wire.Fields{Wait: 24 * time.Hour, Options: wire.Options{Job: true, SkipPaused: true}}
	stopByAlice  = wire.Intervention{Stop: true, By: "alice", Reason: "hangs"}
)

// operate commits what an operator has proposed, and fails unless its result is want.
func (w *world) operate(want error, propose func(done func(error))) {
	w.t.Helper()
	got := errors.New("no answer")
	propose(func(err error) { got = err })
	if w.slow != nil {
		w.commitAll()
	}
	if !errors.Is(got, want) {
		w.t.Fatalf("got %v, want %v", got, want)
	}
}

func (w *world) pause(d time.Duration, want error) {
	w.t.Helper()
	w.operate(want, func(done func(error)) { w.s.Pause("k", d, "alice", "migration", done) })
}

func (w *world) resume(want error) {
	w.t.Helper()
	w.operate(want, func(done func(error)) { w.s.Resume("k", done) })
}

func (w *world) stop(token uint64, pause time.Duration, want error) {
	w.t.Helper()
	w.operate(want, func(done func(error)) { w.s.Stop("k", token, "alice", "hangs", pause, done) })
}

// withJob gives key k a record, and uses up token 1.
func (w *world) withJob() *client {
	c := w.open()
	c.send(1, "k", stoppableRun)
	w.commitAll()
	c.report(1, wire.OutcomeFailed, 0)
	c.take()
	return c
}

func (c *client) watchGrant(token uint64) {
	c.w.s.WatchGrant(c.session, 9, "k", token, &wire.Fields{Wait: 5 * time.Second})
	c.Flush()
	synctest.Wait()
}

// wantLast fails unless the last answer has this outcome and intervention.
func (c *client) wantLast(outcome Outcome, want wire.Intervention) message {
	c.w.t.Helper()
	got := c.take()
	if len(got) == 0 || got[len(got)-1].Outcome != outcome || got[len(got)-1].Ext.Intervention != want {
		c.w.t.Fatalf("got %v, want %s with %+v", got, letter[outcome], want)
	}
	return got[len(got)-1]
}

func pausedFor(d time.Duration) wire.Intervention {
	return wire.Intervention{PausedUntil: uint64(time.Now().Add(d).UnixMilli()), By: "alice", Reason: "migration"}
}

func TestDuringAPauseRunsSkipOrWaitForItsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rec recorder
		w := newSlowWorld(t, DefaultLimits(), &rec)
		c, old := w.withJob(), w.open()
		w.watchKeys()
		w.pause(time.Hour, nil)
		pause := pausedFor(time.Hour)

		c.send(2, "k", skipsPause)
		c.wantLast(TimedOut, pause)
		c.send(3, "k", everySecond(0))
		old.acquire(4, "k", 0, time.Second)
		old.acquire(5, "k", 2*time.Hour, time.Second)
		w.commitAll()
		w.sleep(time.Second)
		c.wantLast(TimedOut, pause)
		if k := w.s.Key("k"); k.Held || k.Waiters != 1 || k.Pause == nil || k.Pause.By != "alice" {
			t.Errorf("got %+v", k)
		}
		if runs := w.s.Job("k").Runs; len(runs) != 2 || !runs[1].Paused || rec.acquires[2].Result != AcquirePaused {
			t.Errorf("got %+v and %+v", runs, rec.acquires[2])
		}

		w.sleepUntil(time.Hour - 1)
		w.wantInFlight()
		w.sleepUntil(time.Hour)
		w.commitAll()
		old.want("0s T k owner=4", "1h0m0s A k owner=5 token=2")
		w.check()
	})
}

func TestAPauseAnswersTheWaitersThatSkipAndKeepsTheOrderOfTheRest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		c := w.open()
		for i, x := range []wire.Fields{stoppableRun, skipsPause, slots(2, time.Hour), skipsPause, slots(2, time.Hour), waitADay} {
			c.send(uint64(i+1), "k", x)
			w.commitAll()
		}
		w.pause(time.Hour, nil)
		c.wantBrief("A1 T2 T4")
		c.report(1, wire.OutcomeSucceeded, 0)
		c.wantBrief("R0")
		w.resume(nil)
		c.wantBrief("A3 A5")
		w.resume(ErrNotPaused)
	})
}

func TestAPauseInTheEntryOfAGrantWins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		c := w.withJob()
		c.acquire(2, "other", 0, time.Second)
		run := everySecond(0)
		run.SkipPaused = true
		c.send(3, "k", run)
		w.pause(time.Hour, nil)
		c.wantLast(TimedOut, pausedFor(time.Hour))
		if runs := w.s.Job("k").Runs; len(runs) != 2 || !runs[1].Paused {
			t.Errorf("got %+v", runs)
		}
	})
}

func TestWaitersLearnOfAPauseInALostEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		c := w.open()
		c.send(1, "k", stoppableRun)
		w.commitAll()
		c.send(2, "k", skipsPause)
		c.watchGrant(1)
		w.s.Stop("k", 1, "alice", "hangs", time.Hour, func(error) {})
		w.lose(true)
		w.commitAll()
		c.wantBrief("A1 O9 T2")
	})
}

func TestAResendGetsItsGrantDuringAPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		c, run := w.open(), stoppableRun
		run.SkipPaused = true
		c.send(1, "k", run)
		w.commitAll()
		c.send(2, "k", waitADay)
		w.stop(1, time.Hour, nil)
		run.Attempt = 2
		c.send(1, "k", run)
		w.commitAll()
		if a := c.wantLast(Granted, stopByAlice); a.Token != 1 {
			t.Errorf("got %v", a)
		}
		c.report(1, wire.OutcomeInterrupted, 0)
		c.wantBrief("R0")
	})
}

func TestASkipSaysPausedEvenIfTheQuotaIsFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		c := w.withJob()
		w.s.SetNamespaces([]Namespace{{MaxLocks: 1}})
		c.acquire(2, "other", 0, time.Minute)
		w.pause(time.Hour, nil)
		c.send(3, "k", skipsPause)
		c.wantLast(TimedOut, pausedFor(time.Hour))
	})
}

func TestNeitherAStepOfTheWallClockNorAnOutageChangesAPause(t *testing.T) {
	for _, c := range []struct{ step, outage, end time.Duration }{
		{24 * time.Hour, 0, time.Hour}, {-24 * time.Hour, 0, time.Hour},
		{0, 10 * time.Minute, time.Hour + wallSlack}, {24 * time.Hour, 10 * time.Minute, time.Hour + wallSlack},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newLeader(t, DefaultLimits(), nil)
			w.withJob()
			w.pause(time.Hour, nil)
			w.setWall(c.step)
			if c.outage > 0 {
				w.outage(c.outage)
			}
			w.wantFreeAt(c.end)
		})
	}
}

func TestAServerInMemoryEndsAPauseOnTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		c := w.open()
		c.send(1, "k", stoppableRun)
		w.pause(time.Minute, nil)
		c.release("k", 1)
		c.acquire(2, "k", time.Hour, time.Second)
		w.sleep(time.Hour)
		c.want("0s A k owner=1 token=1", "0s R k token=1", "1m0s A k owner=2 token=2")
	})
}

func TestAStopReachesRenewalsWatchesAndEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rec recorder
		w := newLeader(t, DefaultLimits(), &rec)
		c := w.open()
		w.watchKeys()
		run := stoppableRun
		run.TraceState = "vendor=1"
		c.send(1, "k", run)
		w.commitAll()
		c.take()
		c.watchGrant(1)
		c.wantBrief("")

		w.stop(1, 0, nil)
		if a := c.wantLast(Observed, stopByAlice); a.Token != 1 || a.Ext.Count != 1 {
			t.Errorf("got %+v", a)
		}
		w.check()
		w.changeState(true, func() { w.s.Elected(); w.s.Lead("self") })
		w.s.RenewWith(c.session, 2, "k", 1, &wire.Fields{Lease: time.Minute})
		w.commitAll()
		c.wantLast(Renewed, stopByAlice)
		if k := w.s.Key("k"); !k.Held || !k.Stoppable || k.Stop == nil || k.Stop.Reason != "hangs" {
			t.Errorf("got %+v", k)
		}

		end := wire.Fields{TraceState: "vendor=2", Options: wire.Options{Outcome: wire.OutcomeInterrupted, Output: "secret\xff"}}
		w.slow.proposed = func(e *lock.Entry) {
			if strings.Contains(string(lock.AppendEntry(nil, e)), "secret") {
				t.Error("the output is in the log")
			}
		}
		w.s.ReleaseWith(c.session, 3, "k", 1, &end)
		w.commitAll()
		if e := rec.releases[0]; !e.Job || !e.Stopped || e.Output != end.Output || e.TraceState != "vendor=2" {
			t.Errorf("got %+v", e)
		}
		if e := rec.acquires[1]; !e.Job || e.TraceState != "vendor=1" {
			t.Errorf("got %+v", e)
		}
	})
}

func TestARepeatedReleaseBringsItsOutputButEndsNoSecondRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rec recorder
		w := newWorld(t, DefaultLimits(), &rec)
		c := w.open()
		c.send(1, "k", stoppableRun)
		for _, output := range []string{"disk full", "disk full", ""} {
			w.s.ReleaseWith(c.session, 2, "k", 1, &wire.Fields{Options: wire.Options{Outcome: wire.OutcomeFailed, Output: output}})
			c.Flush()
		}
		c.wantBrief("A1 R2 R2 R2")
		want := []RepeatEvent{{Key: "k", Run: w.s.Job("k").LastFailure, Output: "disk full"}}
		if len(rec.releases) != 1 || !slices.Equal(rec.repeats, want) {
			t.Errorf("got %d releases and %+v", len(rec.releases), rec.repeats)
		}
	})
}

func TestAWatchSeesOnlyItsOwnGrant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		c, slot := w.open(), wire.Fields{Options: wire.Options{Slots: 3, Stoppable: true}}
		c.send(1, "k", slot)
		c.watchGrant(1)
		c.send(2, "k", slot)
		w.stop(2, 0, nil)
		c.wantBrief("A1 A2")
		if holders, _ := w.s.Holders("k", 0, 9); holders[0].Stop != nil || holders[1].Stop == nil {
			t.Errorf("got %+v", holders)
		}

		for _, count := range []uint64{1, 0} { // its wait ends, and then its lease
			w.sleep(5 * time.Second)
			if a := c.wantLast(Observed, wire.Intervention{}); a.Ext.Count != count {
				t.Errorf("got %+v, want the count %d", a.Ext, count)
			}
			c.watchGrant(1)
		}
	})
}

func TestOperatorsLearnWhyAStopOrAPauseFailed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeader(t, DefaultLimits(), nil)
		c := w.open()
		w.pause(time.Hour, ErrNoJob)
		w.resume(ErrNoJob)
		w.stop(1, 0, ErrNotCurrent)
		c.send(1, "k", wire.Fields{Options: wire.Options{Slots: 2}})
		c.send(2, "k", wire.Fields{Options: wire.Options{Slots: 2, Stoppable: true}})
		w.commitAll()
		w.stop(1, 0, ErrNotStoppable)
		w.stop(2, time.Hour, ErrNoJob)
		w.stop(2, -1, ErrPauseLength)
		w.pause(0, ErrPauseLength)
		w.pause(lock.MaxPause+1, ErrPauseLength)

		w.operate(nil, func(done func(error)) { w.s.Stop("k", 2, "\xff", "x"+strings.Repeat("é", 500), 0, done) })
		holders, _ := w.s.Holders("k", 1, 1)
		if stop := holders[0].Stop; !utf8.ValidString(stop.By+stop.Reason) || len(stop.Reason) != wire.MaxReason-1 {
			t.Errorf("got %+v", stop)
		}
		w.s.Follow("other")
		w.stop(2, 0, ErrNotServing)

		w = newSlowWorld(t, DefaultLimits(), nil)
		w.withJob()
		w.pause(lock.MaxPause, nil)
		w.operate(ErrJobPaused, func(done func(error)) { w.s.ResetJob("k", true, done) })
	})
}

func TestAlertsAloneAskForARecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		w.open().send(1, "k", wire.Fields{Options: wire.Options{WarnAfter: time.Hour, AlertAfter: 2}})
		if j := w.s.Job("k"); j == nil || j.Alerts != (lock.Alerts{WarnAfter: time.Hour, AlertAfter: 2}) {
			t.Errorf("got %+v", j)
		}
	})
}

func TestNoRaceLetsAPauseShortenAnother(t *testing.T) {
	const week = 7 * 24 * time.Hour
	for name, settle := range map[string]func(w *world){
		"the longer pause is in flight":   func(*world) {},
		"both wait for the same entry":    nil,
		"its entry is lost, but applied":  func(w *world) { w.lose(true) },
		"its entry is applied much later": loseUntilNextEntry,
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newSlowWorld(t, DefaultLimits(), nil)
			c := w.withJob()
			if settle == nil {
				c.acquire(2, "other", 0, time.Second)
			}
			w.s.PauseUnlessLonger("k", week, 0, "bob", "legal hold", func(error) {})
			var got error
			w.s.PauseUnlessLonger("k", time.Hour, 0, "alice", "migration", func(err error) { got = err })
			if settle != nil {
				settle(w)
			}
			w.commitAll()
			kept, isKept := errors.AsType[*LongerPauseError](got)
			if p := w.s.Job("k").Pause; !isKept || kept.Pause != p || p.By != "bob" || p.Until-p.Since != week {
				t.Errorf("%s: got %v and %+v", name, got, p)
			}
		})
	}
}

// loseUntilNextEntry loses the entry in flight, and applies it only after the next one was sealed.
func loseUntilNextEntry(w *world) {
	lost := *w.slow.take(w.t)
	lost.Commands = slices.Clone(lost.Commands)
	w.s.Lost()
	w.s.Next()
	w.slow.Proposer.Propose(&lost)
}

func TestOnlyAKnownPauseIsShortened(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		w.withJob()
		pause := func(d, mayShorten time.Duration) (left time.Duration, err error) {
			w.s.PauseUnlessLonger("k", d, mayShorten, "alice", "migration", func(result error) { err = result })
			w.commitAll()
			return w.s.Job("k").Pause.Until - w.s.table.clock.wall(), err
		}
		end := w.s.table.clock.wall() + 3*time.Hour
		for _, step := range []struct {
			d, mayShorten, want time.Duration
		}{
			{time.Hour, 0, time.Hour},
			{time.Hour, 0, time.Hour},
			{3 * time.Hour, 0, 3 * time.Hour},
			{time.Minute, end - time.Second, 3 * time.Hour},
			{time.Minute, end, time.Minute},
		} {
			left, err := pause(step.d, step.mayShorten)
			if left != step.want || (err == nil) != (step.d == step.want) {
				t.Errorf("%+v: got %v, %v", step, left, err)
			}
		}
	})
}

func TestALeaderThatCannotCommitDoesNotSayThatAPauseStays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		w.withJob()
		w.pause(time.Hour, nil)
		w.operate(ErrUnknown, func(done func(error)) {
			w.s.PauseUnlessLonger("k", time.Minute, 0, "bob", "a test", done)
			w.lose(false)
		})
	})
}
