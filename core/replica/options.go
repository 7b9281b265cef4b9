package replica

import (
	"context"
	"log/slog"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/lock"
)

// Timers configures raft. Heartbeat gets a random part of up to 25 %, Election and
// SnapshotInterval one of up to 100 %.
type Timers struct {
	Heartbeat   time.Duration // a follower without contact to the leader for this long starts an election
	Election    time.Duration // a candidate without a majority starts another election after this time
	LeaderLease time.Duration // a leader without contact to a majority for this long steps down; at most Heartbeat
	// Every SnapshotInterval, raft makes a snapshot if SnapshotThreshold entries have been
	// applied since the last one. Together they limit how many entries a restart replays.
	SnapshotInterval  time.Duration
	SnapshotThreshold uint64
	// TrailingLogs is how many entries stay in the log after a snapshot; 0 for the default.
	TrailingLogs uint64
	// Grace replaces GracePeriod unless it is 0. It is for simulations: no lease may be longer.
	Grace time.Duration
}

// DefaultTimers returns timers that replace a dead leader within about a second.
func DefaultTimers() Timers {
	return Timers{
		Heartbeat: 500 * time.Millisecond, Election: 500 * time.Millisecond, LeaderLease: 250 * time.Millisecond,
		SnapshotInterval: 10 * time.Second, SnapshotThreshold: 4096,
	}
}

// trailingLogs is the number of entries that stay in the log after a snapshot. A follower
// that was down briefly can then catch up without one. At 2,500 entries a second, this is
// about three seconds' worth.
const trailingLogs = 8192

// Member identifies a node of the cluster. Its addresses have the form host:port.
type Member struct {
	ID     string `json:"id"`
	Raft   string `json:"raft"`
	Client string `json:"client"`
	Admin  string `json:"admin"` // may be empty
}

// Options configures a Replica.
type Options struct {
	// Single makes a durable single server: a cluster that never has another member. It
	// needs DataDir, and ignores NodeID, Members, Self, Link, Ask and the Timers of elections.
	Single  bool
	NodeID  string
	DataDir string
	// Members are the initial voters of the cluster. A node that is added to a running
	// cluster doesn't have to be among them. Later, their addresses count if all voters agree (membership_move.go).
	Members []Member
	// Self has this node's own addresses.
	Self   Member
	Timers Timers
	Logger *slog.Logger
	// Link carries raft's streams.
	Link *link.Link
	// Transport opens the raft transport of a raft instance; nil for one over Link.
	Transport func(Guard) (Transport, error)
	// Stores opens the log and the snapshots; nil for those in DataDir.
	Stores func() (*Stores, error)
	// Notes stores the node's note; nil for a file in DataDir.
	Notes Notes
	// Alive stores the node's signs of life; nil for a file in DataDir. With Stores, nil means that it keeps none.
	Alive Notes
	// Ask requests the Status of another node. It must return when ctx ends.
	Ask func(ctx context.Context, m Member) (Status, error)
	// Fatal is called when the node can't continue: the process should exit. It must not
	// wait for the Replica.
	Fatal func(error)
	// EarlierLife returns a sign that this node may have served before, such as "this machine has served
	// before", or "". An empty node calls it before it starts a cluster. With a sign, it first waits for the
	// grace period, or for Replica.WaiveGracePeriod. It may be nil.
	EarlierLife func() string
	// HasServed reports whether that sign proves an earlier life. The new cluster then reports that its records
	// are lost. It may be nil.
	HasServed func() bool
	// Marker is a place outside the data directory where the node records its identity and its skipped tokens, so
	// that it notices older data and never lowers its tokens. It may be nil.
	Marker Notes
	// Poller reads the requests of clients. It may be nil.
	Poller Poller
	// Observer may be nil.
	Observer Observer
	// Level is the newest feature level that this node supports. It is for tests; 0 is lock.Level.
	Level uint32
	// WallClock returns the time that tokens and generations follow; nil for time.Now.
	WallClock func() time.Time

	segmentSize uint32 // for tests; 0 is store.SegmentSize
}

// Transport is a raft transport with the optional parts that a Replica needs.
type Transport interface {
	raft.Transport
	raft.WithPreVote
	raft.WithClose
}

// Observer receives events, for metrics and history. Its methods must not block and must
// not call the Replica.
type Observer interface {
	// Applied reports that this node applied an entry, and how long the machine took. The
	// observer must not keep the entry or the outcome.
	Applied(index uint64, e *lock.Entry, out *lock.Outcome, took time.Duration)
	// Restored reports that a snapshot replaced the machine's state.
	Restored(m *lock.Machine)
	// Committed reports that an entry proposed by this node was applied, and the time since
	// it was proposed.
	Committed(commands int, took time.Duration)
	// Stored reports a write to the log.
	Stored(entries int, took time.Duration)
	// SnapshotStored reports that a snapshot is on disk, or that writing it failed.
	SnapshotStored(took time.Duration, err error)
	// ServingChanged reports whether this node serves now.
	ServingChanged(serving bool)
}

// Service creates the entries that a Replica proposes, and receives their outcomes and
// the serving state. *service.Service implements and documents it.
type Service interface {
	Now() time.Duration
	Follow(leader string)
	Elected()
	Lead(self string)
	Applied(*lock.Outcome)
	Lost()
	Refused()
	QueuedCommands() int
	Next()
	ProposeCommand(cmd lock.Command, done func(lock.Result, error))
}
