package replica

import (
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/link"
)

// A recovery is for a cluster whose other members are gone. So it first asks them.

// ErrAlive means that the members which a recovery leaves out may still grant locks.
var ErrAlive = errors.New("nodes that the peers file leaves out still run")

// omittedMembers returns the known members that a recovery leaves out or moves to another address.
func (r *Replica) omittedMembers(stores *Stores, planned []raft.Server) ([]Member, error) {
	servers, err := newestServers(stores)
	if err != nil {
		return nil, fmt.Errorf("find the members: %w", err)
	}
	var omitted []Member
	listed := membersOf(planned)
	for _, m := range slices.Concat(membersOf(servers), r.opts.Members) {
		m = Member{ID: m.ID, Raft: m.Raft}
		if !slices.Contains(listed, m) && !slices.Contains(omitted, m) {
			omitted = append(omitted, m)
		}
	}
	return omitted, nil
}

// newestServers returns the newest configuration in the stores.
func newestServers(stores *Stores) (servers []raft.Server, err error) {
	snapshots, err := stores.Snapshots.List()
	if err != nil {
		return nil, err
	}
	if len(snapshots) > 0 {
		servers = snapshots[0].Configuration.Servers
	}
	err = searchBackward(stores.Log, func(entry *raft.Log) bool {
		if entry.Type == raft.LogConfiguration {
			servers = raft.DecodeConfiguration(entry.Data).Servers
		}
		return entry.Type == raft.LogConfiguration
	})
	return servers, err
}

// checkGone returns ErrAlive if the omitted members have a leader, or could elect one.
func (r *Replica) checkGone(omitted []Member, planned []raft.Server) error {
	if r.opts.Ask == nil {
		return nil
	}
	answers := r.askAll(omitted)
	for _, a := range answers {
		stranger, refused := errors.AsType[*strangerError](a.err)
		switch {
		case refused && !r.Identity().Supersedes(stranger.Identity):
			return fmt.Errorf("%w: node %s %s", ErrAlive, a.member.ID, stranger.Relation(r.Identity()))
		case errors.Is(a.err, link.ErrRemoved):
			return fmt.Errorf("%w: node %s reports that this node was removed", ErrAlive, a.member.ID)
		case errors.Is(a.err, link.ErrTooOld):
			return fmt.Errorf("%w: node %s is too old to say whether it has a leader", ErrAlive, a.member.ID)
		case r.hasLeader(a, planned):
			return fmt.Errorf("%w: node %s reports that %s is the leader", ErrAlive, a.member.ID, a.status.Leader.ID)
		case majorityRuns(a.status.Voters, answers):
			return fmt.Errorf("%w: node %s and a majority of its voters are up, and can elect a leader", ErrAlive, a.member.ID)
		}
	}
	return nil
}

// hasLeader reports whether an omitted member has a leader. A listed one may have just been stopped for the recovery,
// so that must confirm it.
func (r *Replica) hasLeader(a answer, planned []raft.Server) bool {
	leader := a.status.Leader
	if leader.ID == "" {
		return false
	}
	if leader.ID == a.member.ID || !hasServer(planned, leader.ID) {
		return true
	}
	return r.askAll([]Member{leader})[0].status.Role == Leader
}

// majorityRuns reports whether most voters have answered, and run raft.
func majorityRuns(voters []string, answers []answer) bool {
	running := 0
	for _, id := range voters {
		runs := func(a answer) bool { return a.err == nil && a.member.ID == id && len(a.status.Voters) > 0 }
		if slices.ContainsFunc(answers, runs) {
			running++
		}
	}
	return 2*running > len(voters)
}
