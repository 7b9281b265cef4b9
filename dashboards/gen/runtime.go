package main

import "github.com/grafana/grafana-foundation-sdk/go/dashboard"

// perMoment is Grafana's unit for events per second.
const perMoment = "cps"

// runtime is the dashboard for processes, connections and telemetry.
func runtime() board {
	return page(runtimeUID, "Ticketing / Runtime",
		"Do the processes, their connections and their telemetry work well?",
		section{"", process()},
		section{"Do the processes have enough CPU, memory and file descriptors?", resources()},
		section{"Do clients connect, and why do connections close?", connections()},
		section{"Does the HTTP API answer, and has it enough connections?", httpAPI()},
		section{"Do traces and scrapes get through?", telemetry()},
	)
}

// process is the row of large values at the top.
func process() []*dashboard.Panel {
	small := func(p panel) panel { p.width, p.height = 4, 4; return p }
	lost := func(counter string) string { return "sum(increase(" + series(counter) + "[1h]))" }
	return []*dashboard.Panel{
		number(small(panel{
			title: "Shortest uptime", unit: seconds, limits: limits(warning, from(300, good)),
			about:   "Time since the last restart of any node. Orange: less than five minutes ago.",
			queries: []query{{expr: "min(time() - " + series("process_start_time_seconds") + ")"}},
		})),
		number(small(panel{
			title: "Connections in use", unit: ratio, limits: limits(good, from(0.75, warning), from(0.9, bad)),
			about:   "Open connections as a share of max_connections, on the node where it is highest. At 100%, new connections are closed.",
			queries: []query{{expr: part("ticketing_connections_open", "ticketing_connections_limit", "")}},
		})),
		number(small(panel{
			title: "File descriptors in use", unit: ratio, limits: limits(good, from(0.75, warning), from(0.9, bad)),
			about:   "Open file descriptors as a share of the limit, on the node where it is highest. Each connection needs one.",
			queries: []query{{expr: part("process_open_fds", "process_max_fds", "")}},
		})),
		number(small(panel{
			title: "Highest memory use", unit: memory, limits: limits(quiet),
			about:   "Resident memory of the node that uses the most. A locked key needs about 230 bytes, a waiter 220, an idle connection 7,400.",
			queries: []query{{expr: highest("process_resident_memory_bytes", "")}},
		})),
		number(small(panel{
			title: "Lost telemetry, last hour", unit: count, limits: limits(good, from(1, warning)),
			about:   "Dropped spans and traces, and failed exports to the collector.",
			queries: []query{{expr: "round(" + lost("ticketing_telemetry_dropped_total") + " + " + lost("ticketing_telemetry_export_failures_total") + ")"}},
		})),
		number(small(panel{
			title: "Slowest scrape", unit: seconds, limits: limits(good, from(0.25, warning), from(1, bad)),
			about:   "Time that Prometheus needed to scrape a node. It does not depend on the number of locks.",
			queries: []query{{expr: highest("scrape_duration_seconds", "")}},
		})),
	}
}

func resources() []*dashboard.Panel {
	return []*dashboard.Panel{
		graph(panel{
			title: "CPU", unit: ratio, width: 8, height: 7, limits: limits(good),
			about:   "CPU time per second. 100% is one core.",
			queries: []query{{expr: rate("process_cpu_seconds_total", "instance"), legend: "{{instance}}"}},
		}),
		graph(panel{
			title: "Memory", unit: memory, width: 8, height: 7, limits: limits(good),
			about: "Resident memory, and the part of it that the Go heap uses.",
			queries: []query{
				{expr: highest("process_resident_memory_bytes", "instance"), legend: "{{instance}} resident"},
				{expr: highest("go_memstats_heap_inuse_bytes", "instance"), legend: "{{instance}} heap"},
			},
		}),
		graph(panel{
			title: "GC pauses", unit: seconds, width: 8, height: 7, limits: limits(good, from(0.01, warning), from(0.1, bad)),
			about: "Longest recent pause of the Go garbage collector. Pauses delay replies and heartbeats.",
			// The quantile label is 1.0 in OpenMetrics, and 1 in Prometheus' text format.
			queries: []query{{expr: highest("go_gc_duration_seconds", "instance", `quantile=~"1|1.0"`), legend: "{{instance}}"}},
		}),
		graph(panel{
			title: "Goroutines and threads", unit: count, width: 12, height: 7, limits: limits(good),
			about: "Both rise and fall with the connections. If they only rise, there is a leak.",
			queries: []query{
				{expr: highest("go_goroutines", "instance"), legend: "{{instance}} goroutines"},
				{expr: highest("go_threads", "instance"), legend: "{{instance}} threads"},
			},
		}),
		graph(panel{
			title: "Open file descriptors", unit: count, width: 12, height: 7, limits: limits(good),
			about:   "Number of open file descriptors. File descriptors in use shows the share of the limit.",
			queries: []query{{expr: highest("process_open_fds", "instance"), legend: "{{instance}}"}},
		}),
	}
}

