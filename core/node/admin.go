package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/ticketing-io/ticketing/core/config/facts"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/service"
)

var (
	// ErrSingle is returned for cluster operations on a single server.
	ErrSingle = errors.New("this is a single server, not a cluster node")
	// ErrSnapshotInProgress is returned for a second snapshot at the same time. Each one
	// copies the whole lock table, so this limits the memory.
	ErrSnapshotInProgress = errors.New("another snapshot is being saved or restored")
)

// Single is the role of a single server.
const Single replica.Role = "single"

// Limits of operations on a node.
const (
	// ChangeTime limits a membership change or a leadership transfer. An entry counts as
	// unknown after 5 s, and a transfer takes two elections at most.
	ChangeTime = 15 * time.Second
	// SnapshotTime is how long the transfer of a snapshot to or from a client may make no progress.
	SnapshotTime = 2 * time.Minute
	// MaxBackup is the maximum size of a snapshot in bytes.
	MaxBackup = lock.MaxBackup
	// MaxSnapshot is enough for a snapshot without job records.
	MaxSnapshot = replica.MaxSnapshot
)

// Service returns the node's service.
func (n *Node) Service() *service.Service { return n.service }

// Server returns the node's server for clients.
func (n *Node) Server() *server.Server { return n.server }

// State is the state of a node.
type State struct {
	Clustered bool
	Durable   bool           // a single server that keeps its locks on disk
	ID        string         // empty on a single server
	Role      replica.Role   // Single on a single server
	Leader    replica.Member // zero if unknown, and on a single server
	Term      uint64         // raft's current term
	Serving   bool           // it handles requests itself; false while it drains. See Outage
	LastTerm  uint64         // term of the last log entry
	// GracePeriod is the remaining time without grants after a restore, a recovery or a crash.
	GracePeriod time.Duration
	// AfterCrash means that the only cause of that grace period is data that may be outdated.
	AfterCrash bool
	// Wait is nil unless a cluster node waits for the grace period before its first start.
	Wait *replica.Wait
	// Level is the replicated feature level; 0 if the locks are only in memory.
	Level uint32
	// ReloadFailed means that the node has rejected its last configuration.
	ReloadFailed bool
	// Reason is why the node is out of service. It is empty if it serves, or follows a leader.
	Reason string
	// ReasonCode identifies Reason for programs.
	ReasonCode replica.ReasonCode
	// Identity is that of the cluster or durable server, or zero.
	Identity lock.Identity
	// TokenTime is the time of day that the fencing tokens have reached; zero if the locks are only in memory.
	TokenTime time.Time
	// Superseded means that the node has stopped for good, because a restore or recovery has replaced its cluster.
	Superseded bool
	// Displacement is zero while the data directory is in its place.
	Displacement replica.Displacement
	// Facts are those of the last SetFacts, or nil.
	Facts *facts.Facts
	// LostGrants is nil unless clients have recently asked this node for grants that it has lost.
	LostGrants *replica.LostGrants
	// LimitsReached names the limits that have recently refused work on this node, separated by spaces.
	LimitsReached string
	// Records says whether the earlier records are lost.
	Records Records
	// SlowDiskHandOver means that the node gave up its last leadership because its disk was slow.
	SlowDiskHandOver bool
}

// Records is what a node knows about a start on empty data directories.
type Records struct {
	// Founding means that the node is empty, and not in a cluster yet. It takes a restore or a waiver without a leader.
	Founding bool
	// LostData, LostAt and Replaced are those of replica.Status.
	LostData bool
	LostAt   time.Time
	Replaced string
	// Undone is that of replica.Status.
	Undone *replica.Undone
}

// State returns the current state. It doesn't contact other nodes.
func (n *Node) State() State {
	st := n.state()
	st.Facts, st.LostGrants, st.LimitsReached = n.facts.Load(), n.lost.recent(), n.refusals.Reached()
	if n.cluster != nil {
		st.Displacement = n.cluster.replica.Displacement()
		st.Identity = n.cluster.replica.Identity()
		st.TokenTime = n.cluster.replica.TokenTime()
	}
	return st
}

func (n *Node) state() State {
	serving, failed := !n.Draining(), n.reloadFailed.Load()
	if n.cluster == nil {
		return State{Role: Single, Serving: serving, ReloadFailed: failed}
	}
	st := n.cluster.replica.Status()
	reason, code := n.whyOutOfService(&st)
	serving = serving && reason == ""
	records := Records{Founding: st.Storage != replica.HasState || st.Delayed, LostData: st.LostData, LostAt: st.LostAt, Replaced: st.Replaced}
	records.Undone = st.Undone
	if n.cluster.single {
		return State{
			Role: Single, Durable: true, Records: records, Serving: serving, Reason: reason, Level: st.Level, ReloadFailed: failed,
			GracePeriod: st.GracePeriod, AfterCrash: st.AfterCrash, ReasonCode: code,
		}
	}
	role := st.Role
	return State{
		Clustered: true, ID: n.cluster.replica.Self().ID, Role: role, Leader: st.Leader, Term: st.Term, ReloadFailed: failed,
		Serving: serving && role == replica.Leader, Reason: reason, GracePeriod: st.GracePeriod, LastTerm: st.LastTerm, Level: st.Level,
		Superseded: st.Successor != nil && role == replica.Stopped, Wait: st.Wait, Records: records, SlowDiskHandOver: st.SlowDiskHandOver,
		AfterCrash: st.AfterCrash, ReasonCode: code,
	}
}

