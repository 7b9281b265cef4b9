//go:build e2e && !race

package notify

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

const usualLateAfter = 5 * time.Minute

var jobKinds = []jobKind{
	{
		name: "minutely", schedule: "* * * * *", gap: time.Minute, lateAfter: usualLateAfter, takes: 20 * time.Second,
		warnAfter: 3 * time.Minute, hosts: 2,
	},
	{
		name: "tolerant", schedule: "*/30 * * * *", gap: 30 * time.Minute, lateAfter: usualLateAfter, takes: time.Minute,
		warnAfter: 75 * time.Minute, hosts: 2, alertAfter: 3,
	},
	{name: "hourly", schedule: "@hourly", gap: time.Hour, lateAfter: usualLateAfter, takes: 10 * time.Minute, warnAfter: 90 * time.Minute, hosts: 3},
	{
		name: "without --warn-after", schedule: "0 */2 * * *", gap: 2 * time.Hour, lateAfter: usualLateAfter, takes: time.Minute,
		warnAfter: 6 * time.Minute, learns: true, hosts: 2,
	},
	{name: "daily", schedule: "@daily", gap: day, lateAfter: 6 * time.Hour, takes: time.Hour, warnAfter: 3 * time.Hour, hosts: 3},
	{name: "weekly", schedule: "0 0 * * 1", gap: 7 * day, lateAfter: usualLateAfter, takes: time.Hour, warnAfter: 3 * time.Hour, hosts: 2},
	{name: "once per hour", gap: time.Hour, lateAfter: usualLateAfter, takes: 10 * time.Minute, warnAfter: 90 * time.Minute, hosts: 3},
	{name: "once per week", gap: 7 * day, lateAfter: usualLateAfter, takes: time.Hour, warnAfter: 3 * time.Hour, hosts: 2},
	{
		name: "watched", schedule: "*/20 * * * *", gap: 20 * time.Minute, lateAfter: usualLateAfter, takes: time.Minute,
		warnAfter: 50 * time.Minute, hosts: 1, watched: true,
	},
	{
		name: "watched on two machines", schedule: "@hourly", gap: time.Hour, lateAfter: usualLateAfter, takes: 5 * time.Minute,
		warnAfter: 30 * time.Minute, hosts: 2, watched: true,
	},
	{name: "no period", noPeriod: true, gap: time.Hour, lateAfter: usualLateAfter, takes: 10 * time.Minute, warnAfter: 90 * time.Minute, hosts: 2},
	{name: "service", noPeriod: true, hosts: 3},
}

func numberIn(t *testing.T, variable string) uint64 {
	text := os.Getenv(variable)
	n, err := strconv.ParseUint(text, 10, 64)
	if text == "" {
		return 1
	}
	if err != nil {
		t.Fatalf("%s: %v", variable, err)
	}
	return n
}

// SEED sets the first seed, and RUNS the number of months.
func TestAMonthOfProblemsPagesByTheTable(t *testing.T) {
	first, months := numberIn(t, "SEED"), numberIn(t, "RUNS")
	for _, k := range jobKinds {
		t.Run(k.name, func(t *testing.T) {
			months := months
			if k.gap >= day { // one month has few of its ticks
				months *= 4
			}
			var sum tally
			var periods, runs, outages, pauses, incidents, messages int
			for seed := first; seed < first+months; seed++ {
				got := simulate(t, k, seed, nil)
				got.tally = sum
				faults := got.check()
				if len(faults) > 0 {
					t.Errorf("SEED=%d: %d faults, first:\n%s", seed, len(faults), faults[0])
				}
				sum, periods, runs = got.tally, periods+len(got.periods), runs+len(got.runs)
				outages, pauses = outages+len(got.outages), pauses+len(got.pauses)
				incidents, messages = incidents+len(got.incidents), messages+got.messages
			}
			const figures = "periods %d, runs %d, outages %d, pauses %d, incidents %d, messages %d, %+v"
			t.Logf(figures, periods, runs, outages, pauses, incidents, messages, sum)
		})
	}
}

