package browser

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// adoptedJobs returns a table with jobs from declared crontabs. Their next tick is about 12 hours away.
func adoptedJobs(t *testing.T) *lock.Machine {
	m, now := lock.New(), time.Now().UTC()
	m.Apply(&lock.Entry{First: 1, Commands: []lock.Command{{Kind: lock.KindLevel, Level: lock.Level}}}, &lock.Outcome{})
	apply := func(c lock.Command) uint64 {
		var out lock.Outcome
		m.Apply(&lock.Entry{Epoch: 1, Commands: []lock.Command{c}}, &out)
		return out.Results[0].Token
	}
	daily := fmt.Sprintf("0 %d * * *", now.Add(12*time.Hour).Hour())
	ticks := func(schedule string, n int) []lock.Schedule {
		return (&pastJob{schedule: schedule, runs: strings.Repeat("+", n)}).requests(t, time.Duration(now.UnixNano()))
	}
	start := func(kind lock.Kind, key, host string, s lock.Schedule, delay time.Duration, notice *lock.Notice) lock.Command {
		s.Plan.Holder = host + " job.sh[4121]"
		options := &lock.Options{Job: true, Schedule: s}
		return lock.Command{
			Kind: kind, Key: key, Lease: time.Second, Wall: s.Start + delay,
			Holder: lock.Holder{Name: s.Plan.Holder}, Options: options, Notice: notice,
		}
	}
	succeed := func(key string, token uint64, at time.Duration) {
		apply(lock.Command{Kind: lock.KindFinish, Key: key, Token: token, Report: lock.Report{Ending: lock.Succeeded}, Wall: at})
	}
	declare := func(kind lock.Kind, key, host string, s lock.Schedule, watched bool) {
		c := start(kind, key, host, s, 0, nil)
		c.Declaration = &lock.Declaration{Host: host, File: "/etc/cron.d/" + key, Schedule: s.Plan.Text, Zone: "UTC", Watched: watched}
		apply(c)
	}

	week := ticks(daily, 7)
	declare(lock.KindDeclare, "backup", "db-1", week[0], false)
	declare(lock.KindDeclare, "backup", "db-2", week[0], false)
	declare(lock.KindDeclare, "retired", "db-1", week[0], false)
	for i, s := range week {
		token := apply(start(lock.KindRun, "backup", "db-1", s, 0, nil))
		succeed("backup", token, s.Start+time.Duration(20+i)*time.Minute)
		if i < 3 {
			apply(start(lock.KindNotice, "backup", "db-2", s, time.Second, &lock.Notice{}))
			succeed("retired", apply(start(lock.KindRun, "retired", "db-1", s, 0, nil)), s.Start+time.Minute)
		}
		succeed("drifts", apply(start(lock.KindRun, "drifts", "web-1", s, 0, nil)), s.Start+time.Second)
		apply(start(lock.KindNotice, "drifts", "web-1", s, time.Hour, &lock.Notice{Drift: lock.Needless}))
	}
	declare(lock.KindWithdraw, "retired", "db-1", week[6], false)

	succeed("sync", apply(start(lock.KindRun, "sync", "web-2", week[3], 0, nil)), week[3].Start+9*time.Hour)
	token := apply(start(lock.KindRun, "sync", "web-2", week[4], 0, nil))
	apply(start(lock.KindNotice, "sync", "web-2", week[5], 0, &lock.Notice{Yields: true}))
	succeed("sync", token, week[5].Start+time.Hour)
	succeed("sync", apply(start(lock.KindRun, "sync", "web-2", week[6], 0, nil)), week[6].Start+8*time.Hour)

	twice := daily + "; 30" + strings.TrimPrefix(daily, "0")
	declare(lock.KindDeclare, "logrotate", "web-1", ticks(twice, 1)[0], true)
	return m
}

func TestDeclaredAndWatchedJobsAreShownAndStopped(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t, "--data-dir", t.TempDir())
	w, axe := openTab(t), loadAxe(t)
	w.signIn(s, tokens["admin"])
	w.to("/jobs")
	w.awaitText("ticketing crontab wrap")

	w.expects("503") // a poll can fall into the restore
	restoreTable(t, s, tokens["admin"], adoptedJobs(t))
	const script = "trap 'echo cleaned up; exit 1' TERM; sleep 600 & wait"
	older := runJob(t, s, script, "report", "--watch-only", "--keep-output")
	row := func(key, pattern string) {
		t.Helper()
		w.await(fmt.Sprintf(`/%s/s.test(document.querySelector('[data-job=%q]')?.innerText)`, pattern, key))
	}
	row("report", "running.*only watched")
	newer := runJob(t, s, script, "report", "--watch-only", "--lease=20s", "--keep-output")
	row("report", "2 runs at once")
	row("backup", "db-2 didn’t start the latest scheduled run.*succeeded")
	row("drifts", "conflict")
	row("logrotate", "; and .*idle.*only watched")
	row("retired", "idle")
	w.await("document.querySelector('[data-job=sync] .overlapped.dot') && /overlapped/.test(document.querySelector('.run-legend').innerText)")

	w.to("/job?key=backup")
	w.await(`/db-2.*silent.*ago.*in .etc.cron.d.backup/s.test(document.querySelector('.job-machines li')?.innerText)`)
	w.inspect("watched-standby", axe)
	w.to("/job?key=logrotate")
	w.await("/No runs yet.*never/s.test(document.body.innerText) && document.querySelectorAll('.job-cron').length === 2")
	w.inspect("watched-declared", "")

	w.to("/job?key=report")
	w.awaitText("2 runs are in progress")
	w.button("Stop…")
	w.awaitText("no other host takes over")
	w.set("run", "1")
	w.fill(`dialog input[name="reason"]`, "one is enough")
	w.button("Stop")
	if out := awaitEnd(newer); !strings.Contains(out, "cleaned up") || older.Exited() {
		t.Errorf("only the chosen run must get TERM: %s", out)
	}
	w.button("Pause…")
	w.awaitText("it still runs during the pause")
	w.fill(`dialog input[name="reason"]`, "maintenance")
	w.button("Pause job")
	w.awaitText("it triggers no alerts, but still runs")
	w.awaitText("stopped by")

	w.clickMoving(".job-runs tbody a")
	w.await(fact("Lock") + "?.startsWith('none') && document.querySelector('.output')")
	if eval[bool](w, `/Waited/.test(document.querySelector('.run-facts').innerText) || !!document.querySelector('.run-facts a[href*=client]')`) {
		t.Error("the page of a watched run has a wait or a link to a client")
	}
}

func TestAWatchedRunOpensItsOwnEntryInHistory(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t, "--data-dir", t.TempDir())
	w := openTab(t)
	w.signIn(s, tokens["admin"])
	for key, script := range map[string]string{"backup": "exit 3", "report": "exit 4", "cleanup": "true"} {
		awaitEnd(runJob(t, s, script, key, "--watch-only"))
	}
	for key, story := range map[string]string{"backup": "failed with exit code 3", "cleanup": "succeeded after"} {
		w.to("/job?key=" + key)
		w.clickMoving(".job-runs tbody a")
		w.click(".run-facts header a")
		w.await(fmt.Sprintf(`/%s.*%s/s.test(document.querySelector('#chosen-entry')?.innerText)`, key, story))
		w.awaitText("failed with exit code 4")
		w.inspect("watched-history-"+key, "")
	}
}
