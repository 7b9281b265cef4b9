package diagnosis

import (
	"fmt"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/audit"
	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/jobs"
	"github.com/ticketing-io/ticketing/internal/jobs/runs"
)

// jobTime is atSecond in the form that jobs' records use.
func jobTime(second int) time.Duration { return time.Duration(atSecond(second)) * time.Millisecond }

func TestRunsThatEndedEarlyAreNeutralRows(t *testing.T) {
	for ending, want := range map[lock.Ending]string{
		lock.Interrupted: "Run interrupted: The job was interrupted after 4 s",
		lock.CutShort:    "Run cut short: The command succeeded, but left child processes behind",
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
		jobs.Late: "!Job late: 2 scheduled runs never started, on any host. That lasted 2 min. The job \"sync\" had the state \"late\".\n" +
			"ops fix held sync for 1 min 40 s.\nThe run before was on db, and took 4 s. The next one started 3 min after it, on db.",
		jobs.Missed: "!Job missed: The job was started, but didn't get its lock. That lasted 2 min. ops fix held it for 1 min 40 s.",
	} {
		p := hourOfJob(map[int]int64{5: -1, 6: -1})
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

func TestAWatchedJobsOlderRunsComeFromTheStoredRuns(t *testing.T) {
	p := hourOfJob(map[int]int64{5: 30_000})
	stored := make([]runs.Run, len(p.Holds))
	for i, h := range p.Holds {
		r := &stored[i]
		r.Watched, r.Start, r.End, r.Token, r.Client, r.Ending = true, h.From, h.To, h.Token, h.Client, lock.Succeeded
	}
	p.Holds, p.Jobs["sync"].OnlyWatched = nil, true
	p.RunsOf = func(string) []runs.Run { return stored }
	wantRows(t, p, "Longer run: One run took 30 s instead of 4 s.")
}
