package apitypes

import (
	"time"

	"github.com/ticketing-io/ticketing/core/replica"
)

// The roles of a Member.
const (
	RoleLeader   = "leader"
	RoleVoter    = "voter"
	RoleNonvoter = "nonvoter"
)

// The states of a Member's health (core/replica).
const (
	Healthy      = string(replica.Healthy)
	Behind       = string(replica.Behind)
	Draining     = string(replica.Draining)
	NotJoined    = string(replica.NotJoined)
	OutOfService = string(replica.OutOfService)
	Diverged     = string(replica.Diverged)
	Unreachable  = string(replica.Unreachable)
	Unheard      = string(replica.HealthUnknown)
)

// Member is a member of the cluster from the point of view of the answering node.
type Member struct {
	ID      string `json:"id"`
	Raft    string `json:"raft"`
	Client  string `json:"client"`
	Admin   string `json:"admin"`
	Role    string `json:"role"`
	Health  string `json:"health"`
	For     int64  `json:"health_for_ms"` // how long the health has been the same; 0 if unknown
	Reason  string `json:"reason"`        // why it is not healthy
	Applied uint64 `json:"applied_index"`
	Lag     uint64 `json:"lag"` // missing log entries
	Level   uint32 `json:"supports_level"`
	// SaysRemoved is set if the member rejects the answering node as a removed one.
	SaysRemoved bool `json:"says_removed,omitempty"`
	// Starting and Empty are what the member says about itself: it is opening its data directory, or has found no data
	// there.
	Starting bool `json:"starting,omitempty"`
	Empty    bool `json:"empty,omitempty"`
	// Needed says why the other voters would lack a connected majority without it, although enough of them run.
	Needed string `json:"needed,omitempty"`
}

// Votes reports whether the member counts towards the quorum.
func (m *Member) Votes() bool { return m.Role != RoleNonvoter }

// Cluster is the answer to GET /cluster.
type Cluster struct {
	Clustered   bool              `json:"clustered"`
	Self        string            `json:"self"`
	Leader      string            `json:"leader"`
	Term        uint64            `json:"term"`
	Quorum      int               `json:"quorum"`
	Members     []Member          `json:"members"`
	Indexes     map[string]uint64 `json:"indexes"`
	LastContact int64             `json:"last_contact_ms"`
}

// Upgrade describes a rise of the feature level that is still to come. Health ignores it, because a rolling upgrade
// waits for a healthy cluster after each node.
type Upgrade struct {
	Level   uint32   `json:"level"`       // the replicated feature level
	Target  uint32   `json:"target"`      // the next one
	Enables []string `json:"enables"`     // what the target adds, as far as this node knows
	Waiting []string `json:"waiting_for"` // the members that aren't ready for the target
	Notice
}

// Restored is the answer to a restore.
type Restored struct {
	Done          bool `json:"done"`
	RollbackEnded bool `json:"rollback_ended,omitempty"` // the restore has raised the level above lock.BaseLevel
	// Revision is the number of the revision whose credentials the leader uses, or 0 without a bundle.
	Revision int `json:"revision,omitempty"`
	// Replaced is the file in which Node has saved the state from before the restore, or "" if that was empty.
	Replaced string `json:"replaced,omitempty"`
	Node     string `json:"node,omitempty"`
	// ReplacedJobs is the number of job records in that state.
	ReplacedJobs int `json:"replaced_jobs,omitempty"`
	// Discarded is nil if nothing was replaced, or if the node couldn't compare the two states.
	Discarded *Discarded `json:"discarded,omitempty"`
	// Correctable means that the cluster accepts another restore until it grants a lock.
	Correctable bool `json:"correctable,omitempty"`
}

// Discarded lists the jobs whose latest success or current pause a restore has discarded.
type Discarded struct {
	Jobs  []DiscardedJob `json:"jobs"`
	Total int            `json:"total"` // including those that didn't fit into Jobs
}

// DiscardedJob has the times of what was discarded. One of them may be zero.
type DiscardedJob struct {
	Key         string    `json:"key"`
	SucceededAt time.Time `json:"succeeded_at,omitzero"`
	PausedUntil time.Time `json:"paused_until,omitzero"`
}

// Waiver is what an admin must type to go on without the lost data.
const Waiver = "no-lease-is-live"
