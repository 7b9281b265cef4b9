package diagnosis

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/audit"
	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/jobs"
	"github.com/ticketing-io/ticketing/internal/recent"
)

// jobTime is atSecond in the form that jobs' records use.
func jobTime(second int) time.Duration { return time.Duration(atSecond(second)) * time.Millisecond }

func TestRunsThatEndedEarlyAreListed(t *testing.T) {
	for ending, want := range map[lock.Ending]string{
		lock.Interrupted: "Run interrupted: The job was interrupted after 4 s",
		lock.CutShort:    "!Run cut short: The command succeeded, but left child processes behind",
	} {
		p := hourOfJob(nil)
		p.Holds[5].Outcome = ending.String()
		wantRows(t, p, want)
		p.From = atSecond(400)
		wantRows(t, p)
	}
}

func TestASecondRunIsListedUnlessItIsARetry(t *testing.T) {
	withRunAt := func(second int) *Past {
		p := hourOfJob(nil)
		p.work("db sync.sh[2]", second, second+1, func(_ int, h *history.Hold) {
			h.Key, h.To, h.Outcome = "sync", h.From+4000, lock.Succeeded.String()
		})
		return p
	}
	wantRows(t, withRunAt(301), "Runs overlapped: The job started while an earlier run was still going on. It was run by db sync.sh.")
	p := withRunAt(330)
	wantRows(t, p, "Extra run: The job ran again after a success")
	p.Holds[5].Outcome = lock.Failed.String()
	wantRows(t, p)
}

func TestARetiredJobIsANeutralRow(t *testing.T) {
	p := hourOfJob(nil)
	p.Jobs["sync"].Retired, p.Jobs["sync"].Used = true, jobTime(3590)
	wantRows(t, p, "Job retired: Its last crontab entry was removed")
}

func TestAScheduleChangeOnManyHostsIsOneRow(t *testing.T) {
	const hosts = maxPlaces + 2
	p := newHour()
	p.Jobs = map[string]*jobs.Status{}
	for host := range hosts {
		j := &lock.Job{Key: fmt.Sprint("backup@", host), Plan: lock.Plan{ID: 1, Since: jobTime(60)}, Replaced: []lock.Plan{{ID: 2}}}
		p.Jobs[j.Key] = &jobs.Status{Job: j, Site: jobs.Site{Line: "backup"}, Heard: jobTime(60)}
	}
	if facts := ReviewOf(p).Facts; len(facts) != 1 || facts[0].Where != "backup" || len(facts[0].Occurrences) != hosts {
		t.Errorf("got %+v", facts)
	}
}

func TestAnIncidentSaysWhyAJobDidNotRun(t *testing.T) {
	for cause, want := range map[jobs.State]string{
		jobs.Late: "!Job late: No run is recorded for 2 scheduled times. The incident lasted 2 min. " +
			"The job \"sync\" had the state \"late\".\n" +
			"ops fix held sync for 1 min 40 s.\nThe run before was on db, and took 4 s. The next one started 3 min after it, on db.",
		jobs.Missed:  "!Job missed: The job was started, but didn't get its lock. The incident lasted 2 min. ops fix held it for 1 min 40 s.",
		jobs.Overdue: "!Job overdue: No success was reported within the job's --overdue limit. That limit is now 2 min.",
	} {
		p := hourOfJob(map[int]int64{5: -1, 6: -1})
		p.Jobs["sync"].Overdue = 2 * time.Minute
		for _, second := range []int{10, 290} { // the first hold makes it a regular user of the key
			p.work("ops fix[1]", second, second+1, func(_ int, h *history.Hold) { h.Key = "sync" })
		}
		p.Holds[6].To = atSecond(390)
		p.IncidentsOf = func(string) []*jobs.Incident {
			return []*jobs.Incident{{Cause: cause, Since: jobTime(300), End: jobTime(420)}}
		}
		wantRows(t, p, want)
	}
}

func TestALateJobsRowCoversAllItsIncidents(t *testing.T) {
	p := hourOfJob(map[int]int64{5: -1, 6: -1, 20: -1})
	incidents := []*jobs.Incident{
		{Cause: jobs.Late, Since: jobTime(300), End: jobTime(420)},
		{Cause: jobs.Late, Since: jobTime(1200), End: jobTime(1260)},
	}
	p.IncidentsOf = func(string) []*jobs.Incident { return incidents }
	const both = "No run is recorded for 3 scheduled times. The last of 2 incidents lasted 1 min."
	wantRows(t, p, "!Job late: "+both)

	var current recent.Fact
	current.Summary = "No host started it."
	addPast(&current, &ReviewOf(p).Facts[0])
	if want := "No host started it. Earlier: " + both; current.Summary != want {
		t.Errorf("while the job is late again: got %q, want %q", current.Summary, want)
	}

	p.Holds = p.Holds[5:] // the runs before the first incident are no longer known
	wantRows(t, p, "!Job late: No run is recorded for at least 1 scheduled time.")
}

