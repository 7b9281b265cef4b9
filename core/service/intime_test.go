package service

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

func hourlyRun() wire.Fields {
	run := everySecond(0)
	run.Period, run.PeriodEnd, run.Wait = time.Hour, run.Start+uint64(time.Hour.Milliseconds()), time.Minute
	return run
}

func resultInTime(outcome, exit uint64) *wire.Fields {
	result := wire.Options{Outcome: outcome, Exit: exit}
	return &wire.Fields{Options: result, Idle: time.Second, InTime: true, Cooldown: time.Hour}
}

// finishFirstRun releases the token 1, and leaves its entry in flight.
func (c *client) finishFirstRun(x *wire.Fields) {
	c.w.s.ReleaseWith(c.session, 0, "k", 1, x)
	c.Flush()
	synctest.Wait()
}

func TestALateResultInTheEntryOfTheExpiryDecidesAboutTheWaiters(t *testing.T) {
	unsure := resultInTime(wire.OutcomeSucceeded, 0)
	unsure.InTime = false
	stopped := resultInTime(wire.OutcomeTimedOut, wire.ExitStoppedChildren)
	for name, c := range map[string]struct {
		result *wire.Fields
		want   string
	}{
		"a success":        {resultInTime(wire.OutcomeSucceeded, 0), "D3 R0:late D2"},
		"stopped children": {stopped, "F2:no_takeover F3:no_takeover R0:late"},
		"remote work":      {resultInTime(wire.OutcomeTimedOut, wire.ExitRemoteWork), "N0 A2"},
		"a failure":        {resultInTime(wire.OutcomeFailed, 1), "N0 A2"},
		"not in time":      {unsure, "N0 A2"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newSlowWorld(t, DefaultLimits(), nil)
				hosts := w.open()
				for owner := range uint64(3) {
					hosts.send(owner+1, "k", hourlyRun())
				}
				w.commitAll()
				hosts.wantBrief("A1")
				w.open().acquire(9, "other", 0, time.Minute) // in flight until the lease is over
				w.sleep(20 * time.Second)
				hosts.finishFirstRun(c.result)
				w.commitAll()
				hosts.wantBrief(c.want)
			})
		})
	}
}

func TestALateSuccessIsReportedOnceAndConfirmedEachTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rec recorder
		w := newWorld(t, DefaultLimits(), &rec)
		c := w.open()
		c.send(1, "k", stoppableRun)
		w.sleep(time.Minute)
		c.finishFirstRun(resultInTime(wire.OutcomeSucceeded, 0))
		c.finishFirstRun(resultInTime(wire.OutcomeSucceeded, 0))
		c.send(2, "k", stoppableRun)
		c.finishFirstRun(resultInTime(wire.OutcomeSucceeded, 0))
		c.wantBrief("A1 R0:late R0:late A2 R0:late")

		if len(rec.runs) != 2 || rec.runs[0].Run.Ending != lock.Lost || rec.runs[1].Run != w.s.Job("k").LastSuccess {
			t.Fatalf("got %+v", rec.runs)
		}
		if late := rec.runs[1].Release.Late; !late.InTime() || late.LostLock() {
			t.Errorf("got %+v", late)
		}
	})
}

func TestBelowItsLevelAReleaseInTimeNeedsNoNewCommand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := withWaiters(t)
		c.w.s.table.summary.Level = lock.BaseLevel
		c.finishFirstRun(resultInTime(wire.OutcomeSucceeded, 0))
		if kind := c.w.slow.inFlight.Commands[0].Kind; kind != lock.KindFinish {
			t.Errorf("got the kind %d", kind)
		}
	})
}