func connections() []*dashboard.Panel {
	const closed = "ticketing_connections_closed_total"
	return []*dashboard.Panel{
		graph(panel{
			title: "Open connections", unit: count, width: 8, height: 7, limits: limits(good),
			about: "Client connections, including those in their handshake. The line is the lowest limit of any node.",
			queries: []query{
				{expr: highest("ticketing_connections_open", "instance"), legend: "{{instance}}"},
				{expr: aggregate("min", "", series("ticketing_connections_limit")), legend: "limit"},
			},
		}, dashed("limit"), colored(map[string]string{"limit": bad})),
		graph(panel{
			title: "New connections", unit: perMoment, width: 8, height: 7, limits: limits(good),
			about: "New connections per second, and failed accepts, for example because no file descriptor was free. If there are many, clients open a connection for every lock.",
			queries: []query{
				{expr: rate("ticketing_connections_accepted_total", "instance"), legend: "{{instance}}"},
				{expr: rate("ticketing_accept_failures_total", ""), legend: "failed"},
			},
		}, colored(map[string]string{"failed": bad})),
		graph(panel{
			title: "Closed connections by reason", unit: perMoment, width: 8, height: 7, limits: limits(good),
			about:   "slow and write_failed: the network. limit: max_connections is reached. not_active and redirected: the leader changed. operator: closed in the console. token_removed: its client token was removed by a reload.",
			queries: []query{{expr: rate(closed, "reason") + " > 0 or " + rate(closed, "reason", `reason="client_closed"`), legend: "{{reason}}"}},
		}, stacked),
		graph(panel{
			title: "Failed handshakes", unit: perMoment, width: 8, height: 7, limits: limits(good),
			about:   "auth_failed: wrong client token. tls_failed: certificate problem. handshake_timeout and displaced: something connects but never authenticates.",
			queries: []query{{expr: rate("ticketing_handshake_failures_total", "reason"), legend: "{{reason}}"}},
		}, stacked),
		graph(panel{
			title: "Traffic", unit: "Bps", width: 8, height: 7, limits: limits(good),
			about: "Bytes received from and sent to clients, including handshakes and TLS.",
			queries: []query{
				{expr: rate("ticketing_received_bytes_total", ""), legend: "received"},
				{expr: rate("ticketing_sent_bytes_total", ""), legend: "sent"},
			},
		}),
		graph(panel{
			title: "Pending replies", unit: count, width: 8, height: 7, limits: limits(good, from(1000, warning), from(10000, bad)),
			about:   "Replies waiting to be sent. If this stays high, some clients don't read their replies.",
			queries: []query{{expr: highest("ticketing_pending_replies", "instance"), legend: "{{instance}}"}},
		}),
	}
}

func telemetry() []*dashboard.Panel {
	return []*dashboard.Panel{
		graph(panel{
			title: "Recorded traces", unit: perMoment, width: 8, height: 7, limits: limits(good),
			about:   "Traces by the reason for recording them. ratio: sampled by trace.sample_ratio. slow and unknown are always recorded. link: another recorded trace links to it.",
			queries: []query{{expr: rate("ticketing_traces_recorded_total", "reason"), legend: "{{reason}}"}},
		}, stacked),
		graph(panel{
			title: "Lost telemetry", unit: perMoment, width: 8, height: 7, limits: limits(good),
			about: "Dropped spans and traces, and failed exports. The collector is slow or down, or trace.sample_ratio is too high. Locks are not affected.",
			queries: []query{
				{expr: rate("ticketing_telemetry_dropped_total", "signal"), legend: "dropped {{signal}}"},
				{expr: rate("ticketing_telemetry_export_failures_total", ""), legend: "failed exports"},
			},
		}),
		graph(panel{
			title: "Failed scrapes", unit: count, width: 8, height: 7, limits: limits(good, from(1, warning)),
			about: "Scrapes that a node could not answer completely. Check its log.",
			queries: []query{
				{expr: increase("promhttp_metric_handler_errors_total", "instance"), legend: "{{instance}}"},
			},
		}),
	}
}
