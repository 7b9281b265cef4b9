package main

import "github.com/grafana/grafana-foundation-sdk/go/dashboard"

// jobs is the row about the clients' work. Only the leader reports it.
func jobs() []*dashboard.Panel {
	byState := func(matcher string) []query {
		return []query{{expr: aggregate("max", "state", clusterSeries("ticketing_jobs", matcher)), legend: "{{state}}"}}
	}
	return []*dashboard.Panel{
		graph(panel{
			title: "Jobs that need attention", unit: count, width: 8, height: 7, limits: limits(good),
			about:   "late: no machine asked for a tick. overdue: no success within its limit. failing: the last run failed. missed: a machine asked, but no run started in time. conflict: machines have different schedules. impossible: the record has a time in the future. cut_short: child processes had to be stopped. The command ticketing jobs names them.",
			queries: byState(`state=~"impossible|overdue|late|failing|missed|conflict|cut_short"`),
		}, stacked, colored(map[string]string{"impossible": "dark-purple", "overdue": "dark-red", "late": "light-red", "conflict": "dark-orange", "failing": bad, "missed": warning, "cut_short": "yellow"})),
		graph(panel{
			title: "Other jobs", unit: count, width: 8, height: 7, limits: limits(good),
			about:   "idle: no machine asked to run it in its last period. finished: the result is unknown, because its client reports no outcome.",
			queries: byState(`state=~"running|idle|succeeded|finished"`),
		}, stacked, colored(map[string]string{"succeeded": good, "running": quiet, "idle": grey, "finished": "purple"})),
		graph(panel{
			title: "Deadlocks", unit: count, width: 8, height: 7, limits: limits(good),
			about:   "Cycles of clients that wait for each other. The command ticketing status shows each with the release that ends it.",
			queries: []query{{expr: aggregate("max", "", clusterSeries("ticketing_deadlocks")), legend: "deadlocks"}},
		}, colored(map[string]string{"deadlocks": bad})),
	}
}