func TestAdminActionsAreListedIfClientsCanNoticeThem(t *testing.T) {
	for text, want := range map[string][]string{
		"end-cooldown, done: hotfix":      {`Cooldown ended: An admin ended the cooldown early. The reason was "hotfix".`},
		"reset-job, done: ":               {"Job reset: An admin reset the job"},
		"drain, " + audit.Rejected + ": ": nil,
		"drain, " + audit.Unknown + ": ":  {"Node drained: An admin took a node out of service. The server couldn't confirm"},
		"acknowledge, done: seen":         nil,
	} {
		p := newHour()
		p.Others.Events = []history.Event{{At: 1000 * atSecond(60), Kind: events.Action, Key: "sync", Text: text}}
		wantRows(t, p, want...)
		p.From = atSecond(61)
		wantRows(t, p)
	}
}

func TestACurrentPauseIsNotDatedByAnEarlierOne(t *testing.T) {
	p := hourOfJob(map[int]int64{5: -1, 6: -1})
	p.Others.Events = []history.Event{{
		At: 1000 * atSecond(270), Kind: events.Action, Key: "sync", Text: "pause-job, done: ",
		Operator: &events.Operator{Target: "for_ms 120000"},
	}}
	pause := &p.Jobs["sync"].Pause
	pause.Since, pause.Until = jobTime(3570), jobTime(9000)
	wantRows(t, p, "Job paused: An admin paused sync 30 s ago, so 1 run was skipped.")
	pause.Until = jobTime(3580)
	wantRows(t, p, "Job paused: An admin paused sync for up to 2 min, so 2 runs were skipped.")
}

// store adds a successful run that has left the job's record. Its times are in seconds.
func (p *Past) store(r lock.Run, from, to int) {
	r.Start, r.End, r.Ending = jobTime(from), jobTime(to), lock.Succeeded
	all := append(p.EarlierRuns(nil), r)
	p.EarlierRuns = func(*lock.Job) []lock.Run { return all }
}

func TestAWatchedJobsOlderRunsAreListedButTheDroppedOnesAreNotMissing(t *testing.T) {
	p := hourOfJob(nil)
	p.Holds = nil
	p.store(lock.Run{Token: 5, Watch: 1}, 300, 330)
	wantRows(t, p, "Longer run: One run took 30 s instead of 4 s.")
}

func TestARunWithoutTheLockIsAProblemIfItOverlapsALockedOne(t *testing.T) {
	const overlap = "!Run without a lock: old ran the job with --watch-only while db held its lock. The runs overlapped for 3 s."
	for second, want := range map[int]string{299: overlap, 301: overlap, 330: "Run without a lock: The job ran with --watch-only"} {
		p := hourOfJob(nil)
		p.store(lock.Run{Token: 99, Watch: 1, Holder: "old sync.sh[2]"}, second, second+4)
		wantRows(t, p, want)
		p.From = atSecond(400)
		wantRows(t, p)
	}
}

func TestAnOverlapIsAProblemWhileTheLockedRunIsStillGoingOn(t *testing.T) {
	p := hourOfJob(map[int]int64{59: -1})
	p.Jobs["sync"].Running = lock.Run{Token: 98, Holder: "db sync.sh[1]", Start: jobTime(3540)}
	p.store(lock.Run{Token: 99, Watch: 1, Holder: "old sync.sh[2]"}, 3550, 3554)
	wantRows(t, p, "!Run without a lock: old ran the job with --watch-only while db held its lock. The runs overlapped for 4 s.")
}

func TestAnExtraRunNamesItsScheduledTime(t *testing.T) {
	p := hourOfJob(nil)
	p.work("db sync.sh[2]", 330, 331, func(_ int, h *history.Hold) {
		h.Key = "sync"
		p.store(lock.Run{Token: h.Token, Holder: h.Client, Again: true, Chosen: true, For: jobTime(60)}, 330, 334)
	})
	wantRows(t, p, "Extra run: The job was run with --again. Its scheduled time was 4 min 30 s before its start (2027-01-15 08:01 UTC).")
}

