//go:build e2e

package dashboards_test

import "time"

// moment has what the panels must show at a time of the known load. Work out each value from
// load_e2e_test.go. Never copy it from a failed test.
type moment struct {
	name, job string
	at        time.Duration
	step      time.Duration // see view
	namespace string
	shows     map[string]string // by the title of the panel
	blank     []string          // the dashboards whose other panels must have no data
}

var moments = []moment{
	idle, idleTeam, afterTakeover, zoomedOut, zoomedIn, busy, oneTeam, outsideNamespaces, afterLongHold, podPending, restarting, afterRestart,
	leaderNotScraped, noQuorum, allDown, noTargets, singleServer,
}

var (
	aboutLocks    = []string{"Overview", "Contention and limits"}
	allDashboards = []string{"Overview", "Contention and limits", "Cluster", "Runtime"}
)

// An idle cluster says "none", so that "no data" always means that something is missing.
var idle = moment{name: "idle", job: clusterJob, at: 5 * time.Minute, shows: map[string]string{
	"Jobs with an incident":           "none: green",
	"Jobs":                            "0: blue",
	"Deadlocks":                       "none: green",
	"Worst alert":                     "none: green", // one is pending
	"Waiters now":                     "none: green",
	"Age of last backup":              "no backup: orange",
	"Locks that keep clients waiting": "rank; none",
	"Waiters by namespace":            "all = 0",
	"Open incidents":                  "job key | jobs; none | 0",
	"Incidents over time":             "none = 0",
	"Last success of each job":        "job key; none",
	"Failed runs":                     "outcome | runs; none | 0",
	"Jobs by state":                   "none = 0",
	"Firing alerts":                   "alert; none",
	"Acquires by outcome":             "none = 0 /s",
	"Wait time of granted acquires":   "no cells",
	"Failed acquires":                 "none = 0%",
	"Wait time percentiles":           "no data",
	"Longest-held locks":              "rank | held for; none | 0 s",
	"Rejected acquires":               "none = 0 /s",
	"Rejections by namespace":         "none = 0 /s",
	"Mean hold by namespace":          "no data",
	"Fsyncs over 100 ms":              "no data",
	"HTTP answers":                    "none = 0 /s",
}}

// twoJobsFail has the alerts after jobsFail.
var twoJobsFail = lines(
	"alert | severity | job key | namespace | node | use",
	"TicketingCertificateExpiring | warning | – | – | c | admin",
	"TicketingJobFailing | warning | billing/invoices | billing/* | – | –",
	"TicketingJobFailing | warning | billing/payroll | billing/* | – | –",
)

