package main

import "github.com/grafana/grafana-foundation-sdk/go/dashboard"

// overview is the dashboard for a wall screen. Its first three sections fit on one screen, and answer an admin's first questions.
func overview() board {
	return page(overviewUID, "Ticketing / Overview",
		"Is the server up, do clients get their locks, which lock is stuck, which job failed, and is there a recent backup? "+
			"Red means act now, and orange means act today.",
		section{panels: now()},
		section{105, "How many acquires are there, how many fail, and how long do they wait?" + ofSelection, traffic()},
		section{102, "Who waits, and which lock is stuck?", stuckLocks()},
		section{7, "Which jobs need attention?" + ofSelection, jobs()},
		section{13, "Which alerts fire, and which nodes are ready?", []*dashboard.Panel{firingAlerts(), readiness()}},
		section{16, "Do clients get their locks, and how do grants end?", []*dashboard.Panel{waits(), ends()}},
	)
}

// now is the row of large values at the top.
func now() []*dashboard.Panel {
	return []*dashboard.Panel{
		leader(),
		nodesNotReady(),
		withStates(tile(panel{
			id: 4, title: "Worst alert", unit: whole, width: 4, height: 3, limits: limits(good, from(1, warning), from(2, bad)),
			about:   "Highest severity of the firing alerts, ignoring info alerts. No data if Prometheus has not loaded the rules.",
			queries: []query{{expr: "2 * " + firing("critical") + " or " + firing("warning") + " or " + noAlert()}},
		}), state{0, "none", good}, state{1, "warning", warning}, state{2, "critical", bad}),
		withStates(tile(panel{
			id: 100, title: "Waiters now", unit: whole, width: 4, height: 3, more: contentionUID, limits: limits(good, from(1, quiet)),
			about:   "Acquires that are waiting for a lock, including the standbys of leader elections.",
			queries: []query{{expr: ofLeader("ticketing_waiters", "")}},
		}), state{0, "none", good}),
		withStates(tile(panel{
			id: 1, title: "Jobs with an incident", unit: whole, width: 4, height: 3, limits: limits(good, from(1, warning)),
			about:   "Jobs that need someone's attention. The Open incidents table lists them.",
			queries: []query{{expr: aggregate("sum", "", openIncidents())}},
		}), state{0, "none", good}),
		backupAge(),
	}
}

// backupOverdue is the age in seconds at which the alert TicketingBackupMissing fires.
const backupOverdue = 36 * 60 * 60

// backupAge takes the newest backup that any node knows of, so it has a value without a leader.
func backupAge() *dashboard.Panel {
	stored := highest("ticketing_raft_backup_timestamp_seconds", "")
	age := "clamp_min(time() - (" + stored + " > 0), 0)"
	never, inMemory := "-group("+stored+")", "-2 * group("+series("ticketing_ready")+")"
	return withStates(tile(panel{
		id: 101, title: "Age of last backup", unit: seconds, width: 4, height: 3, limits: limits(good, from(backupOverdue, warning)),
		about: "Time since ticketing snapshot save last stored a backup. After 36 hours, the alert TicketingBackupMissing fires. " +
			"A server that keeps its locks only in memory has nothing to back up.",
		queries: []query{{expr: age + " or " + never + " or " + inMemory}},
	}), state{-2, "in memory", quiet}, state{-1, "no backup", warning})
}

// firing returns 1 while an alert of a severity fires, and nothing otherwise.
func firing(severity string) string {
	return highest("ALERTS", "", `alertstate="firing"`, `severity="`+severity+`"`)
}

// noAlert returns 0 if alerts could fire: a node is scraped, and a recorded series shows that the rules are loaded.
func noAlert() string {
	return "0 * " + highest("job:ticketing_acquires:rate2m", "") + " * " + highest("ticketing_ready", "")
}

