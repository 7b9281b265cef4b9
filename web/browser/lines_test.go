package browser

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

var fleetLines = strings.Fields(`aide apt-get backup.sh certbot clamscan cleanup.sh find fstrim logrotate mandb metrics.sh ntpdate
	puppet rkhunter rsync sa1 smartctl tmpreaper updatedb zabbix.sh`)

// fleetJobs returns a table with 20 daily lines on 500 machines. web-007 is dead, certbot fails on three machines, and so
// does the locked job payroll.
func fleetJobs(t *testing.T) *lock.Machine {
	m, now := lock.New(), time.Now().UTC()
	m.Apply(&lock.Entry{First: 1, Commands: []lock.Command{{Kind: lock.KindLevel, Level: lock.Level}}}, &lock.Outcome{})
	daily := fmt.Sprintf("0 %d * * *", now.Add(12*time.Hour).Hour())
	ticks := (&pastJob{schedule: daily, runs: "++"}).requests(t, time.Duration(now.UnixNano()))
	apply := func(kind lock.Kind, key, host string, s lock.Schedule, ending lock.Ending) uint64 {
		s.Plan.Holder = host + " job.sh[4121]"
		c := lock.Command{
			Kind: kind, Key: key, Lease: time.Second, Wall: s.Start + time.Second, Holder: lock.Holder{Name: s.Plan.Holder},
			Options: &lock.Options{Job: true, Schedule: s}, Notice: &lock.Notice{Watch: uint64(s.Start), Ran: time.Second},
			Report: lock.Report{Ending: ending},
		}
		var out lock.Outcome
		m.Apply(&lock.Entry{Epoch: 1, Commands: []lock.Command{c}}, &out)
		return out.Results[0].Token
	}

	for i := range 500 {
		host := fmt.Sprintf("web-%03d", i)
		for _, program := range fleetLines {
			key, ending := program+"-0a1b2c3d@"+host, lock.Succeeded
			if program == "certbot" && i%200 == 12 {
				ending = lock.Failed
			}
			tick := ticks[1]
			if i == 7 {
				tick = ticks[0]
			}
			apply(lock.KindReport, key, host, tick, ending)
		}
	}
	token := apply(lock.KindRun, "payroll", "web-007", ticks[1], 0)
	failure := lock.Command{Kind: lock.KindFinish, Key: "payroll", Token: token, Wall: ticks[1].Start + time.Minute}
	failure.Report = lock.Report{Ending: lock.Failed, Code: 3}
	m.Apply(&lock.Entry{Epoch: 1, Commands: []lock.Command{failure}}, &lock.Outcome{})
	return m
}

func TestAFleetFitsOnOnePageAndAMachineIsPausedAndForgotten(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t, "--data-dir", t.TempDir())
	restoreTable(t, s, tokens["admin"], fleetJobs(t))
	out, err := manage(t, s, tokens["viewer"], "jobs").Output()
	lines := strings.Split(string(out), "\n")
	if err != nil || len(lines) > 30 || !strings.HasPrefix(lines[1], "payroll") {
		t.Errorf("jobs: got %v and %.2000s", err, out)
	}

	w, axe := openTab(t), loadAxe(t)
	w.signIn(s, tokens["admin"])
	rows := func(n int, pattern string) {
		t.Helper()
		w.await(fmt.Sprintf(`document.querySelectorAll('[data-job]').length === %d && `+
			`/%s/s.test(document.querySelector('.jobs tbody').textContent)`,
			n, pattern))
	}
	confirm := func(button string) {
		t.Helper()
		w.fill(`dialog input[name="reason"]`, "a test")
		w.button(button)
		w.await("!document.querySelector('dialog')")
	}

	w.to("/jobs")
	rows(21, `^\s*payroll.*certbot.*fails on 3 of 500.*aide.*late on 1 of 500: web-007`)
	w.inspect("lines", axe)
	w.click(`[data-job="line certbot-0a1b2c3d"] a`)
	rows(50, `^\s*certbot-0a1b2c3d@web-012`)

	w.to("/jobs?machine=web-007")
	rows(21, `^\s*payroll.*with the lock`)
	w.awaitText("Pause…")
	w.button("Pause…")
	confirm("Pause 20 jobs")
	w.awaitText("20 paused")
	w.awaitText("Resume…")
	w.button("Forget…")
	confirm("Forget host")
	w.awaitText("This host has no jobs")
	w.to("/jobs")
	rows(21, `^\s*payroll.*fails on 3 of 499`)
}
