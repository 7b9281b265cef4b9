package main

import "github.com/grafana/grafana-foundation-sdk/go/dashboard"

// namespaces shows which team causes the load, and whose requests fail.
func namespaces() []*dashboard.Panel {
	const metric = "ticketing_namespace_"
	quotas := aggregate("max", "prefix, resource", onLeader(share(metric+"in_use", metric+"quota", selected)))
	noQuota := named("0 * "+ofLeader("ticketing_keys_held", ""), "prefix", "no quota is set")
	return []*dashboard.Panel{
		graph(byNamespace(11, 8, "Grants", perSecond, "Granted acquires per second.", eventsOf(metric+"grants_total")), bars),
		graph(byNamespace(100, 8, "Failed acquires", perSecond, "Failed tries, timeouts and rejections per second.",
			eventsOf(failuresTotal)), bars, failures),
		graph(byNamespace(101, 8, "p99 wait", seconds, "99% of the granted acquires waited less than this. Standbys aren't included."+estimated,
			timesOf(percentile(99, waitSeconds, "prefix", selected))), logarithmic),

		graph(byNamespace(12, 8, "Mean wait", seconds, "Mean wait of the granted acquires. Standbys aren't included.",
			timesOf(mean(waitSeconds, "prefix", selected))), logarithmic),
		graph(byNamespace(13, 8, "Mean hold", seconds, "Mean hold time of the locks that were released or expired, including those of leader elections.",
			timesOf(mean(holdSeconds, "prefix", selected))), logarithmic),
		graph(panel{
			id: 102, title: "Hold time percentiles", unit: seconds, width: 8, height: 7,
			about:   "How long locks were held until they were released or expired." + estimated,
			queries: percentiles(holdSeconds),
		}, logarithmic, colored(percentileColors)),

		graph(byNamespace(103, 6, "Lost locks", perSecond, "Locks per second that their holders tried to use after they had expired.",
			eventsOf(lostLocksTotal)), bars, failures),
		graph(byNamespace(14, 6, "Quota use", ratio, "Locks and waiters as a share of the namespace's quota. At 100%, its acquires are rejected.",
			withDetail(quotas, "resource")+" or on () "+noQuota), upToOne),
		graph(byNamespace(15, 6, "Rejections", perSecond, "Attempts rejected by the namespace's own quota, or as busy because of the whole server.",
			detailedEventsOf(metric+"rejections_total", "reason")), bars, failures),
		graph(byNamespace(16, 6, "Denials", perSecond, "Requests with a client token that the namespace doesn't allow. The leader logs the clients.",
			detailedEventsOf(metric+"denials_total", "operation")), bars, failures),
	}
}

// byNamespace describes a graph whose series are named by the label prefix.
func byNamespace(id, width uint32, subject, unit, about, expr string) panel {
	return panel{
		id: id, title: subject + " by namespace", unit: unit, width: width, height: 7,
		about:   about + " Shows the ten highest at each time.",
		queries: []query{{expr: "topk(10, " + expr + ")", legend: "{{prefix}}"}},
	}
}

// timesOf prepares a duration of each namespace for its graph.
func timesOf(expr string) string { return spelledOut(withLeader(expr)) }

// eventsOf returns the rate of a counter in each selected namespace.
func eventsOf(counter string, matchers ...string) string {
	rates := withLeader(rate(counter, "prefix", append(matchers, selected)...))
	return spelledOut(nonZero(rates, "prefix"))
}

// detailedEventsOf is eventsOf, split by one more label.
func detailedEventsOf(counter, label string) string {
	rates := withLeader(rate(counter, "prefix, "+label, selected))
	return nonZero(withDetail(rates, label), "prefix")
}

// withDetail appends a label's value to the namespace's name.
func withDetail(expr, label string) string {
	return `label_join(` + spelledOut(expr) + `, "prefix", " – ", "prefix", "` + label + `")`
}
