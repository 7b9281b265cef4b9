package httpapi

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// operate carries out an operator's request, which must succeed.
func (w *world) operate(request func(done func(error))) {
	w.t.Helper()
	result := make(chan error, 1)
	request(func(err error) { result <- err })
	if err := <-result; err != nil {
		w.t.Fatal(err)
	}
}

// pauseJob gives the key k a record with the token 1, and pauses it.
func (n *testNode) pauseJob(d time.Duration) {
	n.t.Helper()
	n.claim(100, `"job": true`).want(200, "token=1")
	n.release(1)
	n.operate(func(done func(error)) { n.service.Pause("k", d, "ana", "migration", done) })
}

func TestStoppedHolderIsToldAndKeepsItsLock(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		const renewal = `{"key": "k", "token": "1"}`
		n.claim(1, `"stoppable": true`).want(200, "stop=<nil>")
		n.post("renew", renewal).want(200, "stop=<nil>", "by=<nil>")
		n.operate(func(done func(error)) { n.service.Stop("k", 1, "ana", "it hangs", 0, done) })

		n.claim(1, `"stoppable": true`).want(200, "token=1", "stop=true", "by=ana", "reason=it hangs")
		next := n.claim(2, longWait)
		for range 3 {
			time.Sleep(20 * time.Second)
			synctest.Wait()
			n.post("renew", renewal).want(200, "valid_ms=30000", "stop=true", "by=ana", "reason=it hangs")
		}
		n.wantWaiters(1)
		n.post("release", `{"key": "k", "token": "1", "outcome": "interrupted"}`).want(200)
		next.want(200, "token=2", "stop=<nil>")
	})
}

func TestPausedJobLooksHeldAndNamesItsPause(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		const hourly = `"once_per": "hour", "zone": "UTC", "scheduled_at": "2000-01-01T00:00:00Z", "wait": "1h"`
		n.pauseJob(2 * time.Hour)
		pause := []string{"paused_until=2000-01-01T02:00:00Z", "by=ana", "reason=migration"}
		held := append([]string{"code=held"}, pause...)

		start := time.Now()
		n.claim(1, hourly+`, "skip_paused": true`).want(409, held...)
		n.post("acquire", `{"key": "k"}`).want(409, held...)
		if took := time.Since(start); took > time.Second {
			t.Errorf("the skips took %v", took)
		}

		n.claim(2, polling).want(409, append(pause, "code=waiting")...)
		n.claim(3, `"wait": "1m"`).want(409, held...)
		n.claim(4, hourly).want(409, append(pause, "code=period_over")...)
		waiter := n.claim(5, longWait)
		n.operate(func(done func(error)) { n.service.Resume("k", done) })
		waiter.want(200, "token=2")
	})
}

func TestPauseEndsTheWaitOfARunThatSkipsPauses(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		n.claim(1, longLease+`, "job": true`).want(200)
		waiter := n.claim(2, longWait+`, "skip_paused": true`)
		n.operate(func(done func(error)) { n.service.Pause("k", time.Hour, "ana", "migration", done) })
		waiter.want(409, "code=held", "by=ana")
	})
}

func TestAlertOptionsReachTheRecord(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		n.post("acquire", `{"key": "k", "warn_after": "90s", "alert_after": 3}`).want(200)
		if j := n.service.Job("k"); j == nil || j.WarnAfter != 90*time.Second || j.AlertAfter != 3 {
			t.Errorf("got %+v", j)
		}
	})
}

func TestNoOutputMakesAReleaseFail(t *testing.T) {
	quote := func(text string) string {
		quoted, _ := json.Marshal(text)
		return string(quoted)
	}
	controls := strings.Repeat("\x00", wire.MaxOutput)
	outputs := []struct{ sent, kept string }{
		{`"no such table\n"`, "no such table\n"},
		{quote(controls), controls},
		{quote(strings.Repeat("€", wire.MaxOutput)), strings.Repeat("€", wire.MaxOutput/len("€"))},
		{"\"\x82\xac cut\"", "\ufffd cut"},
		{`"half \ud800"`, "half \ufffd"},
	}
	anywhere(t, func(t *testing.T, n *testNode) {
		for i, output := range outputs {
			n.claim(i, `"job": true`).want(200)
			n.post("release", fmt.Sprintf(`{"key": "k", "token": "%d", "outcome": "failed", "output": %s}`, i+1, output.sent)).want(200)
			last, _ := n.releases.Load("k")
			if got := last.(service.ReleaseEvent).Output; got != output.kept {
				t.Errorf("case %d: got %d bytes, %.40q", i, len(got), got)
			}
		}
	})
}

func TestReleaseCanBeRepeatedWithoutItsOutput(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		n.claim(1, longLease).want(200)
		n.post("release", `{"key": "k", "token": "1", "name": "a", "output": "text"}`).want(200)
		n.post("release", `{"key": "k", "token": "1", "name": "a"}`).want(200)
		n.post("release", `{"key": "k", "token": "1", "name": "b"}`).want(410)
	})
}

func TestTraceStateReachesTheLeaderOnlyWithItsParent(t *testing.T) {
	const parent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
	anywhere(t, func(t *testing.T, n *testNode) {
		for i, c := range []struct{ parent, state, want string }{
			{parent, "a=1,b=2", "a=1,b=2"},
			{"", "a=1", ""},
			{parent, "a=" + strings.Repeat("1", wire.MaxTraceState), ""},
		} {
			headers := []string{"Traceparent", c.parent, "Tracestate", c.state}
			n.claim(i, longLease, headers...).want(200)
			n.post("release", fmt.Sprintf(`{"key": "k", "token": "%d"}`, i+1), headers...).want(200)
			acquire, _ := n.acquires.Load("k")
			release, _ := n.releases.Load("k")
			got := [2]string{acquire.(service.AcquireEvent).TraceState, release.(service.ReleaseEvent).TraceState}
			if got != [2]string{c.want, c.want} {
				t.Errorf("case %d: got %q", i, got)
			}
		}
	})
}
