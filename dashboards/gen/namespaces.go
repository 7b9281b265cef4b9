package main

import "github.com/grafana/grafana-foundation-sdk/go/dashboard"

// namespaces shows which team causes the load, and whose requests fail.
func namespaces() []*dashboard.Panel {
	const metric = "ticketing_namespace_"
	of := func(title, unit, about, expr, legend string) panel {
		return panel{
			title: title, unit: unit, width: 8, height: 8, limits: limits(good), empty: "none",
			about: about + " Shows the ten highest.", queries: []query{{expr: "topk(10, " + expr + " > 0)", legend: legend}},
		}
	}
	return []*dashboard.Panel{
		graph(of("Quota use by namespace", ratio, "Locks and waiters as a share of the namespace's quota. At 100%, its acquires are rejected.",
			part(metric+"in_use", metric+"quota", "prefix, resource"), "{{prefix}} {{resource}}"), upToOne),
		graph(of("Rejections by namespace", perSecond, "Acquires rejected by the namespace's own quota, or as busy because of the whole server.",
			rate(metric+"rejections_total", "prefix, reason"), "{{prefix}} {{reason}}")),
		graph(of("Denials by namespace", perSecond, "Requests with a client token that the namespace doesn't allow. The leader's log names the clients.",
			rate(metric+"denials_total", "prefix, operation"), "{{prefix}} {{operation}}")),
		graph(of("Grants by namespace", perSecond, "Granted acquires per second in each namespace.",
			rate(metric+"grants_total", "prefix"), "{{prefix}}")),
		graph(of("Wait time by namespace", seconds, "The p99 wait of granted acquires, from coarse buckets.",
			quantile(0.99, metric+"wait_seconds", "prefix"), "{{prefix}}"), logarithmic),
		graph(of("Hold time by namespace", seconds, "The p99 hold time of released and expired locks, from coarse buckets.",
			quantile(0.99, metric+"hold_seconds", "prefix"), "{{prefix}}"), logarithmic),
	}
}