// mistake is a wrong rule, between the real board and the real finder.
type mistake struct {
	name, job, fault string
	ofWaiters        func(*jobs.Leader)
	ofJob            func(*jobs.Status, *simulation)
}

// hide returns a mistake that hides the incident in some cases.
func hide(hides func(*jobs.Status, *simulation) bool) func(*jobs.Status, *simulation) {
	return func(j *jobs.Status, s *simulation) {
		if j.Incident != nil && hides(j, s) {
			j.Incident, j.Verdict = nil, jobs.Verdict{}
		}
	}
}

// invent returns a mistake that adds an incident in some cases.
func invent(adds func(*jobs.Status, *simulation) bool) func(*jobs.Status, *simulation) {
	return func(j *jobs.Status, s *simulation) {
		if j.Incident == nil && adds(j, s) {
			j.Incident = &jobs.Incident{State: jobs.Failing, Group: jobs.Group{ID: j.Key}}
		}
	}
}

var mistakes = []mistake{
	{name: "waiters are ignored", job: "once per hour", fault: "needless", ofWaiters: func(w *jobs.Leader) { w.Waiting = nil }},
	{name: "a failure waits for no retry", job: "once per hour", fault: "needless", ofJob: invent(func(j *jobs.Status, s *simulation) bool {
		return j.State == jobs.Failing && s.now < j.LastFailure.End+retryTime && !j.InProgress() && len(s.queue) == 0
	})},
	{name: "somebody always waits", job: "daily", fault: "silent", ofWaiters: func(w *jobs.Leader) { w.Waiting = map[string]bool{"a": true} }},
	{name: "each bad state pages", job: "hourly", fault: "needless",
		ofJob: invent(func(j *jobs.Status, _ *simulation) bool { return j.Problem != "" })},
	{name: "an expected retry resolves", job: "hourly", fault: "early", ofJob: hide(func(j *jobs.Status, _ *simulation) bool {
		return j.State == jobs.Failing && !j.Verdict.MustAct() && !j.InProgress()
	})},
	{name: "nothing resolves", job: "daily", fault: "open",
		ofJob: invent(func(_ *jobs.Status, s *simulation) bool { return len(s.incidents) > 0 })},
	{name: "a stall raises the limit", job: "without --warn-after", fault: "silent", ofJob: hide(func(j *jobs.Status, s *simulation) bool {
		return j.Slow && slices.ContainsFunc(s.runs, func(r *trueRun) bool { return r.succeeded && r.to-r.from > s.warnAfter })
	})},
	{name: "late jobs don't page", job: "daily", fault: "silent", ofJob: hide(func(j *jobs.Status, _ *simulation) bool {
		return j.Verdict.Problem == jobs.Late
	})},
	{name: "slow runs don't page", job: "hourly", fault: "silent",
		ofJob: hide(func(j *jobs.Status, _ *simulation) bool { return j.Verdict.Slow })},
	{name: "no pause pages", job: "weekly", fault: "silent",
		ofJob: hide(func(j *jobs.Status, _ *simulation) bool { return j.Verdict.Last.Paused })},
	{name: "a takeover hides each crash", job: "service", fault: "silent", ofJob: hide(func(j *jobs.Status, s *simulation) bool {
		return j.InProgress() || len(s.queue) > 0
	})},
	{name: "incidents are 5 minutes apart", job: "no period", fault: "silent", ofJob: hide(func(_ *jobs.Status, s *simulation) bool {
		return len(s.incidents) > 0 && s.now < s.incidents[len(s.incidents)-1].to+jobPause
	})},
}

func TestTheMonthFindsPlantedMistakes(t *testing.T) {
	for _, m := range mistakes {
		k := jobKinds[slices.IndexFunc(jobKinds, func(k jobKind) bool { return k.name == m.job })]
		isExpected := func(fault string) bool { return strings.HasPrefix(fault, m.fault) }
		found := false
		for seed := uint64(1); seed <= 20 && !found; seed++ {
			found = slices.ContainsFunc(simulate(t, k, seed, &m).check(), isExpected)
		}
		if !found {
			t.Errorf("%s: no fault of the kind %q in 20 months", m.name, m.fault)
		}
	}
}
