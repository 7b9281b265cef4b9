package jobscmd

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

const onNodeA = " --node a.example:5226"

// fleet is jobs.Records.
type fleet []*jobs.Status

func (f fleet) Statuses() []*jobs.Status { return f }

func (f fleet) Job(key string) *lock.Job {
	for _, s := range f {
		if s.Key == key {
			return s.Job
		}
	}
	return nil
}

func TestTheListHasOneRowForALineOfManyMachines(t *testing.T) {
	now := jobs.Time(100 * time.Hour)
	var all fleet
	add := func(key, host string, ending lock.Ending) *jobs.Status {
		run := lock.Run{Report: lock.Report{Ending: ending}, Token: 1, Holder: host + " job[7]", Start: 99 * time.Hour,
			End: 99*time.Hour + time.Second}
		j := &lock.Job{Key: key, OnlyWatched: strings.Contains(key, "@"), Runs: []lock.Run{run}, Askers: []lock.Asker{{Host: host}}}
		if ending == lock.Succeeded {
			j.LastSuccess = run
		}
		all = append(all, &jobs.Status{Job: j, State: jobs.Explained(j, now, nil).State, Site: jobs.SiteOf(j)})
		return all[len(all)-1]
	}
	for i := range 500 {
		host, ending := fmt.Sprint("web-", i), lock.Succeeded
		add("aide-0a1b2c3d@"+host, host, ending)
		if i < 3 {
			ending = lock.Failed
		}
		add("certbot-0a1b2c3d@"+host, host, ending)
	}
	add("payroll", "db-1", lock.Failed)
	add("report", "db-1", lock.Succeeded).Incident = new(jobs.Incident)
	list, err := new(jobs.Pager).Page(all, jobs.Query{Filter: jobs.Filter{Grouped: true, ByKey: true}, Limit: 200}, now)
	if err != nil {
		t.Fatal(err)
	}
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		f.Node("a").Answers["/jobs?group=line&limit=200&q=&sort=key&state="] = list
		clitest.Golden(t, "console/jobs-lines", f.Run(strings.Fields("jobs"+onNodeA)...).String())
	})
}

// nodeWithMachine returns a node on which web-1 has two watched jobs, and locks two others. One of each kind is paused.
func nodeWithMachine(f *clitest.FakeCluster) *clitest.FakeNode {
	a := f.Node("a")
	both := []jobs.Machine{{Host: "web-1"}, {Host: "web-2"}}
	list := jobs.List{Machine: "web-1", Total: 9, States: jobs.Counts{jobs.Idle: 4}, Entries: []jobs.Entry{
		{Job: jobs.Job{Key: "a@web-1", Watched: true}, Machine: "web-1", Own: true},
		{Job: jobs.Job{Key: "db/b@web-1", Watched: true, Pause: new(jobs.Pause)}, Machine: "web-1", Own: true},
		{Job: jobs.Job{Key: "db/locked", Pause: new(jobs.Pause), Machines: both}},
		{Job: jobs.Job{Key: "lonely", Machines: both[:1]}},
	}}
	for _, prefix := range []string{"", "db/", "lonely"} {
		a.Answers["/jobs?group=line&limit=200&machine=web-1&q="+url.QueryEscape(prefix)+"&sort=key"] = list
	}
	a.Answers["/jobs?group=line&limit=200&machine=web-1&q=&sort=key&state="] = list
	a.Answers["/jobs?group=line&limit=200&machine=web&q=&sort=key"] = jobs.List{Machine: "web"}
	return a
}

func TestAMachineSelectsOnlyItsJobs(t *testing.T) {
	for _, c := range []struct {
		args       string
		code       int
		keys, text string
	}{
		{"pause --for 2h --machine web-1", exitcode.OK, "a@web-1 db/b@web-1", "on other hosts are not paused: 2"},
		{"pause --for 2h --machine web-1 --prefix db/", exitcode.OK, "db/b@web-1", "jobs resume --machine web-1 --prefix db/"},
		{"pause --for 2h --machine web-1 --prefix lonely", exitcode.Refused, "", "all its jobs use a lock"},
		{"resume --machine web-1", exitcode.OK, "db/b@web-1", `resumed "db/b@web-1"`},
		{"forget --machine web-1", exitcode.OK, "a@web-1 db/b@web-1 db/locked lonely", "retired: ticketing jobs forget lonely"},
		{"forget --machine web-1 --prefix db/", exitcode.OK, "db/b@web-1 db/locked", `kept "db/locked", which no longer expects web-1`},
		{"forget --machine web-1 --prefix db/ --json", exitcode.OK, "db/b@web-1 db/locked", `"kept":true`},
		{"forget --machine web", exitcode.Refused, "", "jobs --match '@web'"},
		{"forget --prefix db/", exitcode.Usage, "", "needs --machine"},
		{"forget --machine=", exitcode.Usage, "", "empty --machine"},
		{"forget --machine web-1 --prefix=", exitcode.Usage, "", "empty --prefix"},
		{"resume --machine= --prefix db/", exitcode.Usage, "", "empty --machine"},
		{"forget lonely --machine web-1", exitcode.Usage, "", "either KEY or --machine"},
		{"forget", exitcode.Usage, "", "expected 1 argument"},
		{"--machine=", exitcode.Usage, "", "empty --machine"},
		{"--machine web-1", exitcode.OK, "", "4 of 9 jobs; on web-1: 4 idle"},
	} {
		clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
			a := nodeWithMachine(f)
			r := f.Run(strings.Fields("jobs " + c.args + onNodeA)...)
			want := ""
			for key := range strings.FieldsSeq(c.keys) {
				want += " " + key + " machine=web-1"
			}
			if r.Code != c.code || changedKeys(a) != strings.TrimSpace(want) || !strings.Contains(r.String(), c.text) {
				t.Errorf("%q: got %v after %q", c.args, r, a.Calls())
			}
		})
	}
}

func TestTheJSONOfAMachineHasRows(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		nodeWithMachine(f)
		r := f.Run(strings.Fields("jobs --json --machine web-1" + onNodeA)...)
		var list jobs.List
		err := json.Unmarshal([]byte(r.Stdout), &list)
		if err != nil || len(list.Rows) != 4 || list.Entries != nil {
			t.Errorf("got %v, %v", r, err)
		}
	})
}
