//go:build e2e

package schedule

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcron"
)

func TestTicksAgreeWithDebiansCronAcrossBothChanges(t *testing.T) {
	schedules := []string{
		"@daily", "@hourly", "30 23 * * *", "15 0 * * *", "45 1 * * *", "0 2 * * *", "15 2 * * *", "59 2 * * *", "0 3 * * *", "10,40 2,3 * * *",
		"20 0-23 * * *", "20 * * * *", "*/20 2 * * *", "10 */2 * * *", "50 1,* * * *", "30 2 * * sun", "30 2 * * mon",
		"40 * * * *", "*/30 0 * * *", "*/30 3 * * *",
	}
	for _, c := range []struct{ zone, change string }{
		{"Europe/Berlin", "2027-03-28T01:00:00Z"},
		{"Europe/Berlin", "2027-10-31T01:00:00Z"},
		{"America/Santiago", "2027-04-04T03:00:00Z"},
		{"America/Santiago", "2027-09-05T04:00:00Z"},
		{"Australia/Lord_Howe", "2027-04-03T15:00:00Z"},
		{"Australia/Lord_Howe", "2027-10-02T15:30:00Z"},
		{"Pacific/Chatham", "2027-04-03T14:00:00Z"},
	} {
		t.Run(c.zone+" "+c.change, func(t *testing.T) {
			t.Parallel()
			zone, change := mustParse(t, "@daily", c.zone).Zone(), instant(t, c.change)
			if offsetAt(change.Add(-time.Second), zone) == offsetAt(change, zone) {
				t.Fatal("the local time doesn't change then")
			}
			compareWithCron(t, schedules, c.zone, change.Add(-65*time.Minute), time.Minute, 135)
		})
	}
}

// Cron takes a step of a day for a corrected clock, and starts only the jobs of the new minute.
func TestDaysAgreeWithDebiansCron(t *testing.T) {
	schedules := []string{"@weekly", "@monthly", "@yearly", "@annually", "@midnight"}
	for _, days := range []string{
		"13 * fri", "*/2 * fri", "1-31/2 * fri", "1-7 * */7", "1,* * fri", "*,1 * fri", "13 * 1,*", "1-31 * mon", "31 * *", "* * 7", "* * 6-7",
		"* * */2", "* * MON-Fri/2", "* feb,Mar *", "* */2 1", "*/40 * *", "5-5/2 * *", "1 * fri-mon", "20-10,5 * *", "* * sat-sun,3", "9-1 * 2",
	} {
		schedules = append(schedules, "0 0 "+days)
	}
	compareWithCron(t, schedules, "UTC", instant(t, "2026-12-30T00:00:00Z"), day, 64)
}

// compareWithCron moves the clock of a real cron in steps. After each, it must have started the jobs that have a tick.
func compareWithCron(t *testing.T, texts []string, zone string, now time.Time, step time.Duration, steps int) {
	daemon := startCron(t, texts, zone, now)
	for range steps {
		now = now.Add(step)
		var want []string
		for _, text := range texts {
			if mustParse(t, text, zone).Latest(now).Equal(now) {
				want = append(want, text)
			}
		}
		got := daemon.jobsAt(now)
		if !slices.Equal(got, want) {
			t.Errorf("at %v, cron started %q, but the ticks are those of %q", now, got, want)
		}
	}
}

// cronDaemon is a real cron whose jobs write their numbers to a file.
type cronDaemon struct {
	*testcron.Cron
	t     *testing.T
	log   string
	texts []string
}

func startCron(t *testing.T, texts []string, zone string, now time.Time) *cronDaemon {
	log := filepath.Join(t.TempDir(), "started")
	crontab := "MAILTO=\"\"\n"
	for i, text := range texts {
		crontab += fmt.Sprintf("%s root echo %d >>'%s'\n", text, i, log)
	}
	crontab += fmt.Sprintf("* * * * * root echo awake >>'%s'\n", log)
	return &cronDaemon{testcron.Start(t, testcron.Options{Crontab: crontab, Zone: zone, Now: now}), t, log, texts}
}

// jobsAt sets the clock, and returns the schedules of the jobs that cron then starts, each once.
//
// Cron pauses between the jobs that it catches up on. So it is done only when waking it starts nothing more.
func (d *cronDaemon) jobsAt(now time.Time) []string {
	err := os.WriteFile(d.log, nil, 0o644)
	if err != nil {
		d.t.Fatal(err)
	}
	d.SetClock(now)
	var started []string
	for {
		d.Wake()
		log, err := os.ReadFile(d.log)
		if err != nil {
			d.t.Fatal(err)
		}
		before := len(started)
		started = strings.Fields(string(log))
		if len(started) == before {
			break
		}
	}
	if !slices.Contains(started, "awake") {
		d.t.Fatalf("at %v, cron didn't start the job of every minute", now)
	}
	var texts []string
	for i, text := range d.texts {
		if slices.Contains(started, strconv.Itoa(i)) {
			texts = append(texts, text)
		}
	}
	return texts
}
