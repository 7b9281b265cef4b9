package main

import "github.com/grafana/grafana-foundation-sdk/go/dashboard"

// overview is the dashboard for a wall screen: health, admission and waiting times.
func overview() board {
	return page(overviewUID, "Ticketing / Overview",
		"Is the lock server healthy, does it accept acquires, and how long do they wait? Red needs action now, orange today.",
		section{"", now()},
		section{"Which node, which alert?", nodes()},
		section{"Do jobs succeed, and is anything deadlocked?", jobs()},
		section{"Do clients get their locks, and how do grants end?", []*dashboard.Panel{acquires(), waits(), ends()}},
		section{"How many locks are held, and how close are the limits?", locks()},
	)
}

// now is the row of large values at the top.
func now() []*dashboard.Panel {
	small := func(p panel) panel { p.width, p.height = 3, 4; return p }
	return []*dashboard.Panel{
		withStates(tile(small(panel{
			title: "Nodes not ready", unit: count, more: clusterUID, limits: limits(good, from(1, bad)),
			about:   "Nodes that Prometheus can't scrape, or that are not ready for clients.",
			queries: []query{{expr: "count(" + series("up") + ") - (" + total("ticketing_ready") + " or vector(0))"}},
		})), state{0, "none", good}),
		leader(small(panel{more: clusterUID})),
		withStates(number(small(panel{
			title: "Admission", unit: count, more: contentionUID, limits: limits(good, from(1, bad)),
			about:   "Whether any admission limit is reached. The node then rejects new acquires until use drops below 75% of the limit.",
			queries: []query{{expr: highest("ticketing_admission_rejecting", "")}},
		})), state{0, "accepting", good}, state{1, "rejecting", bad}),
		number(small(panel{
			title: "Rejected", unit: ratio, more: contentionUID, limits: limits(good, from(0.001, warning), from(0.05, bad)),
			about: "Share of all acquires that were rejected as busy. Rejections by a node that is stopping are left out.",
			queries: []query{{expr: rate("ticketing_admission_rejections_total", "", `reason!="draining"`) +
				" / clamp_min(" + rate("ticketing_acquires_total", "") + ", 1e-9)"}},
		})),
		number(small(panel{
			title: "Grants", unit: perSecond, more: contentionUID, limits: limits(quiet),
			about:   "Locks granted per second.",
			queries: []query{{expr: rate("ticketing_tokens_granted_total", "")}},
		})),
		number(small(panel{
			title: "Wait, p99", unit: seconds, more: contentionUID, limits: limits(good, from(10, warning), from(60, bad)),
			about:   "99% of the granted acquires waited no longer than this. How long is too long depends on your jobs.",
			empty:   "no grants",
			queries: []query{{expr: quantile(0.99, "ticketing_acquire_wait_seconds", "", `outcome="granted"`) + " >= 0"}}, // removes NaN
		})),
		number(small(panel{
			title: "Waiters", unit: count, more: contentionUID, limits: limits(quiet),
			about:   "Acquires that are waiting now.",
			queries: []query{{expr: total("ticketing_waiters")}},
		})),
		withStates(tile(small(panel{
			title: "Worst alert", unit: count, limits: limits(good, from(1, warning), from(2, bad)),
			about:   "Highest severity of the alerts that are firing for this cluster, without info. The list is below.",
			queries: []query{{expr: "2 * " + severest("critical") + " or " + severest("warning") + " or 0 * " + anyNodeUp}},
		})), state{0, "none", good}, state{1, "warning", warning}, state{2, "critical", bad}),
	}
}

// severest returns 1 while an alert of a severity fires, and nothing otherwise.
func severest(severity string) string {
	return aggregate("max", "", clusterSeries("ALERTS", `alertstate="firing"`, `severity="`+severity+`"`))
}

// leader shows whether the cluster has a leader, whichever nodes are selected.
func leader(p panel) *dashboard.Panel {
	p.title, p.unit, p.limits = "Leader", count, limits(bad, from(1, good), from(2, bad))
	p.about = "Number of nodes that are leader and serve clients. Must be one, except for about a second during an election."
	serving, single := aggregate("sum", "", clusterSeries("ticketing_raft_serving")), "0 * "+aggregate("sum", "", clusterSeries("ticketing_ready"))+" - 1"
	p.queries = []query{{expr: serving + " or " + single}}
	return withStates(number(p), state{-1, "single server", quiet}, state{0, "none", bad}, state{1, "one", good})
}

