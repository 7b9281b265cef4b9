package api

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/internal/test/race"
	"github.com/ticketing-io/ticketing/telemetry/requests"
)

// Each application is healthy through a failover, and then has an incident. With an odd seed, one more program fills the tables.
func TestEveryViewAgreesWithTheClients(t *testing.T) {
	first, _ := strconv.ParseUint(os.Getenv("SEED"), 10, 64)
	runs, _ := strconv.ParseUint(os.Getenv("RUNS"), 10, 64)
	for seed := first; seed < first+cmp.Or(runs, 2); seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { testViews(t, seed) })
		})
	}
}

func testViews(t *testing.T, seed uint64) {
	a, random := new(application), rand.New(rand.NewPCG(seed, 0))
	fillsTables := seed%2 == 1 && !race.IsOn() // the detector would make it too slow
	for _, command := range []string{"gunicorn", "celery", "index.js", "main.py", "syncd", "java"} {
		a.deployments = append(a.deployments, newDeployment(command, 1+random.IntN(5), random))
	}
	for i, shape := range random.Perm(len(keyShapes)) {
		d := a.deployments[i%len(a.deployments)]
		d.forms, d.words = append(d.forms, keyShapes[shape].form), append(d.words, keyShapes[shape].word)
	}
	if fillsTables {
		d := newDeployment("crawler", 200, random)
		d.forms, d.words, d.perSecond = []string{"page:NSNSNSNSNSNSN"}, []string{"page"}, 25
		a.deployments = append(a.deployments, d)
	}
	troubled := a.deployments[len(a.deployments)-1]

	first, second := a.startNode(t, 1), a.startNode(t, 2)
	a.lead(first, 1)
	time.Sleep(2100 * time.Millisecond)
	a.run(70+random.IntN(10), nil)
	a.lead(nil, 0)
	time.Sleep(2 * time.Second)
	a.lead(second, 2)
	time.Sleep(time.Second)
	a.run(40, nil)
	v := views{second, a}
	if changes := v.requests("").Changes; len(changes) > 0 {
		t.Errorf("steady traffic has the changes %+v", changes)
	}
	v.checkProblems("")

	a.run(20, troubled)
	time.Sleep(2 * time.Second)
	all := v.requests("")
	if isFull := len(all.Merged) > 0; isFull != fillsTables {
		t.Errorf("rows were merged in %v", all.Merged)
	}
	v.checkProblems(troubled.name)
	v.checkBlame(troubled.name)
	for _, d := range a.deployments {
		patterns := v.checkProgram(d, all)
		someKey := d.calls[random.IntN(len(d.calls))].key
		v.checkSearch(patterns[random.IntN(len(patterns))], false)
		v.checkSearch(someKey[:1+random.IntN(len(someKey))]+"*", false)
		v.checkSearch("*"+d.words[0]+"*", true)
	}
}

// views compares the leader's answers with the clients' own record.
type views struct {
	*world
	*application
}

func (v views) requests(pattern string) (r *requests.Report) {
	v.get("/contention/requests?pattern="+url.QueryEscape(pattern), &r)
	return r
}

// checkCounts checks that a view has all calls outside its gaps, and invents none. No timeout happens in a gap.
func (v views) checkCounts(what string, grants, timeouts int64, calls []clientCall, gaps []units.Span) {
	v.t.Helper()
	var sure, possible, timedOut int64
	for _, c := range calls {
		switch {
		case c.token == 0:
			timedOut++
		case slices.ContainsFunc(gaps, func(g units.Span) bool { return g.From <= c.ended && c.ended <= g.To }):
			possible++
		default:
			sure++
		}
	}
	gapsExcuseMuch := possible > 3+sure/10
	if grants < sure || grants > sure+possible || timeouts != timedOut || gapsExcuseMuch {
		v.t.Errorf("%s: got %d grants and %d timeouts, want %d (and up to %d in gaps) and %d", what, grants, timeouts, sure, possible, timedOut)
	}
}

