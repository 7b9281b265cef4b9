package jobs

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/scope"
)

// listed is Records with given states.
type listed []*Status

func (l listed) Statuses() []*Status { return l }

func (l listed) Job(key string) *lock.Job {
	return l[slices.IndexFunc(l, func(s *Status) bool { return s.Key == key })].Job
}

// listedFleet has three lines on machines, of which m7 is dead, and some single jobs.
func listedFleet(machines int) (all listed) {
	add := func(j *lock.Job, state State) *Status {
		all = append(all, &Status{Job: j, State: state, Site: SiteOf(j)})
		return all[len(all)-1]
	}
	for i := range machines {
		host := fmt.Sprint("m", i)
		for _, line := range []string{"aide", "certbot", "team/sync"} {
			s := add(watchedOn(line+"@"+host, host), Succeeded)
			switch {
			case i == 7:
				s.State = Late
			case line == "certbot" && i < 4:
				s.State = Failing
			case line == "aide" && i == 8:
				s.State, s.Retired = Idle, true
			case line == "aide" && i == 9:
				s.State = Paused
			}
		}
	}
	add(&lock.Job{Key: "archive", Declarations: []lock.Declaration{{Host: "m7"}}}, Succeeded)
	add(&lock.Job{Key: "payroll"}, Failing)
	add(&lock.Job{Key: "report"}, Running).Incident = new(Incident)
	add(watchedOn("pair@m0", "m0"), Succeeded)
	add(watchedOn("pair@m1", "m1"), Succeeded)
	return all
}

// rowsOf reads a list in pages of two, and describes its rows. Each page is from a new Pager, as after a fail-over.
func rowsOf(t *testing.T, all listed, f Filter) string {
	var rows []string
	q := Query{Filter: f, Limit: 2}
	for {
		page, err := new(Pager).Page(all, q, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		for _, j := range page.Rows {
			rows = append(rows, j.Key)
		}
		for _, e := range page.Entries {
			row := e.Job.Key
			if e.Line != nil {
				row = fmt.Sprint(e.Line.Name, e.Line.Parts)
			}
			if e.Incident {
				row += "!"
			}
			rows = append(rows, row)
		}
		if page.Next == "" {
			return strings.Join(rows, ", ")
		}
		q.After = page.Next
	}
}

func TestAGroupedListHasLockedJobsFirstAndOneRowForEachLine(t *testing.T) {
	const (
		certbot = "certbot[{fails on 4 of 500 []} {late on 1 of 500 [m7]}]"
		aide    = "aide[{late on 1 of 499 [m7]} {paused on 1 of 499 [m9]} {withdrawn on 1 [m8]}]"
		sync    = "team/sync[{late on 1 of 500 [m7]}]"
	)
	all := listedFleet(500)
	for want, f := range map[string]Filter{
		"payroll, report!, " + certbot + ", " + aide + ", " + sync + ", archive, pair@m0, pair@m1": {},

		"payroll, " + certbot:                            {State: Failing},
		"aide@m7, certbot@m7, team/sync@m7":              {State: Late},
		"aide@m7, certbot@m7, team/sync@m7, archive":     {Machine: "m7"},
		"certbot@m0, certbot@m1, certbot@m2, certbot@m3": {Line: "certbot", State: Failing},
		"certbot@m3":   {Text: "certbot@m3", State: Failing},
		sync:           {Within: scope.Of([]string{"team/"}, []string{"team/"})},
		"team/sync@m7": {Within: scope.Of([]string{"team/"}, []string{"team/"}), Machine: "m7"},
		"":             {Machine: "m"},
	} {
		f.Grouped = true
		got := rowsOf(t, all, f)
		if got != want {
			t.Errorf("%+v:\n got %s\nwant %s", f, got, want)
		}
	}
}

func TestAnOpenIncidentNeedsAttentionInAnyState(t *testing.T) {
	all := listedFleet(6)
	got := rowsOf(t, all, Filter{})
	if !strings.HasPrefix(got, "certbot@m0, certbot@m1, certbot@m2, certbot@m3, payroll, report, aide@m0") {
		t.Errorf("without lines: got %s", got)
	}

	all[2].Incident = new(Incident)
	got = rowsOf(t, all, Filter{Grouped: true})
	if !strings.Contains(got, "team/sync[{open incident on 1 of 6 [m0]}]!, aide[]") {
		t.Errorf("in a line: got %s", got)
	}
}

func TestALineSaysWhetherItsMachinesShareASchedule(t *testing.T) {
	all := listedFleet(3)
	all[3].Plan.Text = "7 3 * * *"
	page, _ := new(Pager).Page(all, Query{Filter: Filter{Grouped: true}, Limit: 50}, time.Now())
	for _, e := range page.Entries {
		if e.Line != nil && e.Line.SchedulesDiffer != (e.Line.Name == "aide") {
			t.Errorf("got %+v", e.Line)
		}
	}
}

func BenchmarkGroupedList(b *testing.B) {
	all, q := listedFleet(3333), Query{Filter: Filter{Grouped: true}, Limit: 50}
	for b.Loop() {
		new(Pager).Page(all, q, time.Now())
	}
}
