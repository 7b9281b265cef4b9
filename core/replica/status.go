package replica

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/config/facts"
	"github.com/ticketing-io/ticketing/core/lock"
)

// Role is the role of a node in its cluster.
type Role string

// The roles.
const (
	Leader    Role = "leader" // elected; it may not serve yet
	Follower  Role = "follower"
	Candidate Role = "candidate"
	NonVoter  Role = "nonvoter"
	Removed   Role = "removed"
	Waiting   Role = "waiting" // for the first start of the cluster, or to be added to it
	Stopped   Role = "stopped" // raft does not run
)

// ReasonCode identifies the reasons for not being ready that programs act on. It is empty for all others.
type ReasonCode string

// The reason codes.
const (
	ReasonNoLeader     ReasonCode = "no_leader"     // the node lacks nothing but a leader
	ReasonSlowElection ReasonCode = "slow_election" // the same, while voters are storing their votes on slow disks
	ReasonAbsentMember ReasonCode = "absent_member" // the leader needs all members; see leader_baselevel.go
	ReasonDraining     ReasonCode = "draining"      // set by core/node
	ReasonStopping     ReasonCode = "stopping"
)

// reasonStarting is the Status.Reason with Status.Starting.
const reasonStarting = "the node is opening its data directory"

// Status is what a node reports about itself to the other nodes.
type Status struct {
	Self     Member   `json:"node"` // as configured
	Role     Role     `json:"role"`
	Ready    bool     `json:"ready"`    // it serves, or refers clients to the leader
	Reason   string   `json:"reason"`   // why it is not ready
	Draining bool     `json:"draining"` // it must not become leader; set by core/node
	Leader   Member   `json:"leader"`   // zero if unknown
	Term     uint64   `json:"term"`
	Voters   []string `json:"voters"` // IDs, in the newest configuration that the node knows
	Storage  Storage  `json:"storage"`
	List     string   `json:"list"` // digest of the configured members, see listDigest

	LastTerm uint64 `json:"last_term"` // term of the last log entry; with Last, it tells which log is newer
	Last     uint64 `json:"last_index"`
	Commit   uint64 `json:"commit_index"`
	Applied  uint64 `json:"applied_index"`

	Held        int           `json:"held"`
	Next        uint64        `json:"next_token"`
	Epoch       uint64        `json:"epoch"`
	Time        time.Duration `json:"time_ns"`         // replicated
	GracePeriod time.Duration `json:"grace_period_ns"` // remaining time without grants
	Level       uint32        `json:"level"`           // the cluster's feature level
	Supports    uint32        `json:"supports_level"`  // this program's

	// ReasonCode goes with Reason, which is only for people.
	ReasonCode ReasonCode `json:"reason_code,omitempty"`

	// Version is that of the node's program, so that a later version can refuse one that is too old. core/node sets it.
	Version string `json:"version,omitempty"`

	State         *Checkpoint `json:"state,omitempty"`         // nil only in a zero Status
	Diverged      bool        `json:"diverged,omitempty"`      // it is out of service because of its state
	Configuration string      `json:"configuration,omitempty"` // digest of raft's newest one, while raft runs
	Namespaces    string      `json:"namespaces,omitempty"`    // digest of their rules; set by core/node
	ReloadFailed  bool        `json:"reload_failed,omitempty"` // set by core/node
	Survivor      *Survivor   `json:"survivor,omitempty"`
	Skipped       *uint64     `json:"skipped,omitempty"` // the number in grantedFile; nil without one
	Reached       uint64      `json:"reached,omitempty"` // the time in grantedFile
	Tail          Tail        `json:"tail,omitempty"`
	LongTail      bool        `json:"long_tail,omitempty"`     // more than one write may be lost
	Lossless      bool        `json:"lossless_tail,omitempty"` // the tail is not intact, but nothing acknowledged is lost
	Progress      uint64      `json:"progress,omitempty"`      // changes while it catches up; see Replica.progress

	Displacement    Displacement `json:"displacement,omitzero"`
	Introduction    Introduction `json:"introduction,omitzero"`
	Strangers       []Stranger   `json:"strangers,omitempty"`        // that it has refused lately
	Successor       *Successor   `json:"successor,omitempty"`        // for which it has stopped
	RecoveryRefused bool         `json:"recovery_refused,omitempty"` // it has a plan, but the omitted members are alive

	OriginAge time.Duration `json:"origin_age_ns,omitempty"` // of the origin in Introduction; see originAge

	// For the first start of other nodes.
	VoterAddresses []Member `json:"voter_addresses,omitempty"` // the IDs and raft addresses of Voters
	Delayed        bool     `json:"delayed,omitempty"`         // it is empty, and waits for the grace period
	LeasesEnded    bool     `json:"leases_ended,omitempty"`    // that wait is over or was waived

	Starting     bool     `json:"starting,omitempty"`       // it is opening its data directory
	Wait         *Wait    `json:"wait,omitempty"`           // set with Delayed
	Unreachable  []string `json:"unreachable,omitempty"`    // the members that it can't reach; see membership_reach.go
	AgreesToMove bool     `json:"agrees_to_move,omitempty"` // to the addresses of List; see membership_move.go
	Process      uint64   `json:"process,omitempty"`        // random for each start, so that a node can tell itself from its copy

	// For lost records.
	Founding  Founding  `json:"founding,omitzero"`
	Restoring bool      `json:"restoring,omitempty"` // it has a backup that waits for the first start
	LostData  bool      `json:"lost_data,omitempty"` // it is empty and not in a cluster yet, although it or another founder had served
	LostAt    time.Time `json:"lost_at,omitzero"`    // when its cluster began without its records; zero unless that is reported
	Replaced  string    `json:"replaced,omitempty"`  // the file with the state that its last restore has replaced, or ""

	// For data that is older than the node's marker.
	MarkerSkipped uint64  `json:"marker_skipped,omitempty"` // the skipped tokens in its marker
	Undoes        uint64  `json:"undoes,omitempty"`         // the marker's rank, while the data is older
	Undone        *Undone `json:"undone,omitempty"`         // set if it has recently gone back to older data

	// Emptied means that it is about to exit with ErrEmptied.
	Emptied bool `json:"emptied,omitempty"`

	// AppointedTerm is the last term whose leader it has chosen in TransferLeadership.
	AppointedTerm uint64 `json:"appointed_term,omitempty"`
	// SlowDiskHandOver means that it gave up its last leadership because its disk was slow.
	SlowDiskHandOver bool `json:"slow_disk_hand_over,omitempty"`
	// SlowVote means that it is storing a term or a vote on a slow disk.
	SlowVote bool `json:"slow_vote,omitempty"`

	// For data that may be outdated.
	InDoubt      bool          `json:"in_doubt,omitempty"`         // its own data may be outdated
	LongestLease time.Duration `json:"longest_lease_ns,omitempty"` // that it knows of
	AfterCrash   bool          `json:"after_crash,omitempty"`      // such data is the only cause of GracePeriod

	Facts      *facts.Facts `json:"facts,omitempty"`       // set by core/node
	LostGrants *LostGrants  `json:"lost_grants,omitempty"` // set by core/node

	// LimitsReached names the limits that have recently refused work, separated by spaces. core/node sets it.
	LimitsReached string `json:"limits_reached,omitempty"`
}

