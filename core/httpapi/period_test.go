package httpapi

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// run asks for a job with further fields, and reports a success if it is granted.
func (n *testNode) run(fields string, status int, want ...string) map[string]any {
	n.t.Helper()
	body := n.post("acquire", `{"key": "k", "zone": "UTC", "name": "web-1", `+fields+`}`).want(status, want...)
	if status == 200 {
		n.post("release", fmt.Sprintf(`{"key": "k", "token": %q, "outcome": "succeeded"}`, body["token"])).want(200)
	}
	synctest.Wait()
	return body
}

func TestOncePerTakesThePeriodsOfRun(t *testing.T) {
	for text, want := range map[string]time.Duration{"1d": 24 * time.Hour, "7d": 168 * time.Hour, "15min": 15 * time.Minute, " hour ": time.Hour} {
		r, err := parsed(operations["acquire"], fmt.Appendf(nil, `{"key": "k", "once_per": %q, "zone": "UTC"}`, text), noon)
		if err != nil || r.Period != want {
			t.Errorf("%q: got %+v, %v", text, r, err)
		}
	}
}

func TestACallerWhoseClockIsAheadLosesNoRun(t *testing.T) {
	const hourly = `"once_per": "hour"`
	anywhere(t, func(_ *testing.T, n *testNode) {
		n.run(hourly, 200)
		time.Sleep(time.Hour - 2*time.Minute)
		n.run(hourly, 409, "code=done")
		time.Sleep(2*time.Minute - time.Second)
		for range 3 {
			n.run(hourly, 200)
			n.run(hourly, 409, "code=done") // a second machine that is ahead
			time.Sleep(2 * time.Second)
			n.run(hourly, 409, "code=done") // one that is not
			time.Sleep(time.Hour - 2*time.Second)
		}
	})
}

func TestTheSkipOfAnEarlyStartIsNotExpected(t *testing.T) {
	const success = "success=map[at:2000-01-01T00:00:00Z by:web-1 expected:%t for:2000-01-01T00:00:00Z]"
	anywhere(t, func(_ *testing.T, n *testNode) {
		n.run(`"once_per": "hour"`, 200)
		time.Sleep(time.Hour - time.Second)
		n.run(`"once_per": "hour", "scheduled_at": "2000-01-01T00:58:59Z"`, 409, fmt.Sprintf(success, true), "warning=<nil>")
		n.run(`"once_per": "hour", "started_at": "2000-01-01T00:59:00Z"`, 409, fmt.Sprintf(success, false))
		n.run(`"once_per": "hour", "scheduled_at": "2000-01-01T00:59:58Z"`, 409, fmt.Sprintf(success, false),
			"warning=this run started only 2s before the next period: use schedule, which accepts an early start")
	})
}

func TestAJobThatIsDueAtTheEndOfItsPeriodRunsOnce(t *testing.T) {
	at(t, "a", func(_ *testing.T, n *testNode) {
		time.Sleep(59*time.Minute + time.Second)
		for range 3 {
			n.run(`"once_per": "hour"`, 200)
			time.Sleep(time.Second)
			n.run(`"once_per": "hour"`, 409, "code=done")
			time.Sleep(time.Hour - time.Second)
		}
	})
}

func TestAScheduleRunsOncePerTick(t *testing.T) {
	const hourly = `"schedule": "@hourly", "late_after": "10m"`
	anywhere(t, func(t *testing.T, n *testNode) {
		n.run(hourly+`, "overdue": "2h"`, 200, "tick=2000-01-01T00:00:00Z")
		n.run(hourly+`, "overdue": "0s"`, 409, "code=done", "period_end=2000-01-01T01:00:00Z",
			"success=map[at:2000-01-01T00:00:00Z by:web-1 expected:true for:2000-01-01T00:00:00Z]")
		n.run(hourly+`, "again": true`, 200)
		if j := n.service.Job("k"); j.Overdue != 0 || j.Plan.LateAfter != 10*time.Minute || !j.LastSuccess.Again {
			t.Errorf("got %+v", j)
		}

		time.Sleep(time.Hour)
		n.run(hourly+`, "scheduled_at": "2000-01-01T00:59:59Z"`, 409, "code=done")
		n.run(hourly+`, "started_at": "2000-01-01T00:59:59Z"`, 200, "tick=2000-01-01T01:00:00Z")
		n.run(`"schedule": "@daily"`, 409, "warning=<nil>")
		if warning := fmt.Sprint(n.run(hourly, 409)["warning"]); !strings.Contains(warning, `web-1 uses the schedule "@daily"`) {
			t.Errorf("got %s", warning)
		}
		n.run(`"schedule": "@reboot"`, 422, "code=schedule")
	})
}

func TestTheNextTickEndsAWait(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		const run = `{"key": "k", "schedule": "* * * * *", "zone": "UTC", "lease": "100s", "wait": %q}`
		token := n.post("acquire", fmt.Sprintf(run, "0s")).want(200)["token"]
		n.post("acquire", fmt.Sprintf(run, "10s")).want(409, "code=held")
		n.post("acquire", fmt.Sprintf(run, "1h")).want(409, "code=period_over", "period_end=2000-01-01T00:01:00Z")
		n.post("release", fmt.Sprintf(`{"key": "k", "token": %q, "outcome": "interrupted"}`, token)).want(200)
		if got := n.service.Job("k").LastFailure.Ending.String(); got != "interrupted" {
			t.Errorf("got %s", got)
		}
	})
}

func TestEarlyRunWaitsBeyondTheEndOfTheOldPeriod(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		n.run(`"once_per": "hour"`, 200)
		time.Sleep(time.Hour - 5*time.Second)
		n.post("acquire", `{"key": "k", "lease": "40s"}`).want(200)
		n.run(`"once_per": "hour", "wait": "1m"`, 200, "period_end=2000-01-01T02:00:00Z")
	})
}
