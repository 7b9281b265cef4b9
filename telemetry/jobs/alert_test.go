package jobs

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

var minutely = request{host: "a", text: "* * * * *"}

// start starts a run that can be stopped.
func (w *table) start(q request, at string, alerts lock.Alerts) (token uint64) {
	c := w.command(q, at)
	c.Kind, c.Stoppable, c.Claim, c.Options.Alerts = lock.KindHold, true, lock.Claim{1, byte(c.Wall / time.Minute), q.host[0]}, alerts
	return w.apply(c)
}

var migration = &lock.Cause{By: "alice", Reason: "migration"}

func (w *table) pause(at string, length time.Duration) {
	w.apply(lock.Command{Kind: lock.KindPause, Wall: unix(w.time(at)), Cooldown: length, Cause: migration})
}

func (w *table) resume(at string) {
	w.apply(lock.Command{Kind: lock.KindResume, Wall: unix(w.time(at))})
}

func (w *table) wantProblems(at string, state State, slow bool) {
	w.t.Helper()
	status := statusAt(w.record(), w.time(at))
	gotState, gotSlow := status.Problem, status.Slow
	if gotState != state || gotSlow != slow || status.Alerting() != (state != "" || slow) {
		w.t.Errorf("at %s: got %q and slow %t, want %q and %t", at, gotState, gotSlow, state, slow)
	}
}