func (v views) checkHistory(parameter, text string, calls []clientCall) {
	var line apitypes.Timeline
	v.get("/timeline?limit=1&"+parameter+"="+url.QueryEscape(text), &line)
	var gaps []units.Span
	for _, g := range line.Gaps {
		gaps = append(gaps, units.Span{From: g.From, To: g.To})
	}
	v.checkCounts("history of "+text, int64(line.Totals.Grants), int64(line.Totals.Timeout), calls, gaps)
}

func (v views) checkProgram(d *deployment, all *requests.Report) (patterns []string) {
	i := slices.IndexFunc(all.Programs, func(p requests.ProgramRow) bool { return p.Program == d.name })
	if i < 0 {
		v.t.Fatalf("%s isn't among %+v", d.name, all.Programs)
	}
	row := all.Programs[i]
	v.checkCounts(d.name, row.Current.Granted, row.Current.Timeouts, d.calls, all.Gaps)
	v.checkHistory("program", d.name, d.calls)
	for _, pattern := range row.Patterns {
		if !slices.ContainsFunc(d.words, func(word string) bool { return strings.Contains(pattern, word) }) {
			v.t.Errorf("the keys %q have the pattern %q", d.forms, pattern)
		}
	}
	return row.Patterns
}

func (v views) callsMatching(pattern string) []clientCall {
	matcher := regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(pattern), `\*`, ".*") + "$")
	return v.calls(func(c clientCall) bool { return matcher.MatchString(c.key) })
}

func waitedMillis(calls []clientCall) (sum float64) {
	for _, c := range calls {
		sum += 1000 * c.waited.Seconds()
	}
	return sum
}

// checkSearch checks that each view adds up the matching keys, or says that it can't, and then has no other keys' figures.
func (v views) checkSearch(pattern string, isSeparable bool) {
	calls := v.callsMatching(pattern)
	v.checkHistory("match", pattern, calls)

	r := v.requests(pattern)
	isOverstated := r.Total.Requests > int64(len(calls))
	if len(r.Wider) == 0 || isSeparable || isOverstated {
		v.checkCounts("requests for "+pattern, r.Total.Granted, r.Total.Timeouts, calls, r.Gaps)
	}

	var profile apitypes.Contention
	v.get("/contention?pattern="+url.QueryEscape(pattern), &profile)
	missing := waitedMillis(calls) - profile.Waiting.Wait
	mayMiss := len(profile.Wider) > 0 && !isSeparable
	if missing < -1 || missing > 1 && !mayMiss {
		v.t.Errorf("the profile of %s has %+v, want %v ms", pattern, profile.Waiting, waitedMillis(calls))
	}
}

func (v views) checkBlame(program string) {
	var profile apitypes.Contention
	v.get("/contention", &profile)
	top := profile.Programs[0]
	_, command, _ := strings.Cut(program, " ")
	want := waitedMillis(v.callsMatching("*"))
	for _, cause := range profile.Programs {
		if strings.HasSuffix(cause.Holder, command) {
			want -= cause.Wait
		}
	}
	if math.Abs(want) > 1 || top.Share < 0.5 || !slices.Equal(top.Waiters, []string{program}) || top.WaitByWaiter[program] < top.Wait/2 {
		v.t.Errorf("%s caused all waiting, but got %+v", program, profile.Programs)
	}
}

// checkProblems checks that the list of the console and of "ticketing status" names a program and no other, or is empty.
func (v views) checkProblems(program string) {
	var list struct {
		Rows []struct {
			Title    string
			Neutral  bool
			Programs []string
		}
	}
	v.get("/problems?only=locks", &list)
	isListed := false
	for _, row := range list.Rows {
		isListed = isListed || !row.Neutral
		if !slices.Equal(row.Programs, []string{program}) {
			v.t.Errorf("only %q has a problem, but got %+v", program, row)
		}
	}
	if program != "" && !isListed {
		v.t.Errorf("the timeouts of %s aren't listed as a problem: %+v", program, list.Rows)
	}
}