// hourWithWrongSchedule has a job that is started every minute, but whose --schedule said every five from minute 4 to minute 9.
func hourWithWrongSchedule(skippedClient string) *Past {
	p := hourOfJob(map[int]int64{4: -1, 6: -1, 7: -1, 8: -1})
	j := p.Jobs["sync"]
	p.HistoryBegan = 1000 * atSecond(0)
	j.Created, j.Plan.Since, j.Plan.Holder = jobTime(0), jobTime(540), "db"
	j.Replaced = []lock.Plan{{ID: 2, Text: "*/5 * * * *", Zone: "UTC", Holder: "db", Since: jobTime(240), Rival: true}}
	p.SkipsOf = func(string) (list []history.Event, isFull bool) {
		for _, second := range []int{240, 360, 420, 480} {
			list = append(list, history.Event{At: 1000 * atSecond(second), Client: skippedClient})
		}
		return list, false
	}
	return p
}

func (p *Past) addConflict(from, to int) {
	p.IncidentsOf = func(string) []*jobs.Incident {
		return []*jobs.Incident{{Cause: jobs.Conflict, State: jobs.Conflict, Start: jobTime(from), End: jobTime(to)}}
	}
}

func TestAWrongScheduleIsDatedByItsSkippedStarts(t *testing.T) {
	p := hourWithWrongSchedule("db sync.sh[2]")
	p.addConflict(541, 900)
	wantRows(t, p, `!Starts skipped: The job was started, but skipped as already done. Its declared schedule was "*/5 * * * *".`,
		`Schedule changed: The schedule changed from "*/5 * * * *" (UTC) to "* * * * *" (UTC). Changing it back counted`,
		`Schedule changed: The schedule changed to "*/5 * * * *" (UTC). Another schedule followed. The last host with this one was db.`)
	if f := RecentOf(ReviewOf(p)).Facts[0]; f.From != atSecond(240) || f.To != atSecond(480) || len(f.Occurrences) != 4 {
		t.Errorf("got %+v", f)
	}
	wantRows(t, hourWithWrongSchedule("standby sync.sh[2]"), "Schedule changed", "Schedule changed")
}

func TestLosingARaceOnTheSameHostIsRoutine(t *testing.T) {
	p := hourOfJob(nil)
	p.SkipsOf = func(string) ([]history.Event, bool) {
		return []history.Event{{At: 1000 * atSecond(65), Client: "db sync.sh[2]"}}, false
	}
	wantRows(t, p)
}

func TestOneExtraStartIsNotAProblem(t *testing.T) {
	p := hourWithWrongSchedule("db sync.sh[2]")
	p.From, p.To = atSecond(410), atSecond(440)
	wantRows(t, p, "Starts skipped")
}

func TestSkippedStartsAreALowerBoundOnlyIfSomeWereDropped(t *testing.T) {
	for _, isFull := range []bool{false, true} {
		p := hourWithWrongSchedule("db sync.sh[2]")
		skips, _ := p.SkipsOf("sync")
		p.SkipsOf = func(string) ([]history.Event, bool) { return skips, isFull }
		if f := RecentOf(ReviewOf(p)).Facts[0]; f.AtLeast != isFull {
			t.Errorf("isFull is %v: got %+v", isFull, f)
		}
	}
}

func TestAPastConflictNamesOnlyACauseFromItsTime(t *testing.T) {
	p := hourWithWrongSchedule("standby sync.sh[2]")
	p.From = atSecond(600)
	p.addConflict(100, 900)
	p.Jobs["sync"].Replaced[0].Holder = "standby sync.sh[2]"
	for _, host := range []string{"db", "standby"} { // the text must not depend on which host used the current schedule last
		p.Jobs["sync"].Plan.Holder = host
		wantRows(t, p, `!Job conflict: standby had the schedule "*/5 * * * *" (UTC), which conflicted with "* * * * *" (UTC).`)
	}
	p.addConflict(1000, 1200)
	wantRows(t, p, "!Job conflict: The job had a conflict, whose cause is no longer recorded.")
	p.Jobs["sync"].Drifted = lock.Drifted{Drift: lock.OtherDay, Host: "db", At: jobTime(1100)}
	wantRows(t, p, "!Job conflict: db started the job at times that didn't match")
}

