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
		"Is the leader stable, do the followers keep up, and are the disks fast enough? Most panels need a data directory.",
		section{panels: clusterState()},
		section{4, "Is the leader stable?", leadership()},
		section{8, "Are the disks fast enough?", disks()},
		section{12, "Do the followers keep up, and are snapshots written?", upkeep()},
	)
}

// clusterState is the row at the top.
func clusterState() []*dashboard.Panel {
	spare := ofLeader("ticketing_raft_healthy_voters", "") + " - " + ofLeader("ticketing_raft_quorum", "")
	leaderless := "(" + highest("ticketing_raft_has_leader", "") + " == 0) - 1"
	alone := highest("ticketing_raft_voters", "") + " == 1"
	builds := series("ticketing_build_info") + " * on (instance) group_left (hash) " + series("ticketing_config_info")
	builds += " * on (instance) group_left (id) (" + series("ticketing_node_info") + " or on (instance) " + series("up") + ")"
	return []*dashboard.Panel{
		withStates(tile(panel{
			id: 1, title: "Tolerated failures", unit: whole, width: 4, height: 6, limits: limits(bad, from(0, warning), from(1, good)),
			about: "How many more voters may fail before the cluster stops granting locks. A healthy cluster of three shows 1. " +
				"No data for a cluster of one.",
			queries: []query{{expr: fmt.Sprintf("(clamp_min(%s, -1) or %s) unless %s", spare, leaderless, alone)}},
		}), state{-1, "no quorum", bad}, state{0, "none", warning}),
		tile(panel{
			id: 2, title: "Certificates expire in", unit: seconds, width: 4, height: 6,
			limits:  limits(bad, from(2*day, warning), from(14*day, good)),
			about:   "Time until the first certificate on any scraped node expires. Renew it, then reload the node. No data without TLS.",
			queries: []query{{expr: "min(" + series("ticketing_certificate_expiration_timestamp_seconds") + ") - time()"}},
		}),
		table(panel{
			id: 3, title: "Nodes", width: 16, height: 6,
			about: "The scraped nodes, and the IDs by which commands and the console know them. " +
				"Versions may differ only during an upgrade. Configurations differ if nodes have their own file paths. " +
				"If a node's configuration hash did not change after a reload, the node rejected the new configuration.",
		}, []string{"instance", "id", "version", "revision", "hash"},
			column{expr: aggregate("max", "instance, id, version, revision, hash", builds)},
			column{"uptime", seconds, "time() - " + highest("process_start_time_seconds", "instance")},
		),
	}
}

func leadership() []*dashboard.Panel {
	var roles []string
	for value, name := range []string{"follower", "candidate", "leader", "stopped"} {
		roles = append(roles, fmt.Sprintf("%d * %s", value, highest("ticketing_raft_state", "instance", `state="`+name+`"`)))
	}
	// Raft is also stopped while a node opens its data. Such a node hasn't seen a leader yet, and wasn't stopped a minute ago.
	stopped := series("ticketing_raft_state", `state="stopped"`)
	starting := fmt.Sprintf("%[1]s == 1 and on (instance) %[2]s == 0 unless %[1]s offset 1m == 1",
		stopped, series("ticketing_raft_leader_changes_total"))
	states := "-" + aggregate("max", "instance", starting) + " or " + strings.Join(roles, " + ")
	return []*dashboard.Panel{
		timeline(panel{
			id: 5, title: "Raft state", unit: whole, width: 8, height: 7,
			limits:  limits(quiet, from(1, warning), from(2, good), from(3, bad)),
			about:   "Raft state of each node. If a node stays stopped, check its log: its disk may have failed, or it was removed from the cluster.",
			queries: []query{{expr: states, legend: "{{instance}}"}},
		}, state{-1, "starting", unknown},
			state{0, "follower", quiet}, state{1, "candidate", warning}, state{2, "leader", good}, state{3, "stopped", bad}),
		graph(panel{
			id: 6, title: "Term", unit: whole, width: 8, height: 7,
			about:   "Raft term on each node. Each step is an election. If it differs between nodes for long, they can't reach each other.",
			queries: []query{{expr: nodesPeak("ticketing_raft_term") + " > 0", legend: "{{instance}}"}},
		}, steps),
		graph(panel{
			id: 7, title: "Last contact with leader", unit: seconds, width: 8, height: 7,
			limits: limits(good, from(0.25, warning), from(0.5, bad)),
			about: "Time since a follower last heard from the leader. After cluster.heartbeat_timeout (500 ms) it starts an election. " +
				"Check the network, and CPU and disk on the leader.",
			queries: []query{{expr: nodesPeak("ticketing_raft_last_contact_seconds") + " > 0", legend: "{{instance}}"}},
		}),
	}
}

