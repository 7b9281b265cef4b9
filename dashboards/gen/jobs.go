package main

import "github.com/grafana/grafana-foundation-sdk/go/dashboard"

// openIncidents counts the jobs with an open incident. Jobs beyond metrics.max_job_keys have no key.
func openIncidents(matchers ...string) string {
	return ofLeader("ticketing_job_incidents", "prefix, key, state", matchers...)
}

// stateColors has the color of each state of a job.
var stateColors = map[string]string{
	"impossible": "dark-purple", "overdue": "dark-red", "late": "light-red", "failing": bad, "missed": warning, "conflict": "dark-orange",
	"slow": "light-orange", "cut_short": "yellow",
	"paused": "light-purple", "running": quiet, "idle": grey, "succeeded": good, "finished": "purple",
}

// jobs is the section about the clients' work.
func jobs() []*dashboard.Panel {
	failed := withLeader(events("ticketing_job_runs_total", "prefix, outcome", selected, `outcome!~"succeeded|cut_short|finished"`))
	incidents := aggregate("sum", "prefix, key", leadersPeak("ticketing_job_incidents", "prefix, key, state", selected))
	byKeyOrNamespace := copied(spelledOut(incidents), "prefix", "key")
	// With peaks, a job that changes its state would be stacked twice.
	states := ofLeader("ticketing_namespace_jobs", "prefix, state", selected)
	return []*dashboard.Panel{
		withColoredText(table(panel{
			id: 8, title: "Open incidents", width: 12, height: 6, inConsole: jobsPage,
			about: "Jobs with an open incident, and each job's state when its incident began. To see the causes, run ticketing status. " +
				"Only metrics.max_job_keys jobs are listed by name, and the others share a row.",
		}, []string{"key", "prefix", "state"},
			column{"jobs", whole, spelledOut(nonZeroWhile(openIncidents(selected), openIncidents(), "key"))},
		), "state", stateColors),
		graph(panel{
			id: 9, title: "Incidents over time", unit: whole, width: 8, height: 6,
			about:   "When each job had an open incident. Jobs beyond the metrics.max_job_keys limit are counted by namespace.",
			queries: []query{{expr: nonZeroWhile(byKeyOrNamespace, openIncidents(), "prefix"), legend: "{{prefix}}"}},
		}, bars, failures),
		tile(panel{
			id: 2, title: "Jobs", unit: whole, width: 4, height: 6, limits: limits(quiet),
			about:   "All jobs that the server has a record of, including those that use --watch-only.",
			queries: []query{{expr: aggregate("sum", "", states)}},
		}),
		eachJob(),
		table(panel{
			id: 11, title: "Failed runs", width: 6, height: 9,
			about: "Runs that failed in the selected time range, with or without a lock. To list them, run ticketing history.",
		}, []string{"prefix", "outcome"}, column{"runs", whole, spelledOut(nonZero(failed, "outcome"))}),
		graph(panel{
			id: 12, title: "Jobs by state", unit: whole, width: 6, height: 9,
			about: "late: no host started it on time. overdue: no success within its --overdue limit. failing: the last run failed. " +
				"missed: it was started, but didn't get its lock in time. conflict: hosts disagree about the schedule. " +
				"slow: a run lasts too long. impossible: the record has a time in the future. cut_short: child processes had to be stopped. " +
				"idle: no host has started it recently. finished: its client doesn't report results. " +
				"An incident opens only when someone needs to act, so not while another host is taking over a failed run.",
			queries: []query{{expr: nonZero(aggregate("sum", "state", states), "state"), legend: "{{state}}"}},
		}, bars, colored(stateColors)),
	}
}

// eachJob lists the jobs that have series of their own. One more row says if others are missing.
func eachJob() *dashboard.Panel {
	others := ofLeader("ticketing_jobs_without_series", "")
	hint := named(others+" > 0", "key", "(raise metrics.max_job_keys to list all jobs)")
	states := ofLeader("ticketing_job_state", "key, state", selected) + " or " + hint + " or on () " + named(others, "key", none)
	built := table(panel{
		id: 10, title: "Last success of each job", width: 12, height: 9, inConsole: jobsPage,
		about: "Each job with its state, the age and the duration of its last success, and the age of its current run. " +
			"Lists only as many jobs as the setting metrics.max_job_keys allows.",
	}, []string{"key", "state"},
		column{expr: states},
		column{"succeeded ago", seconds, "time() - " + ofLeader("ticketing_job_last_success_timestamp_seconds", "key", selected)},
		column{"took", seconds, ofLeader("ticketing_job_last_success_duration_seconds", "key", selected)},
		column{"running for", seconds, ofLeader("ticketing_job_running_seconds", "key", selected) + " > 0"},
	)
	return withColoredText(built, "state", stateColors)
}