func TestAFailedRunsRowNamesItsRepeat(t *testing.T) {
	p := hourOfJob(nil)
	failed := p.Holds[5]
	failed.Outcome = lock.Failed.String()
	p.Others.Events = []history.Event{{
		At: 1000 * failed.To, Kind: events.Released, Key: "sync", Token: failed.Token, Held: 4000,
		Details: events.ReportDetails(lock.Report{Ending: lock.Failed, Code: 1}),
	}}
	const failure = "!Job failed: The last failed run ended with exit code 1 after 4 s. "
	wantRows(t, p, failure+"Runs failed")
	p.work("db2 sync.sh[2]", 304, 305, func(_ int, h *history.Hold) {
		h.Key, h.To, h.Outcome = "sync", h.From+4000, lock.Succeeded.String()
	})
	if got := RecentOf(ReviewOf(p)).Facts[0].Summary; !strings.HasSuffix(got, " db2 ran the job again at once, and succeeded.") {
		t.Errorf("got %q", got)
	}
}

func TestAFailedRunsRowSaysWhyNoOtherStartTookOver(t *testing.T) {
	p := hourOfJob(nil)
	p.Others.Events = []history.Event{{
		At: 1000 * atSecond(304), Kind: events.Released, Key: "sync", Token: 6, Held: 4000, Cooldown: 46_000,
		Details: events.ReportDetails(lock.Report{Ending: lock.Failed, Code: 1}),
	}}
	cooldown := &events.Cause{Kind: events.CauseCooldown, Client: "db"}
	p.TimelineOf = func(history.Query) history.Timeline {
		return history.Timeline{Events: []history.Event{
			{At: 1000 * atSecond(364), Kind: events.Skipped, Client: "after sync.sh[4]"},
			{At: 1000 * atSecond(360), Kind: events.Granted, Token: 7},
			{At: 1000 * atSecond(340), Kind: events.FailedTries, Client: "db3 sync.sh[3]"},
			{At: 1000 * atSecond(335), Kind: events.Timeout, Client: "db2 sync.sh[2]", Waited: 30_000, Cause: cooldown},
			{At: 1000 * atSecond(299), Kind: events.FailedTries, Client: "before sync.sh[5]"},
		}}
	}
	const want = " Another start on db2 timed out after waiting 30 s, because the key was cooling down after db." +
		" Further starts on db3 didn't run either. The failed run left a cooldown of 46 s."
	wantRows(t, p, "!Job failed: The last failed run ended with exit code 1 after 4 s."+want)

	var current recent.Fact
	addPast(&current, &ReviewOf(p).Facts[0])
	if current.Summary != want {
		t.Errorf("while the job is still failing: got %q", current.Summary)
	}

	p.TimelineOf = func(history.Query) history.Timeline { return history.Timeline{More: 1} }
	wantRows(t, p, "!Job failed: The last failed run ended with exit code 1 after 4 s. There are too many events")
}

func TestALongRunDoesNotNameUnrelatedJobs(t *testing.T) {
	p := hourOfJob(map[int]int64{5: 30_000})
	p.Jobs["publish"] = &jobs.Status{Job: &lock.Job{Key: "publish"}}
	p.work("web publish", 320, 321, func(_ int, h *history.Hold) { h.Key = "publish" })
	wantRows(t, p, "Longer run: One run took 30 s instead of 4 s. It was run by")
}

func TestAFirstRunIsAChangeUnlessTheRecordsHadJustBegun(t *testing.T) {
	const want = `New job: This was the job's first recorded run. Its schedule was "* * * * *", in the time zone Europe/Helsinki.`
	p := hourOfJob(nil)
	j := p.Jobs["sync"]
	j.Created, j.Plan.Zone = jobTime(0), "Europe/Helsinki"
	wantRows(t, p, want)
	p.HistoryBegan = 1000 * atSecond(-60)
	wantRows(t, p)

	p.Holds, j.Running, j.Runs = nil, j.Runs[0], nil // declared long before its first run, which is still going on
	wantRows(t, p, want)
	p.From = j.Running.Start.Milliseconds() + 1000
	wantRows(t, p)
}

func TestSkippedRunsAreNotCountedByALaterSchedule(t *testing.T) {
	p := hourOfJob(map[int]int64{5: 150_000, 6: -1, 7: -1})
	j := p.Jobs["sync"]
	j.Plan.Since, j.Pause.Since, j.Pause.Until = jobTime(1800), jobTime(610), jobTime(730)
	wantRows(t, p, "Job paused: An admin paused sync for 2 min. ", "Longer run: One run took 2 min 30 s instead of 4 s. ")
}

