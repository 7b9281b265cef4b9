package service

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// withWaiters returns a client whose first acquire runs a job, while two more wait.
func withWaiters(t *testing.T) (*client, wire.Fields) {
	c := newSlowWorld(t, DefaultLimits(), nil).open()
	run := everySecond(0)
	for owner := range uint64(3) {
		c.send(owner+1, "k", run)
	}
	c.w.commitAll()
	c.wantBrief("A1")
	return c, run
}

// stop sends the release of the first run, and leaves its entry in flight.
func (c *client) stop(outcome, exit uint64) {
	c.w.s.ReleaseWith(c.session, 0, "k", 1, &wire.Fields{Options: wire.Options{Outcome: outcome, Exit: exit}})
	c.Flush()
	synctest.Wait()
}

func TestNobodyTakesOverARunWithALeftover(t *testing.T) {
	for _, end := range [][2]uint64{
		{wire.OutcomeTimedOut, wire.ExitRemoteWork},
		{wire.OutcomeInterrupted, wire.ExitRemoteWork + 15},
		{wire.OutcomeTimedOut, wire.ExitStoppedChildren},
	} {
		synctest.Test(t, func(t *testing.T) {
			c, run := withWaiters(t)
			c.stop(end[0], end[1])
			c.w.commitAll()
			c.send(4, "k", run)
			c.wantBrief("F2:no_takeover F3:no_takeover R0 F4:no_takeover")
			if j := c.w.s.Job("k"); len(j.Runs) != 1 || j.LastSuccess.Token != 0 {
				t.Errorf("got %+v", j)
			}

			again := run
			again.Again = true
			c.send(5, "k", again)
			c.w.commitAll()
			c.report(2, wire.OutcomeFailed, 0)
			c.send(6, "k", run)
			c.send(7, "k", again)
			c.w.commitAll()
			c.report(3, wire.OutcomeSucceeded, 0)
			c.send(8, "k", run)
			c.wantBrief("A5 R0 F6:no_takeover A7 R0 D8")
			c.w.check()
		})
	}
}

func TestALeftoverBarsOnlyItsOwnPeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := withWaiters(t)
		c.w.sleep(time.Second)
		c.send(4, "k", everySecond(0))
		c.w.commitAll()
		c.stop(wire.OutcomeTimedOut, wire.ExitRemoteWork)
		c.w.commitAll()
		c.wantBrief("T2 T3 R0 A4")
		c.w.check()
	})
}

func TestAnExitCodeIsNoLeftover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := withWaiters(t)
		c.stop(wire.OutcomeFailed, wire.ExitRemoteWork)
		c.w.commitAll()
		c.wantBrief("R0 A2")
	})
}

func TestALeftoverInALostEntryBarsTheTakeover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		holder, run := withWaiters(t)
		waiter := holder.w.open()
		waiter.send(4, "k", run)
		holder.stop(wire.OutcomeTimedOut, wire.ExitRemoteWork)
		holder.w.lose(true)
		holder.w.commitAll()
		waiter.wantBrief("F4:no_takeover")
		holder.w.check()
	})
}

func TestALeftoverWithoutAGrantDoesNotDelayARun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSlowWorld(t, DefaultLimits(), nil)
		stray, c := w.open(), w.open()
		stray.acquire(1, "other", 0, time.Minute) // in flight, so the next two requests share an entry
		leftover := wire.Options{Outcome: wire.OutcomeTimedOut, Exit: wire.ExitRemoteWork}
		w.s.ReleaseWith(stray.session, 0, "k", 0, &wire.Fields{Options: leftover})
		stray.Flush()
		c.send(2, "k", everySecond(0))
		w.commitAll()
		c.wantBrief("A2")
	})
}