// busy has every panel. The leader is a.
var busy = moment{name: "busy", job: clusterJob, at: 74 * time.Minute, shows: map[string]string{
	"Jobs with an incident": "5: orange",
	"Jobs":                  "6: blue",
	"Deadlocks":             "1: red",
	"Worst alert":           "warning: orange",
	"Nodes not ready":       "none: green",
	"Leader":                "serving: green",
	"Waiters now":           "6: blue",
	"Age of last backup":    "24.0 mins: green",

	"Locks that keep clients waiting": "rank | key and holder | held for | waiters; 1 | Show in the console | 1.07 hours | 4",
	"Waiters by namespace":            "all = 6; data/* = 4",

	"Open incidents": lines( // three may have a name
		"job key | namespace | state | jobs",
		"backup | no namespace | overdue | 1",
		"billing/invoices | billing/* | failing | 1",
		"billing/payroll | billing/* | failing | 1",
		"– | data/* | late | 2",
	),
	"Incidents over time": "backup = 1; billing/invoices = 1; billing/payroll = 1; data/* = 2",
	"Last success of each job": lines(
		"job key | state | succeeded ago | took | running for",
		"(raise metrics.max_job_keys to list all jobs) | – | – | – | –",
		"billing/invoices | failing | 1.40 hours | 42 s | –", // 84 minutes
		"billing/payroll | failing | 1.40 hours | 42 s | –",
		"data/etl | running | – | – | 1.07 hours", // 64 minutes
	),
	"Failed runs":                   "namespace | outcome | runs; billing/* | failed | 3; no namespace | timed_out | 1",
	"Jobs by state":                 "failing = 2; late = 2; overdue = 1; running = 1",
	"Firing alerts":                 twoJobsFail,
	"Ready":                         "a = ready: green; b = ready: green; c = ready: green",
	"Acquires by outcome":           "busy = 3 /s; granted = 10 /s; rejected = 1 /s; timeout or failed try = 2 /s",
	"Wait time of granted acquires": "10 ms to 25 ms = 10 /s",
	"How grants end":                "expired = 2 /s; forced = 1 /s; released = 7 /s",

	"Failed acquires":              "rejected = 25%; timeout = 12.5%", // of 16
	"Expired and lost locks":       "expired = 2 /s; lost = 1 /s",
	"Failed acquires by namespace": "billing/* = 3 /s; data/* = 3 /s",
	"Lost locks by namespace":      "billing/* = 1 /s",

	// Prometheus interpolates within a bucket: 10 to 25 ms for the waits, 1 to 2.5 s for the holds, and 100 to 250 ms for the slow fsyncs.
	"Wait time percentiles": "median = 17.5 ms; p90 = 23.5 ms; p99 = 24.9 ms",
	"p99 wait by namespace": "billing/* = 24.9 ms",
	"Hold time percentiles": "median = 1.75 s; p90 = 2.35 s; p99 = 2.49 s",
	"p99 fsync time":        "a = 2.49 ms; b = 2.49 ms; c = 220 ms",

	"Waiters":       "all = 6; longest queue = 4",
	"Oldest waiter": "age = 9 s; overdue = 500 ms",
	"Keys held":     "cooling down = 2; held = 21",
	"Longest-held locks": lines(
		"rank | key and holder | held for | waiters",
		"1 | Show in the console | 1.07 hours | 4",
		"2 | Show in the console | 2 s | 0",
	),
	"Hold time":               "1 s to 2.50 s = 10 /s",
	"Use of admission limits": "acquires = 1%; keys = 23%; waiters = 6%",
	"Rejected acquires":       "lock quota reached = 1 /s; one key's queue is full (key_limit) = 3 /s",
	"Grants by namespace":     "billing/* = 10 /s",
	"Mean wait by namespace":  "billing/* = 20 ms",
	"Mean hold by namespace":  "billing/* = 2 s",
	"Quota use by namespace":  "billing/* – locks = 100%; data/* – waiters = 20%",
	"Rejections by namespace": "billing/* – lock_quota = 1 /s; data/* – busy = 3 /s",
	"Denials by namespace":    "data/* – observe = 1 /s",

	"Tolerated failures":     "1: green",
	"Certificates expire in": "4.95 days: orange", // 5 days less 74 minutes
	"Nodes": lines(
		"node | ID | version | revision | configuration | uptime",
		"a | id-a | 0.5.0 | abc | 12e4 | 1.23 hours",
		"b | id-b | 0.5.0 | abc | 12e4 | 1.23 hours",
		"c | id-c | 0.5.0 | abc | 12e4 | 1.23 hours",
	),
	"Raft state":               "a = leader: green; b = follower: blue; c = follower: blue",
	"Term":                     "a = 7; b = 7; c = 7",
	"Last contact with leader": "b = 30 ms; c = 30 ms",
	"Commit time":              "2.50 ms to 5 ms = 20 /s",
	"Mean fsync time":          "a = 2 ms; b = 2 ms; c = 12 ms", // (19 × 2 + 202) / 20
	"Fsyncs over 100 ms":       "a = 0%; b = 0%; c = 5%",
	"Follower lag":             "b = 0; c = 40",
	"Snapshots":                "node | failed | written | mean time; a | 0 | 2 | 1.50 s; b | 0 | 1 | 4 s; c | 1 | 0 | –",

	"CPU":                     "a = 25%; b = 25%; c = 25%",
	"Memory":                  "a = 64 MiB; b = 64 MiB; c = 64 MiB",
	"File descriptors in use": "a = 25%; b = 25%; c = 25%",
	"Connections in use":      "a = 80%; b = 1%; c = 1%; c HTTP = 15%",
	"New connections":         "a = 3 /s; b = 0 /s; c = 0 /s; failed = 1 /s",
	"Closed connections":      "auth_failed = 1 /s; client_closed = 2 /s",
	"HTTP answers":            "held = 1 /s; ok = 2 /s",
	"Lost telemetry":          "dropped spans = 5 /s; dropped traces = 2 /s; failed exports = 1 /s",
}}

// The only grant in data/ went to a standby. Prometheus doesn't extrapolate a counter below 0, so a first event is 46/45 in 60 s.
var afterTakeover = moment{name: "after a takeover", job: clusterJob, at: standbyTakesOver + scrapeInterval, shows: map[string]string{
	"Grants by namespace":    "billing/* = 10 /s; data/* = 0.0170 /s",
	"Mean wait by namespace": busy.shows["Mean wait by namespace"],
	"p99 wait by namespace":  busy.shows["p99 wait by namespace"],
	"Oldest waiter":          "age = 3 s; overdue = 500 ms",
}}

