package replica

import (
	"errors"
	"time"

	"github.com/hashicorp/raft"
)

// Stats has the figures about raft for metrics.
type Stats struct {
	State     Role // Follower, Candidate, Leader or Stopped; a non-voter is a Follower
	HasLeader bool // this node knows the leader
	Serving   bool
	Term      uint64

	RecordsLost bool // see Status.LostData and Status.LostAt

	Last, Commit, Applied uint64 // log indexes

	Members, Voters int // in the newest configuration that the node knows
	HealthyVoters   int // voters that respond and have caught up; 0 if this node does not serve
	Diverged        int // members whose state is known to differ, including this node
	Quorum          int // voters that must store an entry; 0 without voters

	LastContact   time.Duration // since the leader's last message, or since raft started; 0 on the leader and without raft
	HeardLeader   time.Time     // when another leader last sent a message, or this node voted or stepped down; zero for never
	LeaderChanges uint64        // how often this node has learned of a new leader since the process started
	SavedAt       int64         // Unix time at which this node last sent a snapshot, whether or not that was stored; 0 for never
	Peers         []PeerLag     // other members that have responded at least once; nil if this node does not serve
}

// PeerLag is how far another member is behind this node.
type PeerLag struct {
	ID  string
	Lag uint64 // entries, from the member's last status, which can be old
}

// Stats returns the current figures. It is cheap: it contacts no other node and doesn't
// lock the machine.
func (r *Replica) Stats() Stats {
	st := Stats{State: Stopped, LeaderChanges: r.leaderChanges.Load(), SavedAt: r.saved.Load()}
	r.mu.Lock()
	ri := r.instance
	f := r.fsm.Load()
	st.RecordsLost = r.hasLostData() || f != nil && f.lost.Load()
	if errors.Is(r.outage, errDiverged) {
		st.Diverged = 1
	}
	r.mu.Unlock()
	if ri == nil {
		return st
	}
	ri.count(&st)
	return st
}

func (ri *raftInstance) count(st *Stats) {
	_, leader := ri.raft.LeaderWithID()
	st.HasLeader = leader != ""
	st.Term = ri.raft.CurrentTerm()
	st.Last, st.Commit, st.Applied = ri.indexes()
	st.State = roles[ri.raft.State()]
	st.Serving = st.State == Leader && ri.r.serving.Load()
	st.HeardLeader = ri.raft.LastContact()
	if st.State == Follower || st.State == Candidate {
		last := st.HeardLeader
		if last.IsZero() {
			last = ri.began
		}
		st.LastContact = time.Since(last)
	}
	for _, s := range ri.servers() {
		st.Members++
		if p, _ := ri.r.lastSeen(string(s.ID)); p.health == Diverged {
			st.Diverged++
		}
		if s.Suffrage == raft.Voter {
			st.Voters++
			if st.Serving && ri.r.isHealthy(string(s.ID)) {
				st.HealthyVoters++
			}
		}
		if st.Serving {
			ri.addLag(st, string(s.ID))
		}
	}
	if st.Voters > 0 {
		st.Quorum = st.Voters/2 + 1
	}
}

// addLag adds a member to st.Peers if its position in the log is known.
func (ri *raftInstance) addLag(st *Stats, id string) {
	s, _ := ri.r.lastSeen(id)
	if lag, isKnown := s.lagBehind(st.Applied); isKnown {
		st.Peers = append(st.Peers, PeerLag{ID: id, Lag: lag})
	}
}

// lagBehind returns by how many entries a member is behind an index. That is unknown for this node, for a member that has
// never responded, and for one that is still opening its log.
func (s *peerState) lagBehind(index uint64) (entries uint64, isKnown bool) {
	if s.at.IsZero() || s.status.Starting {
		return 0, false
	}
	position := s.status.Applied
	if s.status.Commit == 0 { // it has restarted, and applies its stored entries as soon as the leader contacts it
		position = max(position, s.status.Last)
	}
	return index - min(position, index), true
}

var roles = map[raft.RaftState]Role{
	raft.Follower: Follower, raft.Candidate: Candidate, raft.Leader: Leader, raft.Shutdown: Stopped,
}
