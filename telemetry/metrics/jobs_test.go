package metrics

import (
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

func TestJobsAddNoSeriesByDefault(t *testing.T) {
	m := New(Config{})
	st := Jobs{Known: true}
	for i := range lock.MaxJobs {
		st.Records = append(st.Records, &lock.Job{Key: strconv.Itoa(i), Overdue: time.Hour})
	}
	m.Watch(Sources{Jobs: func() Jobs { return Jobs{Known: true, Records: st.Records[:1]} }})
	before := series(t, m)
	m.Watch(Sources{Jobs: func() Jobs { return st }})
	if overdue, after := value(t, m, "ticketing_jobs", "overdue"), series(t, m); overdue != lock.MaxJobs || after != before {
		t.Errorf("%v jobs are overdue; %d series became %d", overdue, before, after)
	}
}

// endedJob returns a job that was created at a time, and whose only run has ended a minute ago, after 2 s.
func endedJob(key string, created time.Duration, e lock.Ending) *lock.Job {
	end := time.Duration(time.Now().UnixNano()) - time.Minute
	r := lock.Run{Report: lock.Report{Ending: e}, Token: 1, Start: end - 2*time.Second, End: end}
	j := &lock.Job{Key: key, Created: created, Runs: []lock.Run{r}}
	if e.Success() {
		j.LastSuccess = r
	} else {
		j.LastFailure = r
	}
	return j
}

// hung lets a job have run for a day.
func hung(j *lock.Job) *lock.Job {
	j.LastSuccess = endedJob("", 0, lock.Succeeded).LastSuccess
	j.LastFailure.Token *= 2
	j.Running = lock.Run{Token: 3, Start: j.LastSuccess.End - 24*time.Hour}
	return j
}

// withJobs adds jobs and a receiver that have all series.
func withJobs(m *Metrics) *Metrics {
	st := Jobs{Known: true, MaxKeys: 1, Records: []*lock.Job{hung(endedJob("a", 1, lock.Succeeded))}, Receivers: []Receiver{{Name: "a"}}}
	s := *m.sources.Load()
	s.Jobs = func() Jobs { return st }
	m.Watch(s)
	return m
}

// nonZero lists the series of a metric that are not 0, as their label values and their value.
func nonZero(t *testing.T, m *Metrics, name string) (list []string) {
	for _, s := range families(t, m)[name].GetMetric() {
		var labels []string
		for _, l := range s.GetLabel() {
			labels = append(labels, l.GetValue())
		}
		if read(s) != 0 {
			list = append(list, fmt.Sprint(labels, " ", read(s)))
		}
	}
	slices.Sort(list)
	return list
}

func TestJobsAreNamedUpToTheCapAndCountedBeyondIt(t *testing.T) {
	st := Jobs{Known: true, MaxKeys: 2, Prefixes: []string{"a/", "a/b/"}, Records: []*lock.Job{
		endedJob("a/z", 5, lock.Failed), endedJob("a/y", 4, lock.Failed), hung(endedJob("a/b/x", 3, lock.Failed)),
		endedJob("\xff", 2, lock.Failed), endedJob("a/w", 1, lock.Succeeded),
	}}
	m := New(Config{})
	m.Watch(Sources{Jobs: func() Jobs { return st }})
	for name, want := range map[string][]string{
		"ticketing_jobs_alerting":   {`[ a/* failing] 2`, `[a/b/x a/b/* failing] 1`, `[a/b/x a/b/* slow] 1`, `[bytes "\xff" * failing] 1`},
		"ticketing_jobs_actionable": {`[ a/* failing] 2`, `[a/b/x a/b/* slow] 1`, `[bytes "\xff" * failing] 1`},
		"ticketing_namespace_jobs":  {`[* failing] 1`, `[a/* failing] 2`, `[a/* succeeded] 1`, `[a/b/* failing] 1`},
		"ticketing_job_state":       {`[a/w a/* succeeded] 1`, `[bytes "\xff" * failing] 1`},

		"ticketing_job_last_success_duration_seconds": {`[a/w a/*] 2`},
		"ticketing_jobs_without_series":               {`[] 3`},
		"ticketing_jobs_known":                        {`[] 1`},
	} {
		if got := nonZero(t, m, name); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}

	st = Jobs{MaxKeys: 2, Prefixes: st.Prefixes}
	if families(t, m)["ticketing_namespace_jobs"] != nil || nonZero(t, m, "ticketing_jobs_known") != nil {
		t.Error("a follower claims to know the jobs")
	}
}

func TestAFailedJobIsUndecidedWhileARunWaitsOrMayReturn(t *testing.T) {
	for name, waiters := range map[string]service.JobWaiters{
		"a waiter": {Keys: map[string]bool{"a": true}}, "a new leader": {Since: time.Now().Add(time.Hour)},
	} {
		m := New(Config{})
		st := Jobs{Known: true, MaxKeys: 1, Records: []*lock.Job{endedJob("a", 1, lock.Failed)}, Waiters: waiters}
		m.Watch(Sources{Jobs: func() Jobs { return st }})
		for metric, want := range map[string][]string{
			"ticketing_jobs_alerting": {"[a * failing] 1"}, "ticketing_jobs_actionable": nil, "ticketing_jobs_undecided": {"[a *] 1"},
		} {
			if got := nonZero(t, m, metric); !slices.Equal(got, want) {
				t.Errorf("with %s, %s is %q, want %q", name, metric, got, want)
			}
		}
	}
}

func TestTheOldestOfSeveralWatchedRunsHasTheAge(t *testing.T) {
	j := endedJob("a", 1, lock.Succeeded)
	for i, age := range []time.Duration{time.Hour, time.Minute} {
		token := uint64(2 + i)
		j.Watched = append(j.Watched, lock.WatchedRun{Run: lock.Run{Token: token, Watch: token, Start: j.LastSuccess.End - age}})
	}
	m := New(Config{})
	m.Watch(Sources{Jobs: func() Jobs { return Jobs{Known: true, MaxKeys: 1, Records: []*lock.Job{j}} }})
	age := read(families(t, m)["ticketing_job_running_seconds"].GetMetric()[0])
	if age < time.Hour.Seconds() || age > 2*time.Hour.Seconds() {
		t.Errorf("got an age of %v s, want an hour", age)
	}
}

func TestOpenIncidentsOfLockedAndLoneJobsAreNamedFirst(t *testing.T) {
	open := func(key string, site jobs.Site, group string, start time.Duration) *jobs.Status {
		incident := &jobs.Incident{Start: start, Cause: jobs.Late, State: jobs.Failing, Group: jobs.Group{ID: group}}
		return &jobs.Status{Job: &lock.Job{Key: key, OnlyWatched: site.Line != ""}, State: jobs.Running, Site: site, Incident: incident}
	}
	all := []*jobs.Status{
		open("sync@a", jobs.Site{Machine: "a", Line: "sync"}, "sync", 2),
		open("sync@b", jobs.Site{Machine: "b", Line: "sync"}, "sync", 1),
		open("sync@c", jobs.Site{Machine: "c", Line: "sync"}, "sync", 3),
		open("lone@a", jobs.Site{Machine: "a", Line: "lone"}, "lone@a", 4),
		open("locked", jobs.Site{}, "locked", 5),
		{Job: &lock.Job{Key: "no-incident"}, State: jobs.Failing, Verdict: jobs.Verdict{Problem: jobs.Failing}},
	}
	for maxKeys, want := range map[int][]string{
		0: {"[   * late] 5"},
		1: {"[   * late] 4", "[locked   * late] 1"},
		3: {"[   * late] 2", "[locked   * late] 1", "[lone@a lone a * late] 1", "[sync@b sync b * late] 1"},
	} {
		m := New(Config{})
		m.Watch(Sources{Jobs: func() Jobs { return Jobs{Known: true, MaxKeys: maxKeys, Evaluated: all} }})
		got := nonZero(t, m, "ticketing_job_incidents")
		if !slices.Equal(got, want) {
			t.Errorf("with %d keys: got %q, want %q", maxKeys, got, want)
		}
	}
}