// The spike lies between two points of a graph.
var zoomedOut = moment{name: "zoomed out", job: clusterJob, at: waitersSpike + 2*scrapeInterval, step: time.Minute, shows: map[string]string{
	"Waiters now":             "6: blue",
	"Waiters":                 "all = 90; longest queue = 4",
	"Waiters by namespace":    "all = 90; data/* = 20",
	"Use of admission limits": "acquires = 1%; keys = 23%; waiters = 90%",
	"Quota use by namespace":  "billing/* – locks = 100%; data/* – waiters = 100%",
	"Rejected acquires":       busy.shows["Rejected acquires"] + "; too many waiters (at_limit) = 0.767 /s", // 45 first events
}}

// The graph's last step has no scrape.
var zoomedIn = moment{name: "zoomed in", job: clusterJob, at: busy.at + 5*time.Second, step: time.Second, shows: map[string]string{
	"Waiters": busy.shows["Waiters"],
	"Ready":   busy.shows["Ready"],
}}

var oneTeam = moment{name: "one team", job: clusterJob, at: busy.at, namespace: "billing/*", shows: map[string]string{
	"Acquires by outcome":    "granted = 10 /s; rejected = 1 /s; timeout or failed try = 2 /s",
	"Failed acquires":        "rejected = 7.69%; timeout = 15.4%", // of 13
	"Wait time percentiles":  busy.shows["Wait time percentiles"],
	"Expired and lost locks": busy.shows["Expired and lost locks"],
	"Jobs":                   "2: blue",
	"Incidents over time":    "billing/invoices = 1; billing/payroll = 1",
	"Denials by namespace":   "none = 0 /s",
}}

// The selector's entry * doesn't select everything.
var outsideNamespaces = moment{name: "outside the namespaces", job: clusterJob, at: busy.at, namespace: "*", shows: map[string]string{
	"Acquires by outcome":    "none = 0 /s",
	"Expired and lost locks": "expired = 0 /s; lost = 0 /s",
	"Jobs by state":          "overdue = 1",
}}

var idleTeam = moment{name: "an idle team", job: clusterJob, at: idle.at, namespace: "data/*", shows: idle.shows}

var restarting = moment{name: "a node restarts", job: clusterJob, at: podReturns, shows: map[string]string{
	"Raft state": "a = starting: grey; b = leader: green; c = stopped: red",
}}

// A hold of 65 minutes has ended, and with it a wait of 69 s. One event in the 45 s between four scrapes is 0.0222 /s.
var afterLongHold = moment{name: "after the long hold", job: clusterJob, at: longHoldEnds + scrapeInterval, shows: map[string]string{
	"Wait time of granted acquires": "10 ms to 25 ms = 10 /s; 1 min to 2 mins = 0.0222 /s",
	"Mean wait by namespace":        "billing/* = 20 ms; data/* = 1.15 mins",
	"Hold time":                     "1 s to 2.50 s = 10 /s; 1 hour to 6 hours = 0.0222 /s",
	"Mean hold by namespace":        "billing/* = 2 s; data/* = 1.08 hours",
	"Last success of each job": lines(
		"job key | state | succeeded ago | took",
		"(raise metrics.max_job_keys to list all jobs) | – | – | –",
		"billing/invoices | failing | 1.42 hours | 42 s",
		"billing/payroll | failing | 1.42 hours | 42 s",
		"data/etl | succeeded | 16 s | 1.08 hours",
	),
}}

// Prometheus no longer scrapes the old leader's pod. Its counts remain, and its gauges don't.
var podPending = moment{name: "a pod is Pending", job: clusterJob, at: leaderDies + 2*time.Minute, shows: map[string]string{
	"Jobs with an incident": "5: orange",
	"Nodes not ready":       "1: red",
	"Leader":                "serving: green",
	"Failed runs":           "namespace | outcome | runs; billing/* | failed | 4; no namespace | timed_out | 1",
	"Ready":                 "b = ready: green; c = ready: green",
	"Acquires by outcome":   busy.shows["Acquires by outcome"],
	"Waiters":               busy.shows["Waiters"],
	"Tolerated failures":    "none: orange",
	"Raft state":            "b = leader: green; c = follower: blue",
	"Term":                  "b = 8; c = 8",
	"Follower lag":          "a = 900; c = 40; never-scraped = 7",
}}