// Status returns the node's status. It doesn't contact other nodes.
func (r *Replica) Status() Status {
	r.mu.Lock()
	ri, why, waiting := r.instance, r.outage, r.waiting
	st := Status{Self: r.Self(), Role: Waiting, Storage: r.storage, List: listDigest(r.opts.Members), Supports: r.opts.Level}
	st.Tail, st.LongTail, st.Lossless = r.note.Tail, r.note.LongTail, r.note.Lossless
	st.Progress, st.Process = r.progress.Load(), r.process
	st.Introduction, st.Successor = r.note.introduction(), r.note.Successor
	st.OriginAge = r.OriginAge(st.Introduction.Origin)
	st.Founding, st.Restoring, st.Replaced = r.founding, r.restoring.Load(), r.replaced
	st.LeasesEnded = r.leasesEnded.Load() // with Founding, because a waiver sets both
	st.LostData = r.hasLostData()
	st.MarkerSkipped, st.Undoes = r.marker.Skipped, r.undoneRank()
	if r.note.Undone.Recent() {
		st.Undone = r.note.Undone
	}
	if r.note.Removed {
		st.Role = Removed
	}
	r.mu.Unlock()
	st.State, st.Diverged, st.Survivor = new(Checkpoint), errors.Is(why, errDiverged), r.survivor.Load()
	st.Emptied = errors.Is(why, ErrEmptied)
	st.Skipped = r.hints.granted.value.Load()
	st.Reached = r.hints.granted.reached.Load()
	st.AppointedTerm, st.SlowDiskHandOver = r.slowDisk.appointed.Load(), r.slowDisk.handedOver.Load()
	st.InDoubt, st.LongestLease = r.alive.isInDoubt(), r.alive.longest.get()
	st.Strangers = r.ownStrangers()
	st.Displacement = r.Displacement()
	if f := r.fsm.Load(); f != nil {
		*st.State = f.checkpoint()
	}
	r.view(func(m *lock.Machine) {
		st.Held, st.Next, st.Epoch, st.Time, st.Level = m.Held(), m.NextToken(), m.Epoch(), m.Now(), m.Level()
		st.LostAt = lostAt(m)
		if until, ok := m.GraceUntil(); ok {
			st.GracePeriod = until - m.Now()
			st.AfterCrash = m.GraceCauses() == lock.AfterCrash
		}
	})
	if ri == nil {
		st.Reason = errNotStarted.Error()
		st.Starting = st.Storage == HasState && waiting == nil && why == nil
		st.Delayed, st.Wait = isDelay(waiting), waitOf(waiting)
		if st.Starting {
			st.Reason = reasonStarting
		} else if st.Delayed {
			st.Reason = waiting.Error()
		} else if waiting != nil {
			st.Reason = "cluster not started yet: " + waiting.Error()
		}
		st.RecoveryRefused = errors.Is(waiting, ErrAlive)
		if st.RecoveryRefused {
			st.Reason = "recovery refused: " + waiting.Error()
		} else if waiting != nil && st.Survivor != nil {
			st.Reason = "the recovery needs all nodes of the peers file: " + waiting.Error()
		} else if why != nil {
			st.Reason = why.Error()
			if errors.Is(why, errStopped) {
				st.ReasonCode = ReasonStopping
			}
			if st.Role != Removed {
				st.Role = Stopped
			}
		}
		return st
	}
	ri.describe(&st)
	return st
}