// Members returns the members as this node sees them, ordered by ID, or nil on a single
// server.
func (n *Node) Members() []replica.MemberState {
	if n.cluster == nil || n.cluster.single {
		return nil
	}
	members := n.cluster.replica.Members()
	for i := range members {
		if members[i].ID == n.cluster.replica.Self().ID {
			members[i].Namespaces = n.namespaceDigest()
			members[i].Facts = n.facts.Load()
		}
	}
	return members
}

// RemovedMembers returns the IDs of the nodes that were removed from the cluster.
func (n *Node) RemovedMembers() []string {
	if n.cluster == nil {
		return nil
	}
	return n.cluster.replica.RemovedMembers()
}

// Strangers returns the nodes of other clusters that this node or another member has refused lately.
func (n *Node) Strangers() []replica.Stranger {
	if n.cluster == nil {
		return nil
	}
	return n.cluster.replica.Strangers()
}

// Cuts returns the failed connections that the other voters report.
func (n *Node) Cuts() []replica.Cut {
	if n.cluster == nil {
		return nil
	}
	return n.cluster.replica.Cuts()
}

// Finalize raises the feature level to that of this program. A server with its
// locks in memory has nothing to do. In a cluster, it works only on the leader.
func (n *Node) Finalize(ctx context.Context) error {
	if n.cluster == nil {
		return nil
	}
	return n.cluster.replica.Finalize(ctx)
}

// WaiveGracePeriod accepts a start on empty data directories, or after a crash (replica.Replica.WaiveGracePeriod).
func (n *Node) WaiveGracePeriod() error {
	if n.cluster == nil {
		return &replica.Refusal{Text: "a server that keeps its locks in memory has no grace period"}
	}
	return n.cluster.replica.WaiveGracePeriod()
}

// The methods below work only on the leader. Other nodes return replica.ErrNotLeader, and
// a server with its locks in memory returns ErrSingle.

// AddMember adds a node as a non-voter, or changes the addresses of a member.
func (n *Node) AddMember(ctx context.Context, who replica.Member) error {
	return n.withReplica(func(r *replica.Replica) error { return r.AddMember(ctx, who) })
}

// RemoveMember removes a member permanently.
func (n *Node) RemoveMember(ctx context.Context, id string) error {
	return n.withReplica(func(r *replica.Replica) error { return r.RemoveMember(ctx, id) })
}

// PromoteMember makes a non-voter a voter.
func (n *Node) PromoteMember(ctx context.Context, id string) error {
	return n.withReplica(func(r *replica.Replica) error { return r.PromoteMember(ctx, id) })
}

// TransferLeadership transfers the leadership to the given voter, or to the most
// up-to-date one if id is empty.
func (n *Node) TransferLeadership(ctx context.Context, id string) error {
	return n.withReplica(func(r *replica.Replica) error { return r.TransferLeadership(ctx, id) })
}

// SaveSnapshot writes a snapshot of the lock table. It ends with a checksum.
func (n *Node) SaveSnapshot(ctx context.Context, w io.Writer) error {
	return n.oneSnapshot(func(r *replica.Replica) error { return r.SaveSnapshot(ctx, w) })
}

// RestoreSnapshot reads and checks a snapshot, and installs it if the cluster has granted no lock
// since its start or its last restore, or reports lost records. waive skips the grace period.
func (n *Node) RestoreSnapshot(ctx context.Context, r io.Reader, waive bool) error {
	return n.oneSnapshot(func(to *replica.Replica) error { return to.RestoreSnapshot(ctx, r, waive) })
}

func (n *Node) oneSnapshot(do func(*replica.Replica) error) error {
	select {
	case n.snapshot <- struct{}{}:
		defer func() { <-n.snapshot }()
		return n.withReplica(do)
	default:
		return ErrSnapshotInProgress
	}
}

func (n *Node) withReplica(do func(*replica.Replica) error) error {
	if n.cluster == nil {
		return ErrSingle
	}
	return do(n.cluster.replica)
}

// AdminStreams returns the listener for admin streams from other nodes, or nil if locks are
// only in memory. Each stream is a *link.Conn, whose Peer identifies the other node. Close
// closes the listener and the streams.
func (n *Node) AdminStreams() net.Listener {
	if n.cluster == nil {
		return nil
	}
	return n.cluster.link.Admin()
}

// DialAdmin opens an admin stream to another node. Besides network errors, it returns
// ErrSingle and the errors of core/link.
func (n *Node) DialAdmin(ctx context.Context, p replica.Member) (net.Conn, error) {
	if n.cluster == nil {
		return nil, ErrSingle
	}
	c, err := n.cluster.link.Dial(ctx, link.Admin, p.Raft, p.ID)
	if err != nil {
		return nil, fmt.Errorf("connect to node %s at %s: %w", p.ID, p.Raft, err)
	}
	return c, nil
}
