package jobscmd

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

func TestJobsOutput(t *testing.T) {
	const day = 24 * time.Hour
	on := func(d time.Duration, e lock.Ending, code uint32) lock.Run {
		start := d*day + 2*time.Hour
		return lock.Run{Report: lock.Report{Ending: e, Code: code}, Token: 1, Holder: "db\x1b-1 report[7]", Start: start, End: start + time.Minute, PeriodEnd: (d + 1) * day}
	}
	first, failure, last := on(1, lock.Succeeded, 0), on(4, lock.Failed, 3), on(4, lock.Succeeded, 0)
	records := []*lock.Job{
		{Key: "backup", LastSuccess: last, Runs: []lock.Run{last}},
		{Key: "report\x1b", Period: day, Zone: "UTC +00:00/+00:00", Overdue: 26 * time.Hour, LastSuccess: first, LastFailure: failure, Runs: []lock.Run{first, on(3, lock.Missed, 0), failure}},
	}
	now := jobs.Time(4*day + 9*time.Hour)
	list := jobs.List{Total: 2, Matched: 2, States: countAt(records, now)}
	list.Rows = []jobs.Job{jobs.Explained(records[0], now, nil), jobs.Explained(records[1], now, nil)}
	list.Rows[1].CooldownUntil = jobs.Time(5 * day)
	clitest.Golden(t, "console/job", jobDetailsText(&list.Rows[1], "", time.UTC, cli.Hints{}))
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		a, one, two := f.Node("a"), list, list
		one.Rows, one.Next, two.Rows = list.Rows[:1], "more", list.Rows[1:]
		a.Answers["/jobs?group=line&limit=200&q=&sort=key&state="] = one
		a.Answers["/jobs?after=more&group=line&limit=200&q=&sort=key&state="] = two
		clitest.Golden(t, "console/jobs", f.Run("jobs", "--node", "a.example:5226").String())
		clitest.Golden(t, "console/jobs", f.Run("jobs", "list", "--node", "a.example:5226").String())
		if r := f.Run("jobs", "--state", "failed", "--node", "a.example:5226"); r.Code != exitcode.Usage {
			t.Errorf("an unknown state: got %v", r)
		}
		if f.Run("jobs", "--node", "a.example:5226", "--", "list"); !slices.Contains(a.Calls(), "/job?key=list") {
			t.Errorf("a job that is named list: got %q", a.Calls())
		}
	})
}

func TestOutputOfAJobWithASchedule(t *testing.T) {
	const day = 24 * time.Hour
	on := func(d time.Duration, e lock.Ending, code uint32) lock.Run {
		tick := d*day + time.Hour
		return lock.Run{Report: lock.Report{Ending: e, Code: code}, Token: uint64(d), Holder: "db-1 report[7]", Start: tick, End: tick + time.Minute, For: tick, PeriodEnd: tick + day, PlanID: 1}
	}
	stopped, success, repeat := on(2, lock.Interrupted, 15), on(3, lock.Succeeded, 0), on(2, lock.Succeeded, 0)
	repeat.Again, repeat.Start, repeat.End = true, success.End+time.Hour, success.End+2*time.Hour
	record := &lock.Job{
		Key: "report", LastSuccess: repeat, LastFailure: stopped, Runs: []lock.Run{on(1, lock.Finished, 0), stopped, success, repeat},
		Plan: lock.Plan{
			ID: 1, Text: "0 2 * * *", Zone: "Europe/Berlin", Holder: "db-1 report[7]", LateAfter: 5 * time.Minute,
			Tick: success.For, Next: success.PeriodEnd, LateAt: success.PeriodEnd + 5*time.Minute,
		},
		Replaced: []lock.Plan{{ID: 2, Text: "@weekly", Zone: "UTC", Holder: "db\x1b-2 report[8]", LateAt: 9 * day, Rival: true}},
	}
	j := jobs.Explained(record, jobs.Time(4*day+9*time.Hour), nil)
	clitest.Golden(t, "console/job-schedule", jobDetailsText(&j, "", time.UTC, cli.Hints{}))
}

func TestAResetNamesTheBadStateThatRemains(t *testing.T) {
	for _, state := range []jobs.State{jobs.Failing, jobs.Succeeded} {
		clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
			a := f.Node("a")
			a.Answers["/actions/reset-job"] = struct{}{}
			a.Answers["/job?key=report"] = jobs.Job{State: state}
			r := f.Run("jobs", "reset", "report", "--reason", "a test", "--node", "a.example:5226")
			if r.Code != exitcode.OK || strings.Contains(r.String(), "Its state is still") != state.Bad() {
				t.Errorf("%s: got %v", state, r)
			}
		})
	}
}

