//go:build dist

package main

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/calendar/schedule"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// job returns the server's record of a job. It is empty if there is none.
func (m *machine) job(key string) (j jobs.Job) {
	m.t.Helper()
	out, err := m.command("ticketing jobs --json " + key).Output()
	if err != nil {
		return j
	}
	err = json.Unmarshal(out, &j)
	if err != nil {
		m.t.Fatalf("%v: %s", err, out)
	}
	return j
}

// awaitOutcome waits until the last run of a job has an outcome, and returns the job.
func (m *machine) awaitOutcome(key, outcome string) (j jobs.Job) {
	m.t.Helper()
	testenv.AwaitNoError(m.t, timeout, func() error {
		j = m.job(key)
		if j.LastRun == nil || j.LastRun.Outcome != outcome {
			return fmt.Errorf("%s has not %s: %+v\n%s", key, outcome, j, m.run("journalctl --no-pager --lines 20"))
		}
		return nil
	})
	return j
}

// The example of docs/jobs/running-jobs.md works under a real systemd.
func TestASystemdTimerRunsAJob(t *testing.T) {
	m := boot(t, "timer", "10.78.0.21")
	tool(t, "cp", built(t, "_"+runtime.GOARCH+".deb"), m.root+"/srv/ticketing.deb")
	tool(t, "cp", "../../docs/examples/nightly-report.service", "../../docs/examples/nightly-report.timer", m.root+"/etc/systemd/system")
	m.run(`dpkg --install /srv/ticketing.deb && systemctl enable --now ticketing
mkdir /etc/ticketing-client && install -m 644 /etc/ticketing/local-client.json /etc/ticketing-client/app.json
printf '#!/bin/sh\necho $TICKETING_TICK >> /srv/ticks\nif [ -e /srv/hang ]; then exec sleep 600; fi\n' > /opt/report.sh && chmod +x /opt/report.sh`)
	warnings := m.run("systemd-analyze verify nightly-report.timer nightly-report.service")
	if strings.Contains(warnings, "nightly-report") {
		t.Errorf("systemd-analyze verify: %s", warnings)
	}

	makeUpForAMissedStart(m)
	startAtTheNextMinute(m)
	compareCalendars(m)
}

// makeUpForAMissedStart runs the example as it is, but without its random delay, on a machine that was off for two days.
func makeUpForAMissedStart(m *machine) {
	const key = "nightly-report"
	m.run(`mkdir -p /var/lib/systemd/timers /run/systemd/system/nightly-report.timer.d
printf '[Timer]\nRandomizedDelaySec=0\nAccuracySec=1s\n' > /run/systemd/system/nightly-report.timer.d/test.conf
touch --date '2 days ago' /var/lib/systemd/timers/stamp-nightly-report.timer
touch /srv/hang
systemctl daemon-reload && systemctl enable --now nightly-report.timer`)
	m.awaitOutcome(key, jobs.OutcomeRunning)
	testenv.AwaitWithin(m.t, timeout, "the job's program", func() bool { return m.command("pgrep --exact sleep").Run() == nil })

	m.run("systemctl stop nightly-report.service && rm /srv/hang")
	m.awaitOutcome(key, "interrupted")
	result := m.run("systemctl show --property Result --value nightly-report.service")
	if result != "success\n" {
		m.t.Errorf("after a stop, the result of the unit is %s", result)
	}

	m.run("systemctl start nightly-report.service")
	j := m.awaitOutcome(key, "succeeded")
	if j.Schedule.Words != "every day at 02:00" || j.Schedule.Zone != "Europe/Berlin" {
		m.t.Errorf("the job has the schedule %+v", j.Schedule)
	}

	m.run("systemctl start nightly-report.service") // by hand, in a period that is done
	ticks := m.run("cat /srv/ticks")
	if strings.Count(ticks, "T0") != 2 {
		m.t.Errorf("want the interrupted run and one success, got runs for these ticks:\n%s", ticks)
	}
}

// startAtTheNextMinute runs a copy of the example with another time and key, and a shorter delay.
func startAtTheNextMinute(m *machine) {
	const key = "soon"
	berlin, err := schedule.LoadZone("Europe/Berlin")
	if err != nil {
		m.t.Fatal(err)
	}
	tick := time.Now().Add(time.Minute + 15*time.Second).Truncate(time.Minute).In(berlin)
	m.run(fmt.Sprintf(`cd /etc/systemd/system
sed 's/nightly-report/soon/; s/0 2 \* \* \*/%s * * */' nightly-report.service > soon.service
sed 's/02:00/%s/; s/10min/5s\nAccuracySec=1s/' nightly-report.timer > soon.timer
systemctl daemon-reload && systemctl enable --now soon.timer`, tick.Format("4 15"), tick.Format("15:04")))

	j := m.awaitOutcome(key, "succeeded")
	if j.State != jobs.Succeeded || !j.LastRun.Tick.Equal(tick) {
		m.t.Errorf("want a success for %v, got %s: %+v", tick, j.State, j.LastRun)
	}
	log := m.run("journalctl --no-pager --unit soon.service")
	if strings.Contains(log, "ticketing run:") {
		m.t.Errorf("a start within the delay must be silent:\n%s", log)
	}
}

var (
	calendarRow = regexp.MustCompile("(?m)^\\| `([^`]+)` \\| `([^`]+)` \\|$")
	elapse      = regexp.MustCompile(`\d{4}-\d\d-\d\d \d\d:\d\d:\d\d`)
)

// compareCalendars checks the manual's table from OnCalendar to --schedule against systemd.
func compareCalendars(m *machine) {
	const iterations = 30
	manual, err := os.ReadFile("../../docs/jobs/running-jobs.md")
	if err != nil {
		m.t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(manual), "| `OnCalendar` | `--schedule` |\n")
	table, _, _ = strings.Cut(table, "\n\n")
	rows := calendarRow.FindAllStringSubmatch(table, -1)
	if len(rows) == 0 {
		m.t.Fatal("found no table of calendars in the manual")
	}
	for _, row := range rows {
		s, err := schedule.Parse(row[2], "UTC")
		if err != nil {
			m.t.Fatal(err)
		}
		tick := time.Date(2027, time.January, 1, 0, 0, 0, 0, time.UTC)
		out := m.run(fmt.Sprintf("TZ=UTC systemd-analyze calendar --base-time @%d --iterations %d '%s'", tick.Unix(), iterations, row[1]))
		starts := elapse.FindAllString(out, -1)
		if len(starts) != iterations {
			m.t.Fatalf("%s: want %d times, got:\n%s", row[1], iterations, out)
		}
		for _, start := range starts {
			tick = s.Next(tick)
			if start != tick.Format(time.DateTime) {
				m.t.Fatalf("systemd starts %q at %s, but the tick of %q is %v", row[1], start, s, tick)
			}
		}
	}
}
