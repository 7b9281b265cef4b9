package replica

import (
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/wakeup"
)

const (
	// peerFresh is how long a member's last status is valid.
	peerFresh = 3 * time.Second
	// leaderReminder is after how many rounds the log repeats that there is no leader. The
	// first message comes after a sixth of them, because an election takes less.
	leaderReminder = 30
	// followerRounds is after how many rounds a node that doesn't serve requests the status
	// of the others. So every node, also a new leader, knows since when a member is down.
	followerRounds = 5
)

// Health is the health of a member, as another member sees it.
type Health string

// The states of a member's health.
const (
	Healthy       Health = "healthy"
	Behind        Health = "behind"         // reachable, but has not applied the newest log entries
	Draining      Health = "draining"       // votes, but must not become leader
	NotJoined     Health = "waiting"        // not in the cluster yet
	OutOfService  Health = "out_of_service" // stopped or removed; Why has the reason
	Diverged      Health = "diverged"       // its state differs from the majority's or this node's
	Unreachable   Health = "unreachable"
	HealthUnknown Health = "unknown" // no status requested yet
)

// peerState is what this node knows about another one.
type peerState struct {
	status  Status    // the last one received
	at      time.Time // when it was received
	err     error     // of the last request
	differs bool      // its state differed at the last comparison
	health  Health
	since   time.Time // when health last changed
}

// healthOf returns the health that follows from an answer. A healthy member has applied the
// log up to minApplied.
func healthOf(a answer, minApplied uint64) Health {
	switch {
	case a.err != nil:
		return Unreachable
	case a.status.Diverged:
		return Diverged
	case a.status.Role == Stopped || a.status.Role == Removed:
		return OutOfService
	case a.status.Tail != TailIntact, a.status.InDoubt:
		return Behind
	case a.status.Draining:
		return Draining
	case a.status.Role == Waiting:
		return NotJoined
	case a.status.Applied < minApplied:
		return Behind
	}
	return Healthy
}

// watchPeers regularly requests the status of the other members, because hashicorp/raft
// doesn't report how far they are. Promotions, removals, addresses and the comparison of
// states depend on it. The leader asks once a second, the others less often. No wait is longer
// than askPause, which peerFresh relies on.
func (ri *raftInstance) watchPeers() {
	rounds := wakeup.NewTicker(askPause)
	defer rounds.Stop()
	var minApplied uint64 // what this node had applied a round ago
	leaderless := 0       // rounds without a leader
	for round := 0; ; round++ {
		select {
		case <-rounds.C:
		case <-ri.stop:
			return
		}
		ri.compareStates() // again: a member may have been ahead of this node
		servers := ri.servers()
		if len(servers) > 0 {
			if err := ri.r.recordState(); err != nil { // for a node that was added
				ri.fail(err)
			}
		}
		if !ri.r.serving.Load() {
			leaderless = ri.logMissingLeader(leaderless)
			isUrgent := ri.reachMayHaveChanged()
			if len(servers) > 0 && !hasServer(servers, ri.r.opts.NodeID) {
				ri.askWhetherRemoved(servers)
			} else if isUrgent || round%followerRounds == 0 {
				minApplied = ri.ask(servers, minApplied)
			}
			continue
		}
		minApplied = ri.ask(servers, minApplied)
		ri.syncMembers()
		ri.provokeCheckpoints()
	}
}

// ask requests the status of the other members. It returns this node's applied index,
// which is minApplied for the next round.
func (ri *raftInstance) ask(servers []raft.Server, minApplied uint64) uint64 {
	applied := ri.raft.AppliedIndex()
	answers := ri.r.askAll(others(membersOf(servers), ri.r.opts.NodeID))
	for _, a := range answers {
		ri.r.recordAnswer(a, minApplied)
	}
	ri.yieldToSuccessor(answers)
	ri.compareStates()
	return applied
}

// otherMembers returns the IDs and raft addresses of the other members.
func (ri *raftInstance) otherMembers() []Member {
	return others(membersOf(ri.servers()), ri.r.opts.NodeID)
}

func membersOf(servers []raft.Server) (members []Member) {
	for _, s := range servers {
		members = append(members, Member{ID: string(s.ID), Raft: string(s.Address)})
	}
	return members
}

// logMissingLeader logs from time to time that there is no leader. It takes and returns the
// number of rounds without one.
func (ri *raftInstance) logMissingLeader(rounds int) int {
	_, id := ri.raft.LeaderWithID()
	if id != "" || ri.r.Status().Role == Waiting {
		return 0
	}
	if rounds%leaderReminder == leaderReminder/6 {
		ri.r.log.Warn("no leader: waiting for a majority of the voters")
	}
	return rounds + 1
}

// askWhetherRemoved asks the members whether this node was removed. That it is missing in
// its own configuration doesn't prove it: while a new node catches up, it sees older
// configurations. Raft can't find out either, because such a node starts no election.
func (ri *raftInstance) askWhetherRemoved(servers []raft.Server) {
	for _, a := range ri.r.askAll(membersOf(servers)) {
		if errors.Is(a.err, link.ErrRemoved) {
			ri.Removed()
			return
		}
	}
}

// recordAnswer updates what this node knows about a member. It logs without r.mu, because each heartbeat needs that lock.
func (r *Replica) recordAnswer(a answer, minApplied uint64) {
	wasReachable := r.updatePeer(a, minApplied)
	isReachable := a.err == nil
	if isReachable == wasReachable {
		return
	}
	if isReachable {
		r.log.Info("member is reachable again", "member", a.member.ID)
	} else {
		r.log.Warn("member is unreachable", "member", a.member.ID, "error", a.err)
	}
}

