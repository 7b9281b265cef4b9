package trace

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// fail reports an acquire without letting any time pass.
func fail(tr *Tracer, e service.AcquireEvent) {
	e.At = time.Now().Add(-e.Waited)
	if _, answered := tr.Acquire(&e); answered != nil {
		answered()
	}
}

func timeoutOf(key string, wait time.Duration) service.AcquireEvent {
	return service.AcquireEvent{Key: key, Result: service.AcquireTimedOut, Wait: wait, Waited: wait}
}

const briefWait = 200 * time.Millisecond

func TestOnlyFailuresUseTheBudget(t *testing.T) {
	held := service.WaitCause{Kind: service.CauseHolder}
	for name, c := range map[string]struct {
		event service.AcquireEvent
		want  int
	}{
		"brief timeout": {timeoutOf("k", briefWait), 1},
		"deadline":      {service.AcquireEvent{Result: service.AcquireCancelled, Wait: time.Hour, Cause: held}, 1},
		"busy":          {service.AcquireEvent{Result: service.AcquireBusy, Refused: service.RefusedWaiters}, 1},
		"quota":         {service.AcquireEvent{Result: service.AcquireRejected, Refused: service.RefusedLockQuota}, 1},
		"failed try":    {timeoutOf("k", 0), 0},
		"standby":       {service.AcquireEvent{Result: service.AcquireTimedOut, Wait: briefWait, StoodBy: true}, 0},
		"failover":      {service.AcquireEvent{Result: service.AcquireInterrupted, Refused: service.RefusedDraining}, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			if got := record(t, Config{}, func(tr *Tracer) { fail(tr, c.event) }); len(got) != c.want {
				t.Errorf("%s: got %d traces, want %d", name, len(got), c.want)
			}
		})
	}
}

func TestFloodsOfFailuresLeaveEachBlockedKeyAnExample(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const periods = 20
		var recorded uint64
		traces := record(t, Config{}, func(tr *Tracer) {
			fail(tr, timeoutOf("early", briefWait))
			for period := range periods {
				for range 1000 {
					fail(tr, timeoutOf("hot", briefWait))
				}
				for range recentMax {
					fail(tr, timeoutOf("slow", time.Second))
				}
				for i := range 1000 {
					key := fmt.Sprint("over-quota-", i)
					fail(tr, service.AcquireEvent{Key: key, Result: service.AcquireBusy, Refused: service.RefusedKeys})
				}
				fail(tr, timeoutOf(fmt.Sprint("quiet-", period), briefWait))
				time.Sleep(budgetPeriod)
			}
			recorded = tr.Recorded(ReasonFailed)
		})

		if want := uint64(1 + periods*(1+keyRepeats+budgetKeys+1)); recorded != want {
			t.Errorf("the budgets allowed %d traces, want %d", recorded, want)
		}
		for _, key := range []string{"early", "hot", "slow", "quiet-0", "quiet-19", "over-quota-0"} {
			if !slices.ContainsFunc(traces, func(tr *Trace) bool { return tr.Key == key }) {
				t.Errorf("%s has no trace", key)
			}
		}
	})
}

func TestExamplesOfEverNewKeysAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		traces := record(t, Config{}, func(tr *Tracer) {
			for i := range 10 * examplesKept {
				fail(tr, timeoutOf(fmt.Sprint("order-", i), briefWait))
				time.Sleep(time.Second)
			}
		})
		if len(traces) < examplesKept || len(traces) > 2*examplesKept+recentMax {
			t.Errorf("%d traces are kept", len(traces))
		}
	})
}

func TestASpanKeepsTheIDOfAnUnsampledCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		caller := wire.Trace{0: 0xab, 16: 0xcd}
		traces := record(t, Config{}, func(tr *Tracer) {
			for _, wait := range []time.Duration{briefWait, time.Second} {
				e := timeoutOf("k", wait)
				e.Trace = caller
				fail(tr, e)
			}
			tr.Lost(&service.LateRequest{Key: "k", Token: 7, At: time.Now(), Trace: caller})
		})
		if len(traces) != 3 {
			t.Fatalf("got %d traces, want 3", len(traces))
		}
		id := idOf(&caller).trace
		for _, tr := range traces {
			if tr.ID == id || !slices.Contains(tr.Spans[0].Attributes, callerTraceAttr.String(id.String())) {
				t.Errorf("want a trace of its own with the caller's ID, got %s", show(tr))
			}
		}
	})
}
