package api

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// storedJobs adds records to a lock service.
type storedJobs struct {
	Locks
	records []*lock.Job
}

func (s storedJobs) Jobs() []*lock.Job { return s.records }

func (s storedJobs) Job(key string) *lock.Job {
	for _, j := range s.records {
		if j.Key == key {
			return j
		}
	}
	return nil
}

// eventfulJobs returns records that together have every field of a job.
func eventfulJobs(now time.Duration) []*lock.Job {
	const day = 24 * time.Hour
	tick := now.Truncate(day) - 3*day
	var runs []lock.Run
	for ending := lock.Succeeded; ending <= lock.Interrupted; ending++ {
		runs = append(runs, lock.Run{
			Report: lock.Report{Ending: ending, Code: 15}, Token: uint64(ending), Holder: "db-1 report[7]",
			Start: tick, End: tick + time.Minute, For: tick, PeriodEnd: tick + day, PlanID: 1, Again: ending == lock.Failed,
		})
	}
	late := lock.Job{
		Key: "late", Runs: runs, LastSuccess: runs[0], LastFailure: runs[1],
		Plan:     lock.Plan{ID: 1, Text: "@daily", Zone: "UTC", Holder: "db-1 report[7]", LateAfter: time.Minute, Tick: tick, Next: tick + day, LateAt: tick + day + time.Minute},
		Replaced: []lock.Plan{{ID: 2, Text: "@weekly", Zone: "Asia/Tokyo", Holder: "db-2 report[8]", LateAt: now + day, Rival: true}},
		Outages:  []lock.Outage{{From: tick + day, To: tick + day + time.Hour}},
	}
	skipped := lock.Run{Report: lock.Report{Ending: lock.Missed}, Start: tick, End: tick + day, PeriodEnd: tick + day, Paused: true}
	conflict := lock.Job{Key: "conflict", Plan: late.Plan, Replaced: late.Replaced}
	conflict.Plan.LateAt = now + day
	return []*lock.Job{
		&late, &conflict,
		{Key: "slow", Period: time.Hour, Running: lock.Run{Token: 1, Start: tick, Stopped: lock.Stop{At: now}}},
		{Key: "paused", Alerts: lock.Alerts{AlertAfter: 2}, Pause: lock.Pause{Since: tick, Until: now + day}, Runs: []lock.Run{skipped}},
		{
			Key: "running", Plan: conflict.Plan, OnlyWatched: true,
			Watched:      []lock.WatchedRun{{Run: lock.Run{Token: 2, Watch: 1, Start: now}}},
			Runs:         []lock.Run{{Report: lock.Report{Ending: lock.Missed}, Start: tick, Yielded: true}},
			Askers:       []lock.Asker{{Host: "db-1", At: now}},
			Declarations: []lock.Declaration{{Host: "db-2", File: "/etc/crontab"}},
			Description:  lock.Description{Label: "pg_dump", Caveat: jobs.CaveatPipe},
		},
		{Key: "impossible", Created: now + day},
		{Key: "overdue", Created: tick, Period: day, PeriodEnd: now + day, Overdue: time.Hour},
	}
}

// addFields adds the name of each field in a JSON value to a set.
func addFields(set map[string]bool, v any) {
	switch v := v.(type) {
	case []any:
		for _, one := range v {
			addFields(set, one)
		}
	case map[string]any:
		for name, one := range v {
			set[name] = true
			addFields(set, one)
		}
	}
}

func TestJobsWithSchedulesMatchTheDescription(t *testing.T) {
	w, d := newWorld(t), readDescription(t)
	records := eventfulJobs(time.Duration(time.Now().UnixNano()))
	w.api.Locks = storedJobs{Locks: w.api.Locks, records: records}
	outage := records[0].Outages[0]
	w.api.Memory.History.Served(history.Term{From: 1, Until: units.MicrosOf(outage.From)})
	w.api.Memory.History.Served(history.Term{From: units.MicrosOf(outage.To), Until: units.UnixMicros(time.Now())})
	seen := map[string]bool{ // these need more than a record
		"cooldown_until": true, "stoppable": true, "incidents": true, "incidents_since": true,
		"earlier_runs": true, "runs_since": true, "skips_since": true, "clients": true, "unusual": true, "has_page": true,
	}
	check := func(path, query string) {
		var got any
		w.get(path+query, &got)
		addFields(seen, got)
		for _, fault := range d.check(path+query, d.Paths[path]["get"].Responses["200"].Content["application/json"].Schema, got) {
			t.Error(fault)
		}
	}
	check("/jobs", "")
	for _, j := range records {
		check("/job", "?key="+j.Key)
		state := jobs.Explained(j, time.Now(), nil).State
		if string(state) != j.Key {
			t.Errorf("the job %q is %s", j.Key, state)
		}
	}

	for _, name := range []string{"Job", "JobSchedule", "JobRun"} {
		properties := d.Components.Schemas[name].(map[string]any)["properties"].(map[string]any)
		for field := range properties {
			if !seen[field] {
				t.Errorf("no answer has %s.%s", name, field)
			}
		}
	}
}
