package main

import "github.com/grafana/grafana-foundation-sdk/go/dashboard"

// contention is the dashboard for queues, holders and admission limits.
func contention() board {
	return page(contentionUID, "Ticketing / Contention and limits",
		"Why do acquires wait or get rejected, and how close are the limits?",
		section{10, "Which namespaces cause the load, and whose requests fail?" + ofSelection, namespaces()},
		section{1, "Who waits, and for how long are locks held?", queues()},
		section{7, "Are acquires rejected, and how close are the limits?", admission()},
	)
}

func queues() []*dashboard.Panel {
	return []*dashboard.Panel{
		graph(panel{
			id: 2, title: "Waiters", unit: count, width: 8, height: 7,
			about: "Waiting acquires, and how many of them wait for the same key. If the two lines are close, most wait for one key.",
			queries: []query{
				{expr: leadersPeak("ticketing_waiters", ""), legend: "all"},
				{expr: leadersPeak("ticketing_longest_queue", ""), legend: "longest queue"},
			},
		}, withMax),
		graph(panel{
			id: 3, title: "Oldest waiter", unit: seconds, width: 8, height: 7,
			about: "Age of the oldest waiting acquire. Standbys aren't included, because they wait on purpose. " +
				"overdue: an acquire is still unanswered after its wait limit, which is a bug.",
			queries: []query{
				{expr: leadersPeak("ticketing_namespace_longest_wait_seconds", ""), legend: "age"},
				{expr: leadersPeak("ticketing_waiter_overdue_seconds", "") + " > 0", legend: "overdue"},
			},
		}, withMax, colored(map[string]string{"age": quiet, "overdue": bad})),
		graph(panel{
			id: 4, title: "Keys held", unit: count, width: 8, height: 7,
			about: "Locked keys, and keys in a cooldown. If the number only rises, clients don't release their locks.",
			queries: []query{
				{expr: leadersPeak("ticketing_keys_held", ""), legend: "held"},
				{expr: leadersPeak("ticketing_keys_cooling", ""), legend: "cooling down"},
			},
		}, withMax),
		longestHeld(),
		heat(panel{
			id: 6, title: "Hold time", unit: seconds, width: 14, height: 10,
			about: "Each row is a range of hold times, and its color shows the releases and expiries per second. " +
				"To reduce waiting, shorten the work that is done under the lock. Locks that are still held are not included.",
			queries: []query{{expr: withLeader(rate("ticketing_hold_seconds_bucket", "le")), legend: "{{le}}"}},
		}),
	}
}

func admission() []*dashboard.Panel {
	use := aggregate("max", "resource", onLeader(share("ticketing_admission_in_use", "ticketing_admission_limit")))
	return []*dashboard.Panel{
		graph(panel{
			id: 8, title: "Use of admission limits", unit: ratio, width: 12, height: 8,
			limits: limits(good, from(0.75, warning), from(0.9, bad)),
			about: "Use as a share of each admission limit. New acquires are rejected from 90% on, and accepted again below 75%. " +
				"acquires: commits are slow. keys: clients leak locks. waiters: holders are slow, or max_total_waiters is too low.",
			queries: []query{{expr: use, legend: "{{resource}}"}},
		}, upToOne, withMax),
		rejections(),
	}
}

func rejections() *dashboard.Panel {
	const busy = "ticketing_admission_rejections_total"
	atLimit := `label_replace(` + rate(busy, "resource", `reason="at_limit"`) + `, "reason", "at_limit $1", "resource", "(.+)")`
	all := atLimit + " or " + rate(busy, "reason", `reason!="at_limit"`) + " or " + rate("ticketing_rule_rejections_total", "reason")
	return graph(panel{
		id: 9, title: "Rejected acquires", unit: perSecond, width: 12, height: 8,
		about: "Attempts per second that were rejected as busy, or by the rules of a namespace or a job. A client's retries count too. " +
			"The runbook's entry TicketingAcquiresRejected explains the codes in parentheses.",
		queries: []query{{expr: nonZero(withLeader("("+all+")"), "reason"), legend: "{{reason}}"}},
	}, bars, failures, captioned(
		caption{"at_limit acquires", "too many acquires in progress (at_limit)", "dark-red"},
		caption{"at_limit keys", "too many locks (at_limit)", "light-red"},
		caption{"at_limit waiters", "too many waiters (at_limit)", bad},
		caption{"key_limit", "one key's queue is full (key_limit)", warning},
		caption{"crowded", "too many connections (crowded)", "dark-orange"},
		caption{"not_proposed", "the cluster didn't accept the write (not_proposed)", "dark-purple"},
		caption{"grace_period", "grace period", "light-blue"},
		caption{"draining", "the node is stopping", quiet},
		caption{"dropped", "an admin removed the waiter", "light-purple"},
		caption{"denied", "access denied", "purple"},
		caption{"lock_quota", "lock quota reached", "yellow"},
		caption{"waiter_quota", "waiter quota reached", "dark-yellow"},
	))
}