// nodesNotReady counts members, because Prometheus doesn't scrape a pod that hasn't started. A removed node
// can have an old list, so the leader's comes first. Only without any list, the targets count.
func nodesNotReady() *dashboard.Panel {
	const members = "ticketing_raft_members"
	expected := ofLeader(members, "") + " or " + highest(members, "") + " > 0 or count(" + series("up") + ")"
	ready := "sum(" + series("ticketing_ready") + ") or vector(0)"
	return withStates(tile(panel{
		id: 5, title: "Nodes not ready", unit: whole, width: 4, height: 3, more: clusterUID, limits: limits(good, from(1, bad)),
		about:   "Members of the cluster that are not ready for clients, or that Prometheus doesn't scrape.",
		queries: []query{{expr: "clamp_min((" + expected + ") - (" + ready + "), 0)"}},
	}), state{0, "none", good})
}

// leader tells a missing leader from one that only Prometheus can't reach, as the alert TicketingNoLeader does.
func leader() *dashboard.Panel {
	serving := highest("ticketing_raft_serving", "")
	unseen := highest("ticketing_raft_has_leader", "") + " > " + highest("ticketing_raft_state", "", `state="leader"`)
	inMemory := "-group(" + series("ticketing_ready") + ")"
	return withStates(tile(panel{
		id: 6, title: "Leader", unit: whole, width: 4, height: 3, more: clusterUID, limits: limits(bad, from(1, good)),
		about: "Whether a leader serves clients. An election takes about a second. " +
			"not scraped: the nodes follow a leader that Prometheus can't reach, so the panels about jobs and locks have no data.",
		queries: []query{{expr: "2 * (" + unseen + ") or " + serving + " or " + inMemory}},
	}), state{-1, "single server", quiet}, state{0, "none", bad}, state{1, "serving", good}, state{2, "not scraped", warning})
}

// firingAlerts shows all labels, so that two alerts never have the same row.
func firingAlerts() *dashboard.Panel {
	all := "max without (job, alertstate) (" + series("ALERTS", `alertstate="firing"`) + ")"
	built := table(panel{
		id: 14, title: "Firing alerts", width: 16, height: 7,
		about: "All firing alerts of this cluster. The runbook says what to do about each. No data if Prometheus has not loaded the rules.",
	}, []string{"alertname", "severity", "key", "prefix", "instance"},
		column{expr: spelledOut(all) + " or on () " + named(noAlert(), "alertname", none)})
	return withColoredText(built, "severity", map[string]string{"critical": bad, "warning": warning})
}

func readiness() *dashboard.Panel {
	lowest := func(gauge string) string {
		return aggregate("min", "instance", overStep("min_over_time", series(gauge)))
	}
	unreachable := "(" + lowest("up") + " == 0) - 1"
	return timeline(panel{
		id: 15, title: "Ready", unit: whole, width: 8, height: 7, more: clusterUID, limits: limits(bad, from(1, good)),
		about:   "When each node was ready for clients. A gap means that Prometheus had no target for it, as for a pod that doesn't start.",
		queries: []query{{expr: unreachable + " or " + lowest("ticketing_ready"), legend: "{{instance}}"}},
	}, state{-1, "unreachable", bad}, state{0, "not ready", warning}, state{1, "ready", good})
}

func waits() *dashboard.Panel {
	buckets := withLeader(rate("ticketing_acquire_wait_seconds_bucket", "le", `outcome="granted"`))
	return heat(panel{
		id: 18, title: "Wait time of granted acquires", unit: seconds, width: 12, height: 8, more: contentionUID,
		about: "Each row is a range of wait times, and its color shows the grants per second, including takeovers by standbys. " +
			"Each dot is a traced acquire and links to its trace, which shows what it waited for.",
		queries: []query{{expr: buckets, legend: "{{le}}", exemplars: true}},
	})
}

func ends() *dashboard.Panel {
	// A forced release also counts as a release.
	released, forced := rate("ticketing_releases_total", "", `outcome="released"`), rate("ticketing_forced_releases_total", "")
	return graph(panel{
		id: 19, title: "How grants end", unit: perSecond, width: 12, height: 8, more: contentionUID,
		about: "Ended grants per second. expired: the holder crashed or did not renew in time. forced: an admin released the lock.",
		queries: []query{
			{expr: withLeader("clamp_min(" + released + " - " + forced + ", 0)"), legend: "released"},
			{expr: withLeader(rate("ticketing_expiries_total", "")), legend: "expired"},
			{expr: withLeader(forced), legend: "forced"},
		},
	}, bars, colored(map[string]string{"released": good, "expired": warning, "forced": "purple"}))
}
