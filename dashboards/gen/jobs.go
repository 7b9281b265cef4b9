package main

import "github.com/grafana/grafana-foundation-sdk/go/dashboard"

// jobs is the row about the clients' work. Only the leader reports it.
func jobs() []*dashboard.Panel {
	byState := func(matcher string) []query {
		return []query{{expr: aggregate("max", "state", clusterSeries("ticketing_jobs", matcher)), legend: "{{state}}"}}
	}
	ofEachJob := func(title, about, expr string) *dashboard.Panel {
		return graph(panel{
			title: title, unit: seconds, width: 8, height: 7, limits: limits(good), empty: "none",
			about:   about + " Shows the ten highest. Needs the setting metrics.max_job_keys.",
			queries: []query{{expr: "topk(10, " + aggregate("max", "key", expr) + ")", legend: "{{key}}"}},
		}, logarithmic)
	}
	badJobs := clusterSeries("ticketing_namespace_jobs", `state=~"impossible|overdue|late|failing|missed|conflict|slow"`)
	incidents := clusterSeries("ticketing_job_incidents")
	return []*dashboard.Panel{
		graph(panel{
			title: "Jobs that need attention", unit: count, width: 8, height: 7, limits: limits(good),
			about:   "late: no machine asked for a tick. overdue: no success within its limit. failing: the last run failed. missed: a machine asked, but no run started in time. conflict: machines have different schedules, or cron starts it more often than its schedule says. slow: a run lasts too long. impossible: the record has a time in the future. cut_short: child processes had to be stopped. The command ticketing jobs names them. A job raises an alert only when somebody must act, so not during a takeover.",
			queries: byState(`state=~"impossible|overdue|late|failing|missed|conflict|slow|cut_short"`),
		}, stacked, colored(map[string]string{"impossible": "dark-purple", "overdue": "dark-red", "late": "light-red", "conflict": "dark-orange", "failing": bad, "missed": warning, "slow": "light-orange", "cut_short": "yellow"})),
		graph(panel{
			title: "Other jobs", unit: count, width: 8, height: 7, limits: limits(good),
			about: "paused: an admin or a manager has paused it. " +
				"idle: no machine asked to run it in its last period. " +
				"finished: the result is unknown, because its client reports no outcome.",
			queries: byState(`state=~"paused|running|idle|succeeded|finished"`),
		}, stacked, colored(map[string]string{"succeeded": good, "running": quiet, "paused": "light-purple", "idle": grey, "finished": "purple"})),
		graph(panel{
			title: "Deadlocks", unit: count, width: 8, height: 7, limits: limits(good),
			about:   "Cycles of clients that wait for each other. The command ticketing status shows each with the release that ends it.",
			queries: []query{{expr: aggregate("max", "", clusterSeries("ticketing_deadlocks")), legend: "deadlocks"}},
		}, colored(map[string]string{"deadlocks": bad})),
		graph(panel{
			title: "Jobs with problems in each namespace", unit: count, width: 8, height: 7, limits: limits(good),
			about:   "Jobs that need attention, by the prefix of their namespace. * has the jobs outside of all namespaces.",
			queries: []query{{expr: aggregate("max", "prefix", aggregate("sum", "prefix, instance", badJobs)), legend: "{{prefix}}"}},
		}, stacked),
		ofEachJob("Time since a job's last success", "It falls to 0 with each success.",
			"time() - "+clusterSeries("ticketing_job_last_success_timestamp_seconds")),
		ofEachJob("Duration of a job's last success", "A line that keeps rising is a job that will outgrow its period.",
			clusterSeries("ticketing_job_last_success_duration_seconds")),
		graph(panel{
			title: "Jobs with an open incident", unit: count, width: 12, height: 7, limits: limits(good),
			about:   "The jobs that a pager has, by the prefix of their namespace. The command ticketing status names the causes.",
			queries: []query{{expr: aggregate("max", "prefix", aggregate("sum", "prefix, instance", incidents)), legend: "{{prefix}}"}},
		}, stacked),
		graph(panel{
			title: "Runs that failed", unit: count, width: 12, height: 7, limits: limits(good),
			about:   "Runs of locked and watched jobs, by outcome. The command ticketing history lists them.",
			queries: []query{{expr: increase("ticketing_job_runs_total", "outcome", `outcome!~"succeeded|cut_short|finished"`), legend: "{{outcome}}"}},
		}, stacked),
	}
}
