package main

import "github.com/grafana/grafana-foundation-sdk/go/dashboard"

// contention is the dashboard for queues, holders and admission limits.
func contention() board {
	return page(contentionUID, "Ticketing / Contention and limits",
		"Why do acquires wait or get rejected, and how close are the limits?",
		section{"Are acquires rejected, and how close are the limits?", admission()},
		section{"How long do acquires wait, and how long are the queues?", queues()},
		section{"How long are locks held, and how do they end?", holders()},
		section{"Which namespaces cause the load, and whose requests fail?", namespaces()},
	)
}

// admission shows the use of each limit with the ratios at which it rejects and accepts acquires.
func admission() []*dashboard.Panel {
	return []*dashboard.Panel{
		timeline(panel{
			title: "Admission limits", unit: count, width: 24, height: 5, limits: limits(good, from(1, bad)),
			about:   "When an admission limit was reached on any node. The node then rejects new acquires as busy. Releases are always accepted.",
			queries: []query{{expr: highest("ticketing_admission_rejecting", "resource"), legend: "{{resource}}"}},
		}, state{0, "accepting", good}, state{1, "rejecting", bad}),
		gate("acquires", "Acquires in flight as a share of the limit. If it is high, commits are slow: see Commit time and Fsync in the Cluster dashboard."),
		gate("keys", "Keys that are locked or waited for, as a share of the limit. If it is high, clients use too many different keys, or leases are too long."),
		gate("waiters", "Waiting acquires as a share of the limit. If it is high, holders keep their locks too long, or max_total_waiters is too low."),
		graph(panel{
			title: "Rejected acquires", unit: perSecond, width: 12, height: 8, limits: limits(good),
			about:   "Acquires rejected as busy, by limited resource and reason. key_limit: one key has max_waiters waiters. grace_period: no locks are granted for a while after a restore. draining: the node is stopping.",
			queries: []query{{expr: rate("ticketing_admission_rejections_total", "resource, reason"), legend: "{{resource}}: {{reason}}"}},
		}, stacked),
		graph(panel{
			title: "Limit changes", unit: count, width: 6, height: 8, limits: limits(good),
			about:   "How often a limit started rejecting or accepting acquires. Frequent changes mean that the load is close to the limit.",
			queries: []query{{expr: increase("ticketing_admission_transitions_total", "resource, to"), legend: "{{resource}} {{to}}"}},
		}, bars),
		graph(panel{
			title: "Requests in flight", unit: ratio, width: 6, height: 8, limits: limits(good, from(0.75, warning), from(0.9, bad)),
			about:   "Requests in flight as a share of their limit. At 100%, the disk is too slow for the load. Releases over the limit wait and are never rejected.",
			queries: []query{{expr: part("ticketing_requests_in_flight", "ticketing_requests_in_flight_limit", "type"), legend: "{{type}}"}},
		}, upToOne),
	}
}

func gate(name, about string) *dashboard.Panel {
	return graph(panel{
		title: "Limit: " + name, unit: ratio, width: 8, height: 7, about: about, limits: limits(good),
		queries: []query{
			{expr: part("ticketing_admission_in_use", "ticketing_admission_limit", "instance", `resource="`+name+`"`), legend: "{{instance}}"},
			{expr: highest("ticketing_admission_reject_ratio", ""), legend: "rejects above"},
			{expr: highest("ticketing_admission_accept_ratio", ""), legend: "accepts below"},
		},
	}, upToOne, dashed("rejects above", "accepts below"), colored(map[string]string{"rejects above": bad, "accepts below": warning}))
}

func queues() []*dashboard.Panel {
	const wait, depth = "ticketing_acquire_wait_seconds", "ticketing_acquire_queue_depth"
	return []*dashboard.Panel{
		graph(panel{
			title: "Waiters", unit: count, width: 8, height: 7, limits: limits(good),
			about: "Waiting acquires, and how many of them wait for the same key. If both are close, one key is contended.",
			queries: []query{
				{expr: total("ticketing_waiters"), legend: "all"},
				{expr: highest("ticketing_longest_queue", ""), legend: "longest queue"},
			},
		}),
		graph(panel{
			title: "Oldest waiter", unit: seconds, width: 8, height: 7, limits: limits(good),
			about: "Age of the oldest waiting acquire, since its first arrival. Months are normal for the standby of a leader election. overdue: an acquire has no answer after the end of its wait, which is a bug.",
			queries: []query{
				{expr: highest("ticketing_oldest_waiter_seconds", "instance"), legend: "{{instance}}"},
				{expr: highest("ticketing_waiter_overdue_seconds", ""), legend: "overdue"},
			},
		}),
		graph(panel{
			title: "Queue length on arrival", unit: count, width: 8, height: 7, limits: limits(good, from(100, warning), from(1000, bad)),
			about: "Acquires already waiting for the key when an acquire arrived. Rejected acquires are left out.",
			queries: []query{
				{expr: quantile(0.5, depth, ""), legend: "p50"},
				{expr: quantile(0.99, depth, ""), legend: "p99"},
			},
		}),
		graph(panel{
			title: "Wait time by outcome", unit: seconds, width: 12, height: 8, limits: limits(good, from(10, warning), from(60, bad)),
			about: "How long acquires waited, by outcome. Each dot is a traced acquire and links to its trace.",
			queries: []query{
				{expr: quantile(0.5, wait, "", `outcome="granted"`), legend: "granted, p50"},
				{expr: quantile(0.99, wait, "outcome"), legend: "{{outcome}}, p99", exemplars: true},
			},
		}, logarithmic, colored(map[string]string{
			"granted, p50": quiet, "granted, p99": good, "timeout, p99": "yellow", "cancelled, p99": grey, "unknown, p99": "dark-red",
		})),
		heat(panel{
			title: "Wait time of granted acquires", unit: seconds, width: 12, height: 8, limits: limits(good),
			about:   "Distribution of wait times; darker means more acquires. Two bands are normal if only some keys are contended.",
			queries: []query{{expr: increase(wait+"_bucket", "le", `outcome="granted"`), legend: "{{le}}", exemplars: true}},
		}),
	}
}