func acquires() *dashboard.Panel {
	return graph(panel{
		title: "Acquires by outcome", unit: perSecond, width: 8, height: 8, more: contentionUID, limits: limits(good),
		about:   "Finished acquires. busy: a limit is reached. unknown: the leader changed, and the lock may be held until its lease ends. timeout: normal if clients choose a short wait. interrupted and reclaimed: normal after a change of leader.",
		queries: []query{{expr: rate("ticketing_acquires_total", "outcome"), legend: "{{outcome}}"}},
	}, stacked, colored(map[string]string{
		"granted": good, "timeout": "yellow", "busy": bad, "cancelled": "light-blue", "unknown": "dark-red", "exhausted": "dark-orange", "redirected": quiet, "disconnected": grey,
		"interrupted": "purple", "reclaimed": "light-green",
	}))
}

func waits() *dashboard.Panel {
	const wait, granted = "ticketing_acquire_wait_seconds", `outcome="granted"`
	return graph(panel{
		title: "Wait time of granted acquires", unit: seconds, width: 8, height: 8, more: contentionUID, limits: limits(good, from(10, warning), from(60, bad)),
		about: "Time from reading an acquire to its grant. Each dot is a traced acquire and links to its trace, which shows what it waited for.",
		queries: []query{
			{expr: quantile(0.5, wait, "", granted), legend: "p50"},
			{expr: quantile(0.99, wait, "", granted), legend: "p99", exemplars: true},
		},
	}, logarithmic, colored(map[string]string{"p50": quiet, "p99": "purple"}))
}

func ends() *dashboard.Panel {
	return graph(panel{
		title: "How grants end", unit: perSecond, width: 8, height: 8, more: contentionUID, limits: limits(good),
		about: "Released: normal. Expired: the holder crashed or did not renew in time. Released too late: a repeat, or the lock was already lost.",
		queries: []query{
			{expr: rate("ticketing_releases_total", "", `outcome="released"`), legend: "released"},
			{expr: rate("ticketing_expiries_total", ""), legend: "expired"},
			{expr: rate("ticketing_releases_total", "", `outcome="not_current"`), legend: "released too late"},
		},
	}, colored(map[string]string{"released": good, "expired": warning, "released too late": bad}))
}

func locks() []*dashboard.Panel {
	return []*dashboard.Panel{
		graph(panel{
			title: "Waiters over time", unit: count, width: 8, height: 7, more: contentionUID, limits: limits(good),
			about: "Waiting acquires, and how many of them wait for the same key. If both are close, one key is contended.",
			queries: []query{
				{expr: total("ticketing_waiters"), legend: "all"},
				{expr: highest("ticketing_longest_queue", ""), legend: "longest queue"},
			},
		}),
		graph(panel{
			title: "Keys held", unit: count, width: 8, height: 7, more: contentionUID, limits: limits(good),
			about:   "Number of locked keys. If it only rises, clients don't release their locks.",
			queries: []query{{expr: highest("ticketing_keys_held", ""), legend: "held"}, {expr: highest("ticketing_keys_cooling", ""), legend: "cooling down"}},
		}),
		graph(panel{
			title: "Use of admission limits", unit: ratio, width: 8, height: 7, more: contentionUID, limits: limits(good, from(0.75, warning), from(0.9, bad)),
			about:   "Use as a share of each admission limit. New acquires are rejected from 90% on, and accepted again below 75%.",
			queries: []query{{expr: part("ticketing_admission_in_use", "ticketing_admission_limit", "resource"), legend: "{{resource}}"}},
		}, upToOne),
	}
}

func nodes() []*dashboard.Panel {
	return []*dashboard.Panel{
		timeline(panel{
			title: "Ready", unit: count, width: 12, height: 6, more: clusterUID, limits: limits(bad, from(1, good)),
			about:   "When each node was ready for clients. A gap means that it could not be scraped.",
			queries: []query{{expr: highest("ticketing_ready", "instance"), legend: "{{instance}}"}},
		}, state{0, "not ready", bad}, state{1, "ready", good}),
		rows(panel{
			title: "Firing alerts", unit: "none", width: 12, height: 6, limits: limits(good), empty: "none",
			about:   "All alerts that are firing for this cluster, whichever nodes are selected. RUNBOOK.md explains what to do for each.",
			queries: []query{{expr: clusterSeries("ALERTS", `alertstate="firing"`)}},
		}, "severity", "alertname", "instance", "resource", "peer"),
	}
}