func disks() []*dashboard.Panel {
	const fsync = "ticketing_raft_fsync_seconds"
	fast, all := rate(fsync+"_bucket", "instance", `le="0.1"`), rate(fsync+"_count", "instance")
	return []*dashboard.Panel{
		heat(panel{
			id: 9, title: "Commit time", unit: seconds, width: 6, height: 8,
			about: "Each row is a range of times from proposing an entry to applying it, and its color shows the entries per second. " +
				"Each grant needs one commit. Any time beyond the fsync time is spent on the network and the other voters.",
			queries: []query{{expr: withLeader(rate("ticketing_raft_commit_seconds_bucket", "le")), legend: "{{le}}"}},
		}),
		graph(panel{
			id: 10, title: "Mean fsync time", unit: seconds, width: 6, height: 8, limits: limits(good, from(0.01, warning), from(0.1, bad)),
			about:   "Time to write log entries and sync them to disk. The disks of the leader and the fastest follower limit the throughput.",
			queries: []query{{expr: mean(fsync, "instance"), legend: "{{instance}}"}},
		}, logarithmic),
		graph(panel{
			id: 100, title: "p99 fsync time", unit: seconds, width: 6, height: 8, limits: limits(good, from(0.1, warning)),
			about:   "99% of the log writes took less than this." + estimated,
			queries: []query{{expr: percentile(99, fsync, "instance"), legend: "{{instance}}"}},
		}, logarithmic),
		graph(panel{
			id: 11, title: "Fsyncs over 100 ms", unit: ratio, width: 6, height: 8, limits: limits(good, from(0.01, warning)),
			about:   "Share of the log writes that took longer than 100 ms. Above 1%, the alert TicketingSlowFsync fires after 10 minutes.",
			queries: []query{{expr: "1 - " + fast + " / (" + all + " > 0)", legend: "{{instance}}"}},
		}),
	}
}

func upkeep() []*dashboard.Panel {
	const snapshot = "ticketing_raft_snapshot_seconds"
	return []*dashboard.Panel{
		graph(panel{
			id: 13, title: "Follower lag", unit: count, width: 12, height: 7, limits: limits(good, from(1000, warning), from(8192, bad)),
			about: "How many log entries each member is behind the leader. The leader polls once per second, so a second's lag is normal. " +
				"If it grows, the member is down or its disk is slow. " +
				"A member is missing while it starts, or if it has never answered this leader.",
			queries: []query{{expr: followerLag(), legend: "{{instance}}"}},
		}),
		table(panel{
			id: 14, title: "Snapshots", width: 12, height: 7,
			about: "Snapshots in the selected time range. Their time grows with the number of locks. " +
				"If they fail, the disk is full or broken, and the log keeps growing.",
		}, []string{"instance"},
			column{"failed", whole, events("ticketing_raft_snapshot_failures_total", "instance")},
			column{"written", whole, events(snapshot+"_count", "instance")},
			column{"mean time", seconds, increase(snapshot+"_sum", "instance") + " / (" + increase(snapshot+"_count", "instance") + " > 0)"},
		),
	}
}

// followerLag names each member by its instance, as the other panels and the alerts do. The leader knows only its ID,
// which remains the name of a member that Prometheus hasn't scraped for a day.
func followerLag() string {
	lag, info := leadersPeak("ticketing_raft_peer_lag_entries", "peer"), series("ticketing_node_info")
	instances := fmt.Sprintf("topk by (id) (1, %[1]s or on (id) last_over_time(%[1]s[1d]))", info)
	return lag + " * on (peer) group_left (instance) " + copied(instances, "peer", "id") + " or on (peer) " + copied(lag, "instance", "peer")
}
