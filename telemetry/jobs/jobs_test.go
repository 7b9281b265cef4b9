package jobs

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

const day = 24 * time.Hour

// on returns the entry of a daily job that starts at 02:00.
func on(d time.Duration, e lock.Ending) lock.Run {
	r := lock.Run{Report: lock.Report{Ending: e}, Holder: "db-1 report[7]", Start: d*day + 2*time.Hour, PeriodEnd: (d + 1) * day}
	switch e {
	case lock.Missed:
		r.End = r.PeriodEnd
	case 0:
		r.Token = uint64(d)
	default:
		r.Token, r.End = uint64(d), r.Start+time.Minute
	}
	return r
}

func statusAt(j *lock.Job, now time.Time) *Status {
	s, _ := Evaluate(j, Memory{}, &Leader{}, At(now))
	return &s
}

func daily(runs ...lock.Run) *lock.Job {
	j := &lock.Job{Key: "report", Period: day, Zone: "Europe/London +00:00/+01:00", Created: day}
	for _, r := range runs {
		if r.Ending == 0 {
			j.Running = r
			continue
		}
		if j.Runs = append(j.Runs, r); r.Ending.Success() {
			j.LastSuccess = r
		} else if failed(r.Ending) {
			j.LastFailure = r
		}
	}
	return j
}

func TestEachPeriodHasASuccessOrAReason(t *testing.T) {
	watched := func(j *lock.Job) *lock.Job { j.Overdue = 26 * time.Hour; return j }
	shifted := func(r lock.Run, by time.Duration) lock.Run { r.PeriodEnd += by; return r }
	const ok = lock.Succeeded
	for _, c := range []struct {
		job        *lock.Job
		day        time.Duration // it is noon
		state      State
		runs, text string
	}{
		{daily(), 1, Idle, "", "has not run yet"},
		{daily(on(1, ok)), 1, Succeeded, "succeeded", "succeeded"},
		{daily(on(1, ok)), 2, Succeeded, "succeeded", "no new run since its last success"},
		{watched(daily(on(1, ok))), 3, Overdue, "succeeded not_asked", "no success for more than 26 h; no host started it"},
		{daily(on(1, ok)), 5, Idle, "succeeded not_asked", "no host started it the last 3 times that it was due"},
		{daily(on(1, lock.Failed), on(1, ok), on(3, ok)), 3, Succeeded, "failed succeeded not_asked succeeded", ""},
		{daily(on(1, ok), on(3, lock.Failed), on(2, ok)), 3, Succeeded, "succeeded failed succeeded", ""},
		{daily(on(1, ok), shifted(on(2, ok), time.Hour)), 2, Succeeded, "succeeded succeeded", ""}, // a day of 25 hours
		{daily(on(1, ok), shifted(on(3, ok), -time.Hour)), 3, Succeeded, "succeeded not_asked succeeded", ""},
		{daily(on(1, ok), shifted(on(2, ok), -3*day)), 9, Succeeded, "succeeded succeeded", ""}, // it no longer has a period
		{daily(on(1, lock.Lost), on(2, 0)), 2, Failing, "lost running", "lost: it reported no result"},
		{daily(on(1, 0), on(2, lock.Missed)), 2, Slow, "running waiting", "still running for 34 h"},
		{daily(on(1, 0), on(2, lock.Missed)), 3, Missed, "running missed", "still running for 2 d 10 h, with no earlier success to compare it with; missed: the lock"},
		{daily(on(1, lock.Missed), on(2, lock.CutShort)), 2, CutShort, "missed cut_short", "succeeded, but"},
		{daily(on(1, lock.Lost), on(2, lock.Finished)), 2, Failing, "lost finished", "lost: it reported no"},
		{watched(daily(on(1, lock.Finished))), 1, Finished, "finished", ""},
		{watched(daily(on(2, lock.Finished))), 2, Finished, "finished", "result unknown"},
		{watched(daily(on(1, ok), on(2, lock.Finished))), 2, Overdue, "succeeded finished", "no success for more than 26 h; result unknown"},
		{watched(daily(on(2, ok))), 2, Succeeded, "succeeded", ""},
		{watched(daily(on(2, ok), on(3, 0))), 3, Overdue, "succeeded running", ""},
	} {
		j := Explained(c.job, Time(c.day*day+12*time.Hour), nil)
		checkDetails(t, &j)
		var runs []string
		for _, r := range j.Runs {
			runs = append(runs, r.Outcome)
		}
		if j.State != c.state || strings.Join(runs, " ") != c.runs || !strings.HasPrefix(j.Text, c.text) {
			t.Errorf("got %s %v %q, want %s [%s] %q", j.State, runs, j.Text, c.state, c.runs, c.text)
		}
	}
}

func TestPagesHaveEachJobOnce(t *testing.T) {
	var all []*lock.Job
	for i, e := range []lock.Ending{lock.Succeeded, lock.Failed, 0, lock.CutShort, lock.Lost} {
		all = append(all, daily(on(1, e)))
		all[i].Key = fmt.Sprint("k:", i)
	}
	slices.Reverse(all)
	for want, filter := range map[string]Filter{"14302": {}, "01234": {ByKey: true}, "14": {State: Failing}, "3": {Text: ":3"}} {
		got, q, stored := "", Query{Filter: filter, Limit: 2}, &records{all: all}
		for pager := new(Pager); ; {
			page, err := pager.Page(stored, q, Time(2*day))
			if err != nil || page.Matched != len(want) || page.States.Bad() != 2 {
				t.Fatalf("%+v: got %+v, %v", q, page, err)
			}
			for _, j := range page.Rows {
				got += j.Key[2:]
			}
			if q.After = page.Next; q.After == "" {
				break
			}
		}
		if got != want || stored.scans != 1 {
			t.Errorf("%+v: got %s after %d scans, want %s after one", q, got, stored.scans, want)
		}
	}
}

func TestAFurtherPageHasCurrentRowsAndNeedsNoEarlierOne(t *testing.T) {
	stored := &records{}
	for _, key := range []string{"a", "b", "c", "d"} {
		stored.all = append(stored.all, &lock.Job{Key: key})
	}
	var pager Pager
	q := Query{Filter: Filter{ByKey: true}, Limit: 1}
	first, _ := pager.Page(stored, q, Time(day))
	stored.all = []*lock.Job{stored.all[0], {Key: "c", Running: lock.Run{Token: 1, Start: day}}, stored.all[3]}
	q.After = first.Next
	for _, c := range []struct {
		pager *Pager
		after time.Duration
		total int
	}{{&pager, time.Second, 4}, {&pager, time.Minute, 3}, {new(Pager), time.Second, 3}} {
		page, _ := c.pager.Page(stored, q, Time(day+c.after))
		if len(page.Rows) != 1 || page.Rows[0].Key != "c" || page.Rows[0].State != Running || page.Total != c.total {
			t.Errorf("after %s: got %+v", c.after, page)
		}
	}
}

// records counts how often all of them are read.
type records struct {
	all   []*lock.Job
	scans int
}

func (r *records) Statuses() (list []*Status) {
	r.scans++
	for _, j := range r.all {
		list = append(list, statusAt(j, Time(2*day)))
	}
	return list
}

func (r *records) Job(key string) *lock.Job {
	for _, j := range r.all {
		if j.Key == key {
			return j
		}
	}
	return nil
}
