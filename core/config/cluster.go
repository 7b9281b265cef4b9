package config

import (
	"strings"

	"github.com/ticketing-io/ticketing/core/link"
)

// cluster checks section [cluster].
func (c *checker) cluster() {
	cluster := c.Cluster
	if cluster.NodeID == "" {
		c.fault("cluster.node_id", "not set; choose a unique ID that no other node has ever used")
	} else if !link.ValidID(cluster.NodeID) {
		c.fault("cluster.node_id", "invalid node ID %.80q: %s", cluster.NodeID, link.IDRule)
	}
	if cluster.DataDir == "" {
		c.fault("cluster.data_dir", "not set; choose a directory on persistent storage for the Raft log and snapshots")
	}
	c.directory("cluster.data_dir", cluster.DataDir)
	if c.DataDir != "" {
		c.fault("data_dir", "only valid for a single server, but cluster settings make this a cluster node; use cluster.data_dir instead, or remove the cluster settings")
	}
	c.clusterTLS()
	c.raft()
	c.members()
}

// raft checks the timeouts and when a snapshot is due.
func (c *checker) raft() {
	cluster := c.Cluster
	inRange(c, "cluster.heartbeat_timeout", cluster.Heartbeat, minRaftTimeout, maxRaftTimeout)
	inRange(c, "cluster.election_timeout", cluster.Election, minRaftTimeout, maxRaftTimeout)
	inRange(c, "cluster.leader_lease_timeout", cluster.LeaderLease, minLeaderLease, maxRaftTimeout)
	inRange(c, "cluster.snapshot_interval", cluster.SnapshotInterval, minSnapshotInterval, maxSnapshotInterval)
	inRange(c, "cluster.snapshot_threshold", cluster.SnapshotThreshold, minSnapshotThreshold, maxSnapshotThreshold)
	if cluster.Election < cluster.Heartbeat {
		c.fault(c.firstSet("cluster.election_timeout", "cluster.heartbeat_timeout"),
			"cluster.election_timeout is shorter than cluster.heartbeat_timeout: %v and %v; set both to the same value", cluster.Election, cluster.Heartbeat)
	}
	if cluster.LeaderLease > cluster.Heartbeat {
		c.fault(c.firstSet("cluster.leader_lease_timeout", "cluster.heartbeat_timeout"),
			"cluster.leader_lease_timeout is longer than cluster.heartbeat_timeout: %v and %v, so two leaders could exist; set it to half of cluster.heartbeat_timeout", cluster.LeaderLease, cluster.Heartbeat)
	}
}

// members checks the list of members.
func (c *checker) members() {
	const key = "cluster.members"
	members := c.Cluster.Members
	if len(members) > maxMembers {
		c.fault(key, "too many members: %d; the maximum is %d", len(members), maxMembers)
		return
	}
	for i, m := range members {
		if err := m.Validate(); err != nil {
			for text := range strings.SplitSeq(err.Error(), "\n") {
				c.fault(key, "entry %d: %s", i+1, text)
			}
		}
		for j, other := range members[:i] {
			if m.ID == other.ID || m.Raft == other.Raft || m.Client == other.Client || m.Admin != "" && m.Admin == other.Admin {
				c.fault(key, "entries %d and %d have the same ID or address: %s and %s", j+1, i+1, other, m)
			}
		}
	}
	if n := len(members); n > 0 && n%2 == 0 {
		c.warn(key, "even number of members: a cluster of %d tolerates the loss of %d, the same as a cluster of %d; use an odd number", n, n/2-1, n-1)
	}
}

// advertise checks the address of this node for clients.
func (c *checker) advertise() {
	self := c.Cluster.self()
	if c.Advertise == "" {
		if self.ID == "" && c.Cluster.NodeID != "" {
			c.fault("cluster.members", "no entry for this node, %.80q, so clients cannot learn its address; add an entry, or set advertise", c.Cluster.NodeID)
		}
		return
	}
	if err := checkRemote(c.Advertise); err != nil {
		c.fault("advertise", "%v", err)
	} else if !c.Clustered() {
		c.warn("advertise", "has no effect on a single server; only cluster nodes use it")
	} else if self.ID != "" && c.Advertise != self.Client {
		c.fault("advertise", "address %s differs from %s, the client address of this node in cluster.members; remove advertise, or set both to the same address", c.Advertise, self.Client)
	}
}
