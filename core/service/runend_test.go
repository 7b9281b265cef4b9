package service

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

func TestALockedRunEndsInOneEventHoweverItEnds(t *testing.T) {
	failure := wire.Fields{Options: wire.Options{Outcome: wire.OutcomeFailed, Exit: 3, Output: "disk full"}, Trace: wire.Trace{1}}
	for want, end := range map[lock.Ending]func(*world, *Session){
		lock.Failed:   func(w *world, c *Session) { w.s.ReleaseWith(c, 2, "k", 1, &failure) },
		lock.Finished: func(w *world, c *Session) { w.s.Release(c, "k", 1) },
		lock.Lost:     func(w *world, _ *Session) { w.sleep(time.Hour) },
	} {
		synctest.Test(t, func(t *testing.T) {
			var rec recorder
			w := newWorld(t, DefaultLimits(), &rec)
			c := w.open()
			c.send(1, "k", stoppableRun)
			c.acquire(2, "plain", 0, time.Second)
			w.s.Release(c.session, "plain", 2)
			end(w, c.session)
			end(w, c.session)

			if len(rec.runs) != 1 {
				t.Fatalf("%v: got %+v", want, rec.runs)
			}
			e := rec.runs[0]
			recorded, _ := w.s.Job("k").EndedRun(1)
			hasRemarks := e.Output == failure.Output && e.Trace == failure.Trace
			if e.Key != "k" || e.Run != recorded || e.Run.Ending != want || hasRemarks != (want == lock.Failed) {
				t.Errorf("%v: got %+v", want, e)
			}
		})
	}
}

func TestAWatchedRunEndsOnceUnlessItsResultCorrectsItsLoss(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		var rec recorder
		w.reportTo(&rec)
		run := a.begin(wire.Fields{Options: wire.Options{Output: "disk full"}})
		number := run.tell(0).Token
		w.pass(2 * watchedLease)
		run.tell(wire.OutcomeFailed)
		run.tell(wire.OutcomeFailed)

		if len(rec.runs) != 2 {
			t.Fatalf("got %+v", rec.runs)
		}
		loss, result := rec.runs[0], rec.runs[1]
		if loss.Run.Token != number || loss.Run.Ending != lock.Lost || loss.Output != "" {
			t.Errorf("got the loss %+v", loss)
		}
		if result.Run != w.s.Job("k").LastFailure || result.Run.Token != number || result.Output != "disk full" || result.Holder != a.session.holder {
			t.Errorf("got the result %+v", result)
		}
	})
}
