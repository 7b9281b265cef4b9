package main

import "github.com/grafana/grafana-foundation-sdk/go/dashboard"

// httpAPI is the row about the HTTP API for locks. Its values are 0 while that is off.
func httpAPI() []*dashboard.Panel {
	const requests = "ticketing_http_requests_total"
	return []*dashboard.Panel{
		graph(panel{
			title: "HTTP requests", unit: perSecond, width: 8, height: 7, limits: limits(good),
			about: "Answered requests by operation. The dashed line counts those that followers forwarded to the leader.",
			queries: []query{
				{expr: rate(requests, "operation"), legend: "{{operation}}"},
				{expr: rate("ticketing_http_forwarded_total", ""), legend: "forwarded"},
			},
		}, dashed("forwarded")),
		graph(panel{
			title: "HTTP answers by code", unit: perSecond, width: 8, height: 7, limits: limits(good),
			about:   "The codes are those in the bodies of the answers. held is normal for a contended key.",
			queries: []query{{expr: rate(requests, "code") + " > 0 or " + rate(requests, "code", `code="ok"`), legend: "{{code}}"}},
		}, stacked, colored(map[string]string{"ok": good})),
		graph(panel{
			title: "HTTP connections", unit: count, width: 8, height: 7, limits: limits(good),
			about: "Open connections to the HTTP API. The line is the lowest http.max_connections of any node. Three quarters of them may wait.",
			queries: []query{
				{expr: highest("ticketing_http_connections", "instance"), legend: "{{instance}}"},
				{expr: aggregate("min", "", series("ticketing_http_connections_limit")), legend: "limit"},
			},
		}, dashed("limit"), colored(map[string]string{"limit": bad})),
	}
}