func TestAFirstRunIsNotGivenALaterSchedule(t *testing.T) {
	p := hourOfJob(nil)
	j := p.Jobs["sync"]
	j.Created, j.Plan.Since = jobTime(0), jobTime(540)
	wantRows(t, p, "New job: This was the job's first recorded run. It was run by")
}

func TestRepeatedFailuresNameTheirHostAndOpenTheJob(t *testing.T) {
	p := hourOfJob(nil)
	for _, h := range []*history.Hold{p.Holds[7], p.Holds[5]} {
		h.Client, h.Outcome = "new sync.sh[2]", lock.Failed.String()
		p.Others.Events = append(p.Others.Events, history.Event{
			At: 1000 * h.To, Kind: events.Released, Key: h.Key, Token: h.Token, Client: h.Client, Held: 4000,
			Details: events.ReportDetails(lock.Report{Ending: lock.Failed, Code: 1}),
		})
	}
	f := RecentOf(ReviewOf(p)).Facts[0]
	const want = " The 2 recorded failures were on new. In between, the job succeeded on db."
	if !strings.HasSuffix(f.Summary, want) || !strings.HasPrefix(f.Links[0].Page, "job?incident=") {
		t.Errorf("got %q with the links %v", f.Summary, f.Links)
	}
}

func TestALateRunIsListedWithTheStartThatItDisplaced(t *testing.T) {
	p := hourOfJob(map[int]int64{6: -1})
	j := p.Jobs["sync"]
	j.Plan, j.Period, j.PeriodEnd = lock.Plan{}, time.Minute, jobTime(3615)
	p.Holds[5].From, p.Holds[5].To = atSecond(325), atSecond(329)
	p.SkipsOf = func(string) ([]history.Event, bool) {
		return []history.Event{{At: 1000 * atSecond(329)}, {At: 1000 * atSecond(360)}, {At: 1000 * atSecond(425)}}, false
	}
	for _, from := range []int{0, 290, 350} {
		p.From = atSecond(from)
		wantRows(t, p, "Runs missing: No run is recorded for 1 scheduled time. "+
			"The next run counted for the following period, so a start 35 s after it was skipped as already done.")
	}
	p.From = atSecond(361)
	wantRows(t, p)
}

func TestAJobsScriptUnderASecondKeyIsListed(t *testing.T) {
	withRun := func(p *Past, client, key string) *Past {
		p.work(client, 301, 302, func(_ int, h *history.Hold) { h.Key, h.To, h.Outcome = key, h.From+4000, lock.Succeeded.String() })
		return p
	}
	withCopy := func() *Past { return withRun(hourOfJob(nil), "old sync.sh[2]", "copy") }
	p := withCopy()
	wantRows(t, p, "One command, two keys: sync.sh also ran on old, under the key copy. It overlapped with this job's run on db for 3 s.")
	p.From = atSecond(400)
	wantRows(t, p)
	wantRows(t, withRun(hourOfJob(nil), "old other.sh[2]", "copy"))
	wantRows(t, withRun(hourOfJob(nil), "db sync.sh[1]", "nested"))
	wantRows(t, withRun(withCopy(), "old sync.sh[3]", "third"))
	wantRows(t, withRun(withCopy(), "old sync.sh[2]", "copy")) // a service
}

func TestANewKeyForAJobsScriptIsListedOnAnyHost(t *testing.T) {
	p, at := hourOfJob(nil), jobTime(600)
	runs := []lock.Run{{Token: 99, Holder: "old sync.sh[2]", Start: at, End: at + time.Second}}
	p.Jobs["copy"] = &jobs.Status{Job: &lock.Job{Key: "copy", Created: at, Runs: runs}, Heard: at}
	wantRows(t, p, "New job key: sync.sh began to run under this key. Its latest runs before that used sync.")
}

func TestAnAcceptedExitCodeIsListedUnlessItIsTheUsualOne(t *testing.T) {
	const story = "1 run exited with code 23 instead of 0, which --success-codes counts as a success."
	p := hourOfJob(nil)
	runs := p.Jobs["sync"].Runs
	runs[0].Code = 23
	wantRows(t, p, "Unusual exit code: "+story)

	runs[0].End = runs[0].Start + 20*time.Millisecond
	wantRows(t, p, "Shorter run: The job reported success after only 20 ms instead of 4 s. "+story)

	p = hourOfJob(nil) // the journal has twice as many runs, but not their codes
	runs = p.Jobs["sync"].Runs
	for i := range runs[1:] {
		runs[i].Code = 23
	}
	wantRows(t, p)
}
