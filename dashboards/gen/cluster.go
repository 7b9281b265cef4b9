package main

import (
	"fmt"
	"strings"

	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
)

const day = 24 * 60 * 60

// cluster is the dashboard for leadership, replication and disks.
func cluster() board {
	return page(clusterUID, "Ticketing / Cluster",
		"Is the leader stable, do the followers keep up, and are disk and network fast enough? Empty for a server in memory.",
		section{"", clusterState()},
		section{"Is the leader stable?", leadership()},
		section{"Are commits fast?", entries()},
		section{"Do the followers keep up?", followers()},
		section{"Are snapshots written, and which versions run?", upkeep()},
	)
}

// clusterState is the row of large values at the top.
func clusterState() []*dashboard.Panel {
	small := func(p panel) panel { p.width, p.height = 4, 4; return p }
	return []*dashboard.Panel{
		leader(small(panel{})),
		withStates(number(small(panel{
			title: "Tolerated failures", unit: count, limits: limits(bad, from(0, warning), from(1, good)),
			about:   "How many more voters may fail before the cluster stops granting locks. A healthy cluster of three shows 1. No data for a cluster of one.",
			queries: []query{{expr: fmt.Sprintf("clamp_min(%s - %s, -1) unless %s == 1", voters("healthy_voters"), voters("quorum"), voters("voters"))}},
		})), state{-1, "no quorum", bad}, state{0, "none", warning}),
		number(small(panel{
			title: "Elections, last hour", unit: count, limits: limits(good, from(3, warning), from(10, bad)),
			about:   "Leader elections seen by the node that saw the most. A rolling restart causes a few.",
			queries: []query{{expr: "round(max(increase(" + series("ticketing_raft_leader_changes_total") + "[1h])))"}},
		})),
		number(small(panel{
			title: "Largest lag", unit: count, limits: limits(good, from(1000, warning), from(8192, bad)),
			about:   "Log entries that the slowest member is behind the leader. From 8,192 on, it may need a snapshot instead of the log.",
			queries: []query{{expr: aggregate("max", "", clusterSeries("ticketing_raft_peer_lag_entries"))}},
		})),
		number(small(panel{
			title: "Versions", unit: count, limits: limits(good, from(2, warning)),
			about:   "Number of different program versions in the cluster. More than one is normal only during an upgrade.",
			queries: []query{{expr: "count(count by (version, revision) (" + series("ticketing_build_info") + "))"}},
		})),
		number(small(panel{
			title: "Certificates expire in", unit: seconds, limits: limits(bad, from(2*day, warning), from(14*day, good)),
			about:   "Time until the first certificate on any node expires. Renew it, then reload the node with SIGHUP. No data without TLS.",
			queries: []query{{expr: "min(" + series("ticketing_certificate_expiration_timestamp_seconds") + ") - time()"}},
		})),
	}
}

// voters returns a number of voters that the leader reports.
func voters(what string) string { return aggregate("max", "", clusterSeries("ticketing_raft_"+what)) }

func leadership() []*dashboard.Panel {
	var roles []string
	for value, name := range []string{"follower", "candidate", "leader", "stopped"} {
		roles = append(roles, fmt.Sprintf("%d * %s", value, highest("ticketing_raft_state", "instance", `state="`+name+`"`)))
	}
	return []*dashboard.Panel{
		timeline(panel{
			title: "Raft state", unit: count, width: 12, height: 7, limits: limits(quiet, from(1, warning), from(2, good), from(3, bad)),
			about:   "Raft state of each node. Stopped: its disk failed, or it was removed from the cluster. Check its log.",
			queries: []query{{expr: strings.Join(roles, " + "), legend: "{{instance}}"}},
		}, state{0, "follower", quiet}, state{1, "candidate", warning}, state{2, "leader", good}, state{3, "stopped", bad}),
		graph(panel{
			title: "Voters", unit: count, width: 6, height: 7, limits: limits(good),
			about: "Healthy voters are reachable and close to the leader. If they equal the quorum, one more failure stops the cluster.",
			queries: []query{
				{expr: voters("healthy_voters"), legend: "healthy"},
				{expr: voters("voters"), legend: "all"},
				{expr: voters("quorum"), legend: "quorum"},
			},
		}, dashed("all", "quorum"), colored(map[string]string{"healthy": good, "all": grey, "quorum": bad})),
		graph(panel{
			title: "Elections", unit: count, width: 6, height: 7, limits: limits(good),
			about:   "New leaders seen by each node. All nodes at once: the leader failed. One node alone: it lost its connection to the others.",
			queries: []query{{expr: increase("ticketing_raft_leader_changes_total", "instance"), legend: "{{instance}}"}},
		}, bars),
		graph(panel{
			title: "Last contact with leader", unit: seconds, width: 12, height: 7, limits: limits(good, from(0.25, warning), from(0.5, bad)),
			about:   "Time since a follower last heard from the leader. After cluster.heartbeat_timeout (500 ms) it starts an election. Check the network, and CPU and disk on the leader.",
			queries: []query{{expr: highest("ticketing_raft_last_contact_seconds", "instance"), legend: "{{instance}}"}},
		}),
		graph(panel{
			title: "Term", unit: count, width: 12, height: 7, limits: limits(good),
			about:   "Raft term on each node. Every election increases it. If it differs between nodes for long, they can't reach each other.",
			queries: []query{{expr: highest("ticketing_raft_term", "instance"), legend: "{{instance}}"}},
		}),
	}
}

