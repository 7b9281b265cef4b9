package browser

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// crontabLines are the lines that each machine of troubledFleet watches.
var crontabLines = strings.Fields(`sync-config logrotate apt-update clean-tmp renew-certs fstrim ship-logs check-disks rotate-keys
	prune-images updatedb scan-files trim-journal report-usage check-ntp purge-cache audit-users pull-secrets warm-cache send-metrics`)

// troubledFleet returns a table in which 500 machines watch 20 daily lines. Three things have gone wrong at the last tick,
// about an hour ago: web-317 was dead, sync-config has failed on 490 machines, and the locked job db/backup has failed.
func troubledFleet(t *testing.T) *lock.Machine {
	m, now := lock.New(), time.Now().UTC()
	m.Apply(&lock.Entry{First: 1, Commands: []lock.Command{{Kind: lock.KindLevel, Level: lock.Level}}}, &lock.Outcome{})
	apply := func(c lock.Command) uint64 {
		var out lock.Outcome
		m.Apply(&lock.Entry{Epoch: 1, Commands: []lock.Command{c}}, &out)
		return out.Results[0].Token
	}
	start := func(kind lock.Kind, key, host string, s lock.Schedule) lock.Command {
		s.Plan.Holder = host + " job.sh[4121]"
		options := &lock.Options{Job: true, Schedule: s}
		return lock.Command{Kind: kind, Key: key, Lease: time.Second, Wall: s.Start, Holder: lock.Holder{Name: s.Plan.Holder}, Options: options}
	}
	daily := pastJob{schedule: fmt.Sprintf("0 %d * * *", now.Add(-time.Hour).Hour()), runs: "++"}

	for day, tick := range daily.requests(t, time.Duration(now.UnixNano())) {
		isLast := day == len(daily.runs)-1
		for n := 1; n <= 500; n++ {
			host := fmt.Sprintf("web-%03d", n)
			if isLast && host == "web-317" {
				continue
			}
			for i, line := range crontabLines {
				c := start(lock.KindReport, line+"@"+host, host, tick)
				c.Wall, c.Report = tick.Start+time.Second, pastEndings['+']
				c.Notice = &lock.Notice{Watch: uint64(day + 1), Ran: time.Second}
				if isLast && i == 0 && n <= 491 {
					c.Report = pastEndings['x']
				}
				apply(c)
			}
		}

		token := apply(start(lock.KindRun, "db/backup", "db-1", tick))
		finish := lock.Command{Kind: lock.KindFinish, Key: "db/backup", Token: token, Report: pastEndings['+'], Wall: tick.Start + time.Minute}
		if isLast {
			finish.Report = lock.Report{Ending: lock.Failed, Code: 1}
		}
		apply(finish)
	}

	// Without a recent entry, the time since the tick would be an outage, and the missing results would get five more minutes.
	recent := lock.Schedule{Start: time.Duration(now.UnixNano()), Overdue: 24 * time.Hour}
	token := apply(start(lock.KindRun, "db/vacuum", "db-1", recent))
	apply(lock.Command{Kind: lock.KindFinish, Key: "db/vacuum", Token: token, Report: pastEndings['+'], Wall: recent.Start})
	return m
}

// It leaves its pictures in artefacts/fleet-*.png.
func TestOverviewNamesThreeCausesAmong500Machines(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t, "--data-dir", t.TempDir())
	restoreTable(t, s, tokens["admin"], troubledFleet(t))
	w, axe := openTab(t), loadAxe(t)
	w.signIn(s, tokens["admin"])
	w.setTheme(themes[0])
	w.await("document.querySelectorAll('.problem-list .current.severe').length === 3") // after a restore, that takes 15 s
	const count = "511 jobs need attention"
	w.await(says(".job-alerts", count) + " && " + says(".job-states", count))

	causes := []string{`job "db/backup" is failing`, `"sync-config" fails on 490 of 500 hosts`, "host web-317 is silent: 20 jobs are late"}
	for _, text := range []string{"db/backup", "fails on 490 of 500 hosts", "is silent"} {
		w.awaitOnFirstScreen(text)
	}
	w.await("document.querySelector('.overview [data-job]')") // it only runs jobs
	status, _ := manage(t, s, tokens["admin"], "status").CombinedOutput()
	for _, cause := range causes {
		if !strings.Contains(string(status), "INCIDENT: "+cause) {
			t.Errorf("want %s, got:\n%s", cause, status)
		}
	}
	t.Logf("%s", status)
	w.inspect("fleet-overview", axe)
	for _, th := range []theme{themes[1], themes[3]} {
		w.setTheme(th)
		w.keepScreenshot("fleet-overview-" + th.name)
	}

	w.actOn("web-317 is silent", "Show the host")
	w.await(`document.querySelectorAll('[data-job$="@web-317"]').length === 20`)
	w.to("/jobs")
	w.await(says(".title", count))
	w.to("/job?key=sync-config@web-001")
	w.await("/An incident is open.*490 of 500/s.test(document.querySelector('.incident-note')?.innerText)")
	w.inspect("fleet-job", "")
	w.click(".incident-note a[href*=token]")
	w.await("document.querySelector('.run-facts')")
}