func TestAViewerIsToldWhichRoleReadsTheOutput(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		a := f.Node("a")
		a.Answers["/job?key=report"] = jobs.Job{Key: "report", State: jobs.Failing, LastFailure: &jobs.Run{Token: "7"}}
		a.Answers["/run?key=report&token=7"] = apitypes.RunDetails{HasOutput: true}
		a.Problem = &answer.Problem{Status: http.StatusForbidden, Code: answer.Forbidden, Message: "forbidden"}
		r := f.Run("jobs", "report", "--node", "a.example:5226")
		if r.Code != exitcode.OK || !strings.Contains(r.Stdout, "need the role operator") {
			t.Errorf("got %v", r)
		}
	})
}

func TestAStateCanBeNamedAsTheListShowsIt(t *testing.T) {
	for name, want := range map[string]jobs.State{"finished": jobs.Finished, "result unknown": jobs.Finished, "LATE": jobs.Late, "": ""} {
		got, err := jobStateNamed(name)
		if got != want || err != nil {
			t.Errorf("%q: got %q, %v", name, got, err)
		}
	}
}

func TestAZoneIsShownByItsName(t *testing.T) {
	for zone, want := range map[string]string{
		"Etc/UTC +00:00/+00:00":       "UTC",
		"Europe/Berlin +01:00/+02:00": "Europe/Berlin",
		"-03:00/-03:00":               "UTC-03:00",
		"+01:00/+02:00":               "UTC+01:00 in January and UTC+02:00 in July",
		"":                            "the zone of its next run",
	} {
		if got := zoneText(zone); got != want {
			t.Errorf("%q: got %q, want %q", zone, got, want)
		}
	}
}

func TestAReasonDoesNotRepeatTheState(t *testing.T) {
	for want, j := range map[string]jobs.Job{
		"lost: its lease expired without a report": {State: jobs.Failing, Text: "lost: its lease expired without a report"},
		"the detail": {State: jobs.Missed, Text: "other words", Detail: "the detail"},
	} {
		if got := jobReasonText(&j); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestOutputOfDeclaredAndWatchedJobs(t *testing.T) {
	const day = 24 * time.Hour
	tick := 4*day + 2*time.Hour
	plan := lock.Plan{
		ID: 1, Text: "0 2 * * *; 0 14 * * *", Zone: "UTC", LateAfter: 5 * time.Minute,
		Tick: tick, Next: tick + day/2, LateAt: tick + day/2 + 5*time.Minute,
	}
	on := func(token uint64, tick time.Duration) lock.Run {
		return lock.Run{Token: token, Watch: token, Holder: "db-1 report[7]", Start: tick, For: tick, PeriodEnd: tick + day/2, PlanID: 1}
	}
	declared := func(host string) lock.Declaration { return lock.Declaration{Host: host, File: "/etc/cron.d/a\x1b"} }
	overlapped := lock.Run{
		Report: lock.Report{Ending: lock.Missed}, Yielded: true, Start: tick, End: plan.Next, For: tick, PeriodEnd: plan.Next, PlanID: 1,
	}
	locked := on(3, tick-day/2)
	locked.Watch = 0
	records := []*lock.Job{
		{
			Key: "report", Plan: plan, OnlyWatched: true, Watched: []lock.WatchedRun{{Run: on(1, tick-day/2)}, {Run: on(2, tick)}},
			Pause:        lock.Pause{Since: tick, Until: tick + day, By: "ann", Reason: "repairs"},
			Askers:       []lock.Asker{{Host: "db-1", At: tick}, {Host: "db\x1b-2", At: tick - day}},
			Declarations: []lock.Declaration{declared("db-1"), declared("db\x1b-2"), declared("db-3")},
		},
		{Key: "new", Plan: plan, OnlyWatched: true, Declarations: []lock.Declaration{{Host: "db-1", File: "/etc/crontab", Since: tick}}},
		{Key: "sync", Plan: plan, Running: locked, Runs: []lock.Run{overlapped}, Alerts: lock.Alerts{WarnAfter: day}},
		{Key: "retired", Retired: true},
	}
	now := jobs.Time(tick + time.Hour)
	list := jobs.List{Total: len(records), States: countAt(records, now)}
	var table jobTable
	for _, record := range records {
		list.Rows = append(list.Rows, jobs.Explained(record, now, nil))
		table.add(&jobs.Entry{Job: jobs.Explained(record, now, nil)})
	}
	texts := []string{table.text(&list, cli.Hints{}) + "\n",
		jobDetailsText(&list.Rows[0], "", time.UTC, cli.Hints{}), jobDetailsText(&list.Rows[1], "", time.UTC, cli.Hints{})}
	clitest.Golden(t, "console/jobs-watched", strings.Join(texts, "\n"))
}

func countAt(records []*lock.Job, now time.Time) jobs.Counts {
	counts := jobs.Count(nil)
	for _, j := range records {
		counts[jobs.Explained(j, now, nil).State]++
	}
	return counts
}