// updatePeer stores an answer, and reports whether the request before it had succeeded.
func (r *Replica) updatePeer(a answer, minApplied uint64) (wasReachable bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.peers[a.member.ID]
	wasReachable = s.err == nil
	now := time.Now()
	if s.err = a.err; a.err == nil {
		s.status, s.at = a.status, now
		r.alive.longest.raise(a.status.LongestLease) // this node may have skipped entries with a snapshot
	}
	health := healthOf(a, minApplied)
	if s.differs && s.status.State != nil {
		health = Diverged
	}
	if health != s.health {
		s.health, s.since = health, now
	}
	r.peers[a.member.ID] = s
	return wasReachable
}

// lastSeen returns what is known about a node, and whether its status is fresh.
func (r *Replica) lastSeen(id string) (peerState, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s, ok := r.peers[id]
	return s, ok && time.Since(s.at) < peerFresh
}

// isHealthy reports whether a node responds and has caught up. It may be draining.
func (r *Replica) isHealthy(id string) bool {
	s, fresh := r.lastSeen(id)
	return id == r.opts.NodeID || fresh && (s.health == Healthy || s.health == Draining)
}

// syncMembers updates the member list of the replicated state. It takes over the addresses
// that members report, and marks members as removed that raft's configuration no longer
// has: a leader may have failed in the middle of RemoveMember. It does nothing while
// another membership change is in progress.
func (ri *raftInstance) syncMembers() {
	select {
	case ri.r.changing <- struct{}{}:
	default:
		return
	}
	servers := ri.servers() // the current ones: they may have changed since the last round
	var commands []lock.Command
	ri.r.view(func(m *lock.Machine) {
		commands = ri.missingMembers(m)
		for _, s := range servers {
			p, fresh := ri.r.lastSeen(string(s.ID))
			want := lock.Member{ID: string(s.ID), Client: p.status.Self.Client, Admin: p.status.Self.Admin}
			if !fresh || want.Client == "" || checkMember(want) != nil {
				continue
			}
			if have, ok := memberOf(m, want.ID); !ok || have != want {
				commands = append(commands, lock.Command{Kind: lock.KindMember, Member: &want})
			}
		}
		for _, have := range m.Members() {
			if !have.Removed && !slices.ContainsFunc(servers, func(s raft.Server) bool { return string(s.ID) == have.ID }) {
				gone := lock.Member{ID: have.ID, Removed: true}
				commands = append(commands, lock.Command{Kind: lock.KindMember, Member: &gone})
			}
		}
	})
	var undecided atomic.Int32
	undecided.Store(int32(len(commands)) + 1)
	decided := func() {
		if undecided.Add(-1) == 0 {
			ri.r.endChange()
		}
	}
	defer decided()
	for _, c := range commands {
		// The next round repeats a failed command.
		ri.r.proposeCommand(c, func(lock.Result, error) { decided() })
	}
}

// missingMembers returns commands that add configured members to the machine if it doesn't
// have them, and update this node's own addresses.
func (ri *raftInstance) missingMembers(m *lock.Machine) []lock.Command {
	var commands []lock.Command
	servers := ri.servers()
	add := func(who Member) {
		want := lock.Member{ID: who.ID, Client: who.Client, Admin: who.Admin}
		commands = append(commands, lock.Command{Kind: lock.KindMember, Member: &want})
	}
	for _, who := range sorted(ri.r.opts.Members) {
		if _, known := memberOf(m, who.ID); !known && who.ID != ri.r.opts.NodeID && hasServer(servers, who.ID) {
			add(who)
		}
	}
	self := ri.r.opts.Self
	if have, known := memberOf(m, self.ID); self.Client != "" && hasServer(servers, self.ID) && (!known || have.Client != self.Client || have.Admin != self.Admin) {
		add(self)
	}
	return commands
}

func hasServer(servers []raft.Server, id string) bool {
	return slices.ContainsFunc(servers, func(s raft.Server) bool { return string(s.ID) == id })
}

// memberOf returns a member's record in the machine.
func memberOf(m *lock.Machine, id string) (lock.Member, bool) {
	list := m.Members()
	i, ok := slices.BinarySearchFunc(list, id, func(e lock.Member, id string) int { return strings.Compare(e.ID, id) })
	if !ok {
		return lock.Member{}, false
	}
	return list[i], true
}

// member returns a member's addresses from the replicated state, or else from this node's
// configuration.
func (r *Replica) member(id string) Member {
	who := Member{ID: id}
	for _, m := range r.opts.Members {
		if m.ID == id {
			who = m
		}
	}
	r.view(func(m *lock.Machine) {
		if rec, ok := memberOf(m, id); ok {
			who.Client, who.Admin = rec.Client, rec.Admin
		}
	})
	return who
}

// RemovedMembers returns the IDs of the nodes that were removed from the cluster, as far as this node knows.
func (r *Replica) RemovedMembers() (ids []string) {
	r.view(func(m *lock.Machine) {
		for _, rec := range m.Members() {
			if rec.Removed {
				ids = append(ids, rec.ID)
			}
		}
	})
	return ids
}

// IsRemoved reports whether a node was removed from the cluster, as far as this node knows.
func (r *Replica) IsRemoved(id string) (removed bool) {
	r.view(func(m *lock.Machine) {
		rec, ok := memberOf(m, id)
		removed = ok && rec.Removed
	})
	return removed
}