func TestTheLimitOfARun(t *testing.T) {
	took := func(d time.Duration, e lock.Ending) []lock.Run {
		return []lock.Run{{Report: lock.Report{Ending: e}, Token: 1, Start: day, End: day + d}}
	}
	for name, c := range map[string]struct {
		job  lock.Job
		want time.Duration
	}{
		"five minutes more":          {lock.Job{Period: day, Runs: took(2*time.Second, lock.Succeeded)}, 5*time.Minute + 2*time.Second},
		"three times":                {lock.Job{Period: day, Runs: took(time.Hour, lock.Succeeded)}, 3 * time.Hour},
		"one period":                 {lock.Job{Period: time.Minute, Runs: took(2*time.Second, lock.Succeeded)}, time.Minute},
		"no period":                  {lock.Job{Runs: took(day, lock.Succeeded)}, 3 * day},
		"a displaced success":        {lock.Job{LastSuccess: took(time.Hour, lock.Succeeded)[0]}, 3 * time.Hour},
		"no outcomes":                {lock.Job{Runs: took(time.Hour, lock.Finished)}, 3 * time.Hour},
		"only a failure":             {lock.Job{Period: time.Hour, Runs: took(time.Second, lock.Failed)}, time.Hour},
		"the first of a long period": {lock.Job{Period: 7 * day}, day},
		"nothing to go by":           {lock.Job{}, 0},
		"its own limit":              {lock.Job{Period: time.Minute, Alerts: lock.Alerts{WarnAfter: time.Hour}}, time.Hour},
	} {
		if got := WarnAfter(&c.job); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestAHungDailyJobAlertsWithinMinutes(t *testing.T) {
	w := newTable(t)
	w.run(nightly, "1 02:00", lock.Succeeded)
	token := w.start(nightly, "2 02:00", lock.Alerts{})
	w.want("2 02:05", Running, "", "running")
	j := w.want("2 02:06", Slow, "succeeded running", "still running for 6 min, normally 1 s")
	if !j.Alerting || !j.SlowAt.Equal(w.time("2 02:05").Add(time.Second)) || !strings.Contains(j.Advice, "locks stop") {
		t.Errorf("got %+v", j)
	}
	w.end(token, "2 02:07", lock.Succeeded)
	w.wantProblems("2 02:08", "", false)
}

func TestTheSummaryBeginsWithTheNewestProblem(t *testing.T) {
	for warnAfter, begin := range map[time.Duration]string{0: "still running for 5 min, normally 1 s; ", time.Hour: ""} {
		w := newTable(t)
		w.run(minutely, "1 02:00", lock.Succeeded)
		w.run(minutely, "1 02:01", lock.Failed)
		w.start(minutely, "1 02:01", lock.Alerts{WarnAfter: warnAfter})
		for minute := 2; minute <= 5; minute++ {
			w.ask(minutely, fmt.Sprint("1 02:0", minute))
		}
		w.want("1 02:06", Failing, "", begin+"missed: the lock was held by a job[1] when the job was started, for 4 scheduled runs; before that: failed")
		w.wantProblems("1 02:06", Failing, begin != "")
	}
}

func TestTheAdviceIsAboutTheNewestProblem(t *testing.T) {
	w := newTable(t)
	w.run(nightly, "1 02:00", lock.Failed)
	w.ask(nightly, "2 02:00")
	w.wantAdvice("2 03:00", Failing, "flags: --scheduled-at 2027-01-02T02:00:00Z")
}

func TestAMissedPeriodDoesNotNameWhoLeftACooldown(t *testing.T) {
	w := newTable(t)
	token := w.apply(lock.Command{Kind: lock.KindClaim, Claim: lock.Claim{1}, Lease: time.Second, Holder: lock.Holder{Name: "vm ticketing[1]"}})
	w.apply(lock.Command{Kind: lock.KindCool, Token: token, Cooldown: 2 * day, Wall: unix(w.time("1 01:00"))})
	w.ask(nightly, "1 02:00")
	w.want("1 03:00", Missed, "missed", "missed: the job was started, but didn't get its lock")
}

func TestAPausedJobRaisesNoAlert(t *testing.T) {
	for name, prepare := range map[string]func(w *table){
		"late":    func(w *table) { w.run(nightly, "1 02:00", lock.Succeeded) },
		"failing": func(w *table) { w.run(oncePer, "1 02:00", lock.Failed) },
		"slow":    func(w *table) { w.start(oncePer, "1 02:00", lock.Alerts{}) },
		"missed":  func(w *table) { w.ask(oncePer, "1 02:00") },
		"overdue": func(w *table) {
			c := w.command(oncePer, "1 02:00")
			c.Options.Overdue = time.Hour
			w.end(w.apply(c), "1 02:00", lock.Succeeded)
		},
	} {
		w := newTable(t)
		prepare(w)
		w.pause("2 01:00", 2*day)
		j := w.want("4 00:59", Paused, "", "paused by alice until 2027-01-04 01:00 UTC (migration)")
		if j.Alerting || j.Pause == nil {
			t.Errorf("%s, during the pause: got %+v", name, j)
		}
		j = w.want("4 01:00", State(name), "", "")
		if !j.Alerting || j.Pause != nil {
			t.Errorf("%s, after the pause: got %+v", name, j)
		}
	}
}

func TestASkippedPeriodIsReportedWhenThePauseEnds(t *testing.T) {
	for _, q := range []request{nightly, oncePer} {
		w := newTable(t)
		w.end(w.start(q, "1 02:00", lock.Alerts{AlertAfter: 5}), "1 02:00", lock.Succeeded)
		w.pause("2 01:00", 2*day)
		w.ask(q, "2 02:00")
		w.ask(q, "3 02:00")
		w.want("3 02:30", Paused, "succeeded paused", "")
		w.resume("3 03:00")
		w.want("3 03:00", Missed, "succeeded paused", "skipped: the job was paused by alice (migration), for 2 scheduled runs")
		w.wantProblems("3 03:00", Missed, false)
		w.wantAdvice("3 03:00", Missed, "flags: --scheduled-at 2027-01-03T02:00:00Z")

		w.run(q, "3 03:01", lock.Succeeded)
		w.wantProblems("3 03:02", "", false)
		if !statusAt(w.record(), w.time("3 03:02")).FailureOrMiss.Paused {
			t.Error("a skipped period is reported although a success has followed")
		}
	}
}

func TestALongPauseIsOneRowAfterTheRunsThatItHasDisplaced(t *testing.T) {
	w := newTable(t)
	w.run(minutely, "1 02:00", lock.Succeeded)
	w.run(minutely, "1 02:01", lock.Failed)
	w.pause("1 02:01", day)
	for minute := 2; minute < 40; minute++ {
		w.ask(minutely, fmt.Sprintf("1 02:%02d", minute))
	}
	skips := w.want("1 02:39", Paused, "succeeded failed paused", "").Runs[2]
	if skips.Text != "skipped: the job was paused by alice (migration), for 20 or more scheduled runs" || skips.Periods != lock.MaxRuns {
		t.Errorf("got %+v", skips)
	}
}

func TestAPauseThatSkipsNothingLeavesNoProblem(t *testing.T) {
	w := newTable(t)
	w.run(nightly, "1 02:00", lock.Succeeded)
	w.pause("1 09:00", time.Hour)
	w.want("1 10:00", Succeeded, "succeeded", "succeeded")
}

func TestAStoppedRunNamesTheOperator(t *testing.T) {
	w := newTable(t)
	token := w.start(nightly, "1 02:00", lock.Alerts{})
	w.apply(lock.Command{Kind: lock.KindStop, Token: token, Wall: unix(w.time("1 02:10")), Cooldown: time.Hour, Cause: migration})
	j := w.want("1 02:10", Paused, "running", "")
	if j.Stop == nil || !strings.HasSuffix(j.Text, "running, asked to stop by alice (migration)") {
		t.Errorf("got %+v", j)
	}
	w.apply(lock.Command{Kind: lock.KindInterrupt, Token: token, Report: lock.Report{Ending: lock.Interrupted}, Wall: unix(w.time("1 02:11"))})
	w.want("1 03:10", Failing, "interrupted", "stopped by alice (migration)")
	w.wantAdvice("1 03:10", Failing, "flags: --scheduled-at 2027-01-01T02:00:00Z")
}

func TestAlertAfterCountsPeriodsNotMachines(t *testing.T) {
	w := newTable(t)
	for d := 1; d <= 3; d++ {
		at := fmt.Sprint(d, " 02:00")
		for machine := range lock.MaxRuns + 1 {
			q := request{host: string(rune('a' + machine)), text: nightly.text}
			w.end(w.start(q, at, lock.Alerts{AlertAfter: 3}), at, lock.Failed)
		}
		w.want(at, Failing, "", "failed")
		w.wantProblems(at, map[bool]State{true: Failing}[d == 3], false)
	}
}

func TestAlertAfterAddsFailedMissedAndLatePeriods(t *testing.T) {
	w, alerts := newTable(t), lock.Alerts{AlertAfter: 3}
	w.end(w.start(nightly, "1 02:00", alerts), "1 02:00", lock.Succeeded)
	w.end(w.start(nightly, "2 02:00", alerts), "2 02:00", lock.Failed)
	w.ask(nightly, "3 02:00")
	w.wantProblems("4 02:04", "", false)
	w.wantProblems("4 02:06", Late, false)
}

func TestAlertAfterDoesNotHideAHungRetry(t *testing.T) {
	w, alerts := newTable(t), lock.Alerts{AlertAfter: 3, WarnAfter: time.Minute}
	w.end(w.start(nightly, "1 02:00", alerts), "1 02:00", lock.Failed)
	w.start(nightly, "1 02:01", alerts)
	w.wantProblems("1 02:03", "", true)
	w.want("1 02:03", Failing, "failed running", "still running for 2 min, longer than its limit of 1 min; before that: failed")
	_, sum := Survey([]*Status{statusAt(w.record(), w.time("1 02:03")), statusAt(daily(on(1, lock.Failed)), w.time("1 02:03"))})
	if sum.Message != "2 jobs need attention (1 failing, 1 slow)" {
		t.Errorf("got %+v", sum)
	}
}