func holders() []*dashboard.Panel {
	const hold, lag = "ticketing_hold_seconds", "ticketing_expiry_lag_seconds"
	return []*dashboard.Panel{
		longestHeld(panel{
			title: "Longest-held locks", unit: seconds, width: 8, height: 8, limits: limits(good), empty: "no locks held",
			about: "The locks held longest, and how many acquires wait for each. Leader elections hold locks for months, with a few standbys. Many waiters mean that jobs pile up behind one that hangs. The console and ticketing status show the keys and their holders.",
			queries: []query{
				{expr: highest("ticketing_longest_held_seconds", "rank") + " > 0", legend: "held for"},
				{expr: highest("ticketing_longest_held_waiters", "rank"), legend: "waiters"},
			},
		}),
		graph(panel{
			title: "Renewals", unit: perSecond, width: 8, height: 8, limits: limits(good),
			about: "Lease renewals per second. Too late: the holder had already lost its lock because it was disconnected, stopped or too slow.",
			queries: []query{
				{expr: rate("ticketing_renewals_total", "", `outcome="renewed"`), legend: "renewed"},
				{expr: rate("ticketing_renewals_total", "", `outcome="not_current"`), legend: "too late"},
			},
		}, colored(map[string]string{"renewed": good, "too late": bad})),
		graph(panel{
			title: "Renewal time", unit: seconds, width: 8, height: 8, limits: limits(good, from(0.25, warning), from(1, bad)),
			about: "Time that the server needs for a renewal. If it exceeds the lease, holders lose their locks.",
			queries: []query{
				{expr: quantile(0.5, "ticketing_renewal_seconds", ""), legend: "p50"},
				{expr: quantile(0.99, "ticketing_renewal_seconds", ""), legend: "p99"},
			},
		}, logarithmic),
		graph(panel{
			title: "Hold time", unit: seconds, width: 12, height: 8, limits: limits(good),
			about: "How long locks were held, by how they ended. Others wait just as long, so shorten the work under the lock first. Locks that are still held are not included.",
			queries: []query{
				{expr: quantile(0.5, hold, "outcome"), legend: "{{outcome}}, p50"},
				{expr: quantile(0.99, hold, "outcome"), legend: "{{outcome}}, p99"},
			},
		}, logarithmic),
		heat(panel{
			title: "Hold time of released locks", unit: seconds, width: 12, height: 8, limits: limits(good),
			about:   "Distribution of hold times that ended with a release; darker means more locks.",
			queries: []query{{expr: increase(hold+"_bucket", "le", `outcome="released"`), legend: "{{le}}"}},
		}),
		graph(panel{
			title: "Expiry lag", unit: seconds, width: 12, height: 7, limits: limits(good, from(0.25, warning), from(1, bad)),
			about: "Time from the end of a lease to the removal of its grant. The next waiter waits that much longer. Above 1 s, the node is overloaded or commits are slow.",
			queries: []query{
				{expr: quantile(0.5, lag, ""), legend: "p50"},
				{expr: quantile(0.99, lag, ""), legend: "p99"},
			},
		}, logarithmic),
		graph(panel{
			title: "Grants that ended abnormally", unit: perSecond, width: 12, height: 7, limits: limits(good),
			about: "Expired: the holder crashed or did not renew in time. " +
				"Released too late: the client repeated a release, or its lock had already expired or been forced. " +
				"Forced: an admin released the lock.",
			queries: []query{
				{expr: rate("ticketing_expiries_total", ""), legend: "expired"},
				{expr: rate("ticketing_releases_total", "", `outcome="not_current"`), legend: "released too late"},
				{expr: rate("ticketing_forced_releases_total", ""), legend: "forced"},
			},
		}, colored(map[string]string{"expired": warning, "released too late": bad, "forced": "purple"})),
	}
}

// longestHeld is a table of locks by rank.
func longestHeld(p panel) *dashboard.Panel {
	built := joined(p, "rank")
	override(built, "waiters", dashboard.DynamicConfigValue{Id: "unit", Value: count})
	return built
}
