package service

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// withSlowRun begins a run at the slow pace on the leader of a cluster. Its job has no schedule, so nothing else needs an entry.
func withSlowRun(t *testing.T, test func(w *world, run *watchedRun)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newLeader(t, DefaultLimits(), nil)
		run := w.machine("web-1").begin(wire.Fields{})
		run.fields.Lease = wire.SignLease
		run.take() // the leader's address
		run.tell(0)
		test(w, run)
	})
}

func (w *world) changeLeader(outage time.Duration) {
	w.changeState(true, func() { w.s.Follow("") })
	w.sleep(outage)
	w.s.Lead("self")
}

func TestSignsOfLifeStayOutOfTheLogAndBringAStop(t *testing.T) {
	withSlowRun(t, func(w *world, run *watchedRun) {
		entries, number := w.s.flight.number, w.s.Job("k").Watched[0].Token
		for range 10 {
			w.pass(wire.SignInterval)
			if got := run.tell(0); got.Token != number || got.Ext.Stop {
				t.Fatalf("got %+v", got)
			}
		}
		w.wantJob(jobs.Running, "running")

		w.stop(number, 0, nil)
		if !run.tell(0).Ext.Stop {
			t.Error("the sign has not brought the stop")
		}
		run.tell(wire.OutcomeInterrupted)
		w.pass(time.Hour)
		if got := w.s.flight.number - entries; got != 2 {
			t.Errorf("got %d entries, want only the stop and the result", got)
		}
	})
}

func TestARunIsLostAfterThreeMissedSignsUntilItsResultArrives(t *testing.T) {
	withSlowRun(t, func(w *world, run *watchedRun) {
		w.pass(wire.SignInterval)
		run.tell(0)
		w.pass(3*wire.SignInterval + time.Second)
		w.wantJob(jobs.Running, "running")
		result := run.store(wire.OutcomeSucceeded)
		w.pass(wire.SignInterval - 2*time.Second)
		if got := w.wantJob(jobs.Failing, "lost").LastRun; got.Duration != wire.SignInterval.Milliseconds() {
			t.Errorf("got %+v, which should end with its last sign", got)
		}

		result.wantCode("")
		w.wantJob(jobs.Succeeded, "succeeded")
		if len(w.s.signs.byRun) != 0 {
			t.Error("the leader still waits for a sign")
		}
	})
}

func TestANewLeaderCountsMissedSignsAfresh(t *testing.T) {
	withSlowRun(t, func(w *world, _ *watchedRun) {
		w.pass(wire.SignLease - time.Second)
		w.changeLeader(10 * time.Minute)
		w.pass(wire.SignLease - time.Second)
		w.wantJob(jobs.Running, "running")
		w.pass(time.Second)
		w.wantJob(jobs.Failing, "lost")
	})
}

func TestARunAtTheFastPaceThatEndsInAnOutageHasAnUnknownResult(t *testing.T) {
	withSlowRun(t, func(w *world, run *watchedRun) {
		run.tell(wire.OutcomeSucceeded)
		run.begin(wire.Fields{}).tell(0)
		w.changeLeader(time.Minute)
		w.pass(watchedLease)
		w.wantJob(jobs.Finished, "succeeded finished")
	})
}

func TestASilentRunIsGivenUpWhateverBecomesOfItsEntries(t *testing.T) {
	withSlowRun(t, func(w *world, first *watchedRun) {
		second := first.begin(wire.Fields{})
		second.fields.Lease = wire.SignLease
		second.send(0)
		w.lose(true)
		w.commitAll()

		w.sleep(wire.SignLease)
		if w.slow.inFlight.Commands[0].Kind != lock.KindGiveUp {
			t.Fatalf("got %+v", w.slow.inFlight)
		}
		w.refuse()
		w.pass(2 * Tick)
		w.wantJob(jobs.Failing, "lost lost")
	})
}

// A run that began before an upgrade was finalized changes to the slow pace.
func TestANewLeaderWaitsForTheLatestLeaseOfARun(t *testing.T) {
	withSlowRun(t, func(w *world, first *watchedRun) {
		first.tell(wire.OutcomeSucceeded)
		run := first.begin(wire.Fields{})
		run.tell(0)
		run.fields.Lease = wire.SignLease
		run.tell(0)
		w.changeLeader(time.Second)
		w.pass(wire.SignLease - time.Second)
		w.wantJob(jobs.Running, "succeeded running")
	})
}

func TestASuspendedLeaderCountsMissedSignsAfresh(t *testing.T) {
	for pause, want := range map[time.Duration]jobs.State{wire.SignLease - 10*time.Second: jobs.Running, 10 * time.Second: jobs.Failing} {
		withSlowRun(t, func(w *world, _ *watchedRun) {
			suspend(w.s, pause)
			w.pass(wire.SignLease - time.Second)
			w.wantJob(want, "*")
			w.pass(3 * time.Second)
			w.wantJob(jobs.Failing, "lost")
		})
	}
}