// The counters of a have begun again at 0. A series of c has begun at 6, in the last minute.
var afterRestart = moment{name: "after a restart", job: clusterJob, at: firstHTTPError + scrapeInterval, shows: map[string]string{
	"Locks that keep clients waiting": lines( // 6 in all
		"rank | key and holder | held for | waiters",
		"3 | Show in the console | 2 mins | 1",
		"other locks | Show in the console | – | 5",
	),
	"Nodes not ready": "none: green",
	"Failed runs":     podPending.shows["Failed runs"],
	"Snapshots":       busy.shows["Snapshots"],
	"HTTP answers":    "held = 1 /s; ok = 2 /s; unauthorized = 0.100 /s",
	"Nodes": lines(
		"node | ID | version | revision | configuration | uptime",
		"a | id-a | 0.5.1 | abc | 12e4 | 2.27 mins", // 136 s
		"b | id-b | 0.5.0 | abc | 12e4 | 1.39 hours",
		"c | id-c | 0.5.0 | abc | 12e4 | 1.39 hours",
	),
}}

// The followers report no jobs, no waiters and no healthy voters. None of that is true of the cluster.
var leaderNotScraped = moment{
	name: "the leader is not scraped", job: clusterJob, at: leaderHides + 2*time.Minute, blank: aboutLocks,
	shows: map[string]string{
		"Worst alert":        "warning: orange",
		"Nodes not ready":    "1: red",
		"Leader":             "not scraped: orange",
		"Age of last backup": "37.0 mins: green",
		"Firing alerts":      twoJobsFail,
		"Ready":              "a = ready: green; b = unreachable: red; c = ready: green",
		"Tolerated failures": "no data: grey",
		"Commit time":        "no data",
		"Follower lag":       "no data",
	},
}

var noQuorum = moment{name: "no quorum", job: clusterJob, at: quorumIsLost + 2*time.Minute, blank: aboutLocks, shows: map[string]string{
	"Worst alert":              "warning: orange",
	"Nodes not ready":          "3: red",
	"Leader":                   "none: red",
	"Age of last backup":       "40.0 mins: green",
	"Firing alerts":            twoJobsFail,
	"Ready":                    "a = not ready: orange; b = unreachable: red; c = unreachable: red",
	"Tolerated failures":       "no quorum: red",
	"Raft state":               "a = candidate: orange",
	"Last contact with leader": "a = 2 mins",
}}

var allDown = moment{name: "all nodes are down", job: clusterJob, at: allDie + 2*time.Minute, blank: allDashboards, shows: map[string]string{
	"Worst alert":     "critical: red",
	"Nodes not ready": "3: red",
	"Firing alerts":   "alert | severity; TicketingAllDown | critical",
	"Ready":           "a = unreachable: red; b = unreachable: red; c = unreachable: red",
	"Snapshots":       busy.shows["Snapshots"], // they are in the time range
}}

var noTargets = moment{
	name: "no targets", job: clusterJob, at: targetsVanish + 2*time.Minute, blank: allDashboards,
	shows: map[string]string{"Snapshots": busy.shows["Snapshots"]},
}

// The single server has the cluster's jobs, but names none, and it has no namespaces. Its instance has the name of the cluster's leader.
var singleServer = moment{name: "single server", job: singleJob, at: busy.at, blank: []string{"Cluster"}, shows: map[string]string{
	"Jobs with an incident":    "5: orange",
	"Worst alert":              "no data: grey", // without rules
	"Nodes not ready":          "none: green",
	"Leader":                   "single server: blue",
	"Open incidents":           "namespace | state | jobs; no namespace | failing | 2; no namespace | late | 2; no namespace | overdue | 1",
	"Last success of each job": "job key; (raise metrics.max_job_keys to list all jobs)",
	"Firing alerts":            "no data",
	"Acquires by outcome":      "granted = 1 /s",
	"Hold time":                "500 ms to 1 s = 1 /s",
	"Age of last backup":       "in memory: blue",
	"Waiters by namespace":     "all = 0",
	"Grants by namespace":      "no namespace = 1 /s",
	"Mean wait by namespace":   "no namespace = 1 ms",
	"Mean hold by namespace":   "no namespace = 1 s",
	"Quota use by namespace":   "no quota is set = 0%",
	"Rejections by namespace":  "none = 0 /s",
	"Denials by namespace":     "none = 0 /s",
	"Nodes":                    "node | version | revision | configuration | uptime; a | 0.5.0 | abc | 12e4 | 1.23 hours",
	"Connections in use":       "a = 1%",
}}