func (ri *raftInstance) describe(st *Status) {
	st.Configuration = configurationDigest(ri.servers()) // first, so that LastTerm is at least as new
	st.Term = ri.raft.CurrentTerm()
	st.Last, st.Commit, st.Applied = ri.indexes()
	st.LastTerm = ri.raft.LastTerm()
	st.Unreachable, st.AgreesToMove = ri.unreachable(), ri.r.moving.agrees.Load()
	st.SlowVote = ri.pace.isWritingSlowly()
	voter := false
	addr, id := ri.raft.LeaderWithID()
	for _, s := range ri.servers() {
		if s.ID == id {
			addr = s.Address // raft may only know the address on which the leader listens
		}
		if s.Suffrage == raft.Voter {
			st.Voters = append(st.Voters, string(s.ID))
			st.VoterAddresses = append(st.VoterAddresses, Member{ID: string(s.ID), Raft: string(s.Address)})
			voter = voter || string(s.ID) == ri.r.opts.NodeID
		}
	}
	slices.Sort(st.Voters)
	switch state := ri.raft.State(); {
	case state == raft.Leader:
		st.Role = Leader
	case state == raft.Candidate:
		st.Role = Candidate
	case state == raft.Shutdown:
		st.Role, st.Reason = Stopped, "raft has stopped"
		return
	case len(st.Voters) == 0:
		st.Role = Waiting
	case voter:
		st.Role = Follower
	default:
		st.Role = NonVoter
	}
	if id != "" {
		st.Leader = ri.r.member(string(id))
		st.Leader.Raft = string(addr)
	}
	obstacle, awaited := ri.r.moving.obstacle.Load(), ri.awaitedReturn.Load()
	awaitsReturn := st.Undoes != 0 && awaited != nil && *awaited != ""
	absence := ri.r.leadersAbsenceReason(string(id))
	if own := ri.absentMembers.Load(); own != nil && st.Role == Leader {
		absence = *own
	}
	switch {
	case absence != "":
		st.ReasonCode, st.Reason = ReasonAbsentMember, absence
	case st.Role == Leader:
		if st.Ready = ri.r.serving.Load(); !st.Ready {
			st.Reason = "elected leader, but not serving yet"
		}
	case id == "" && obstacle != nil:
		st.Reason = "no leader; the new addresses in cluster.members are not in use (" + (*obstacle).Error() + ")"
	case id == "" && awaitsReturn:
		st.Reason = olderDataReason(*awaited)
	case id == "" && st.Tail == TailTorn:
		st.Reason = "no leader; this node withholds its vote, because the end of its log was torn"
	case id == "":
		st.ReasonCode, st.Reason = ReasonNoLeader, "no leader"
		if slow := ri.slowVoters(); len(slow) > 0 {
			st.ReasonCode = ReasonSlowElection
			st.Reason += "; the election is waiting for a slow disk on " + strings.Join(slow, ", ")
		}
	case st.Introduction.Life == 0:
		st.Reason = "the leader has not started the cluster yet"
	case ri.fsm.restoring.Load():
		st.Reason = "a restore is in progress"
	case st.Leader.Client == "":
		st.Reason = "the leader's client address is not known yet"
	default:
		st.Ready = true
	}
}

func sortedBy[T any](list []T, name func(T) string) []T {
	slices.SortFunc(list, func(a, b T) int { return strings.Compare(name(a), name(b)) })
	return list
}

// Self returns this node's ID and its configured addresses.
func (r *Replica) Self() Member {
	self := r.opts.Self
	self.ID = r.opts.NodeID
	return self
}
