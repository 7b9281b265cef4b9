package main

import "github.com/grafana/grafana-foundation-sdk/go/dashboard"

// runtime is the dashboard for processes, connections and telemetry.
func runtime() board {
	return page(runtimeUID, "Ticketing / Runtime",
		"Do the processes, their connections and their telemetry work well?",
		section{1, "Do the processes have enough CPU, memory and file descriptors?", resources()},
		section{5, "Do clients connect, and why do connections close?", connections()},
		section{9, "Does the HTTP API answer, and do traces get through?", []*dashboard.Panel{httpAnswers(), lostTelemetry()}},
	)
}

// nearlyFull marks when a resource is about to run out.
func nearlyFull() *dashboard.ThresholdsConfig {
	return limits(good, from(0.75, warning), from(0.9, bad))
}

func resources() []*dashboard.Panel {
	return []*dashboard.Panel{
		graph(panel{
			id: 2, title: "CPU", unit: ratio, width: 8, height: 8,
			about:   "CPU time per second. 100% is one core.",
			queries: []query{{expr: rate("process_cpu_seconds_total", "instance"), legend: "{{instance}}"}},
		}),
		graph(panel{
			id: 3, title: "Memory", unit: memory, width: 8, height: 8,
			about:   "Resident memory. It grows with the locks, waiters and connections. The manual's page on performance has their sizes.",
			queries: []query{{expr: nodesPeak("process_resident_memory_bytes"), legend: "{{instance}}"}},
		}),
		graph(panel{
			id: 4, title: "File descriptors in use", unit: ratio, width: 8, height: 8, limits: nearlyFull(),
			about:   "Open file descriptors as a share of the limit. Each connection needs one.",
			queries: []query{{expr: share("process_open_fds", "process_max_fds"), legend: "{{instance}}"}},
		}, upToOne),
	}
}

func connections() []*dashboard.Panel {
	return []*dashboard.Panel{
		graph(panel{
			id: 6, title: "Connections in use", unit: ratio, width: 8, height: 8, limits: nearlyFull(),
			about: "Open connections as a share of max_connections, and of http.max_connections if the HTTP API is on. " +
				"At 100%, new connections are closed.",
			queries: []query{
				{expr: share("ticketing_connections_open", "ticketing_connections_limit"), legend: "{{instance}}"},
				{expr: share("ticketing_http_connections", "ticketing_http_connections_limit"), legend: "{{instance}} HTTP"},
			},
		}, upToOne),
		graph(panel{
			id: 7, title: "New connections", unit: perSecond, width: 8, height: 8,
			about: "New connections per second. A high rate means that clients open a connection for every lock. " +
				"failed: the node could not accept one, for example because no file descriptor was free.",
			queries: []query{
				{expr: rate("ticketing_connections_accepted_total", "instance"), legend: "{{instance}}"},
				{expr: rate("ticketing_accept_failures_total", ""), legend: "failed"},
			},
		}, colored(map[string]string{"failed": bad})),
		graph(panel{
			id: 8, title: "Closed connections", unit: perSecond, width: 8, height: 8,
			about: "Closed connections per second. auth_failed: wrong client token. tls_failed: certificate problem. " +
				"handshake_timeout and displaced: something connects but never authenticates. slow and write_failed: network problem. " +
				"limit: max_connections is reached. not_active and redirected: the node is not the leader.",
			queries: []query{{expr: nonZero(rate("ticketing_connections_closed_total", "reason"), "reason"), legend: "{{reason}}"}},
		}, bars, colored(map[string]string{"client_closed": good, "auth_failed": warning, "limit": bad})),
	}
}

func httpAnswers() *dashboard.Panel {
	return graph(panel{
		id: 10, title: "HTTP answers", unit: perSecond, width: 12, height: 8,
		about:   "Answers of the HTTP API for locks per second, by the code in their body. held and waiting are normal for a contended key.",
		queries: []query{{expr: nonZero(rateFromFirst("ticketing_http_requests_total", "code"), "code"), legend: "{{code}}"}},
	}, bars, colored(map[string]string{"ok": good}))
}

func lostTelemetry() *dashboard.Panel {
	return graph(panel{
		id: 11, title: "Lost telemetry", unit: perSecond, width: 12, height: 8,
		about: "Dropped spans and traces, and failed exports, per second. The collector is slow or down, or trace.sample_ratio is too high. " +
			"Locks are not affected.",
		queries: []query{
			{expr: rate("ticketing_telemetry_dropped_total", "signal"), legend: "dropped {{signal}}"},
			{expr: rate("ticketing_telemetry_export_failures_total", ""), legend: "failed exports"},
		},
	}, failures)
}