func entries() []*dashboard.Panel {
	const commit, batch = "ticketing_raft_commit_seconds", "ticketing_raft_batch_commands"
	return []*dashboard.Panel{
		graph(panel{
			title: "Commit time", unit: seconds, width: 8, height: 8, limits: limits(good, from(0.1, warning), from(1, bad)),
			about: "Time from proposing an entry to applying it. Each grant needs one commit. The difference to fsync is the network and the other voters.",
			queries: []query{
				{expr: quantile(0.5, commit, ""), legend: "p50"},
				{expr: quantile(0.99, commit, ""), legend: "p99"},
			},
		}, logarithmic),
		graph(panel{
			title: "Fsync, p99", unit: seconds, width: 8, height: 8, limits: limits(good, from(0.01, warning), from(0.1, bad)),
			about:   "Time to write a batch of log entries and sync it to disk. The disks of the leader and of the fastest follower limit the throughput.",
			queries: []query{{expr: quantile(0.99, "ticketing_raft_fsync_seconds", "instance"), legend: "{{instance}}"}},
		}, logarithmic),
		graph(panel{
			title: "Apply, p99", unit: seconds, width: 8, height: 8, limits: limits(good, from(0.01, warning), from(0.1, bad)),
			about:   "Time to apply an entry to the lock table. If it reaches milliseconds, the node needs more CPU.",
			queries: []query{{expr: quantile(0.99, "ticketing_raft_apply_seconds", "instance"), legend: "{{instance}}"}},
		}, logarithmic),
		graph(panel{
			title: "Commands per entry", unit: count, width: 12, height: 7, limits: limits(good),
			about: "Grants, releases and expiries that share one log entry, and so one disk write. It grows with the load.",
			queries: []query{
				{expr: rate(batch+"_sum", "") + " / " + rate(batch+"_count", ""), legend: "mean"},
				{expr: quantile(0.99, batch, ""), legend: "p99"},
			},
		}),
		graph(panel{
			title: "Entries and commands per second", unit: "cps", width: 12, height: 7, limits: limits(good),
			about: "What the leader commits. An idle cluster that holds locks commits one entry per second.",
			queries: []query{
				{expr: rate(batch+"_count", ""), legend: "entries"},
				{expr: rate(batch+"_sum", ""), legend: "commands"},
			},
		}),
	}
}

func followers() []*dashboard.Panel {
	ahead := func(index, of string) string {
		return aggregate("max", "instance", series("ticketing_raft_"+index+"_index")+" - "+series("ticketing_raft_"+of+"_index"))
	}
	return []*dashboard.Panel{
		graph(panel{
			title: "Follower lag", unit: count, width: 12, height: 7, limits: limits(good, from(1000, warning), from(8192, bad)),
			about:   "Log entries that each member is behind the leader. The leader polls once per second, so the lag of a second is normal. If it grows, the member is down or its disk is slow. Members that were down before the current leader was elected are missing here: see Voters.",
			queries: []query{{expr: aggregate("max", "peer", clusterSeries("ticketing_raft_peer_lag_entries")), legend: "{{peer}}"}},
		}),
		graph(panel{
			title: "Committed, not applied", unit: count, width: 6, height: 7, limits: limits(good, from(100, warning), from(1000, bad)),
			about:   "Committed entries that a node has not yet applied to its lock table. If this stays high, the node is overloaded.",
			queries: []query{{expr: ahead("commit", "applied"), legend: "{{instance}}"}},
		}),
		graph(panel{
			title: "Stored, not committed", unit: count, width: 6, height: 7, limits: limits(good, from(100, warning), from(1000, bad)),
			about:   "Entries in the log of a node that are not committed. If this grows on the leader, there is no majority.",
			queries: []query{{expr: ahead("last", "commit"), legend: "{{instance}}"}},
		}),
	}
}

func upkeep() []*dashboard.Panel {
	const snapshot = "ticketing_raft_snapshot_seconds"
	return []*dashboard.Panel{
		graph(panel{
			title: "Snapshot time, last hour", unit: seconds, width: 6, height: 7, limits: limits(good, from(5, warning), from(30, bad)),
			about: "Mean time to write a snapshot. It grows with the number of locks, and with a slow disk. Nodes without a snapshot in the last hour are left out.",
			queries: []query{{
				expr:   aggregate("max", "instance", "increase("+series(snapshot+"_sum")+"[1h]) / increase("+series(snapshot+"_count")+"[1h])"),
				legend: "{{instance}}",
			}},
		}),
		graph(panel{
			title: "Snapshots", unit: count, width: 6, height: 7, limits: limits(good),
			about: "Written and failed snapshots. If they fail, the disk is full or broken, and the log keeps growing.",
			queries: []query{
				{expr: increase(snapshot+"_count", ""), legend: "written"},
				{expr: increase("ticketing_raft_snapshot_failures_total", ""), legend: "failed"},
			},
		}, bars, colored(map[string]string{"written": good, "failed": bad})),
		rows(panel{
			title: "Versions and configurations", unit: "none", width: 12, height: 7, limits: limits(good),
			about:   "Versions may differ only during an upgrade. Hashes differ if nodes have their own file paths. If a hash did not change after a reload, the node did not accept the new configuration.",
			queries: []query{{expr: series("ticketing_build_info") + " * on (job, instance) group_left (hash) " + series("ticketing_config_info")}},
		}, "instance", "version", "revision", "goversion", "hash"),
	}
}
