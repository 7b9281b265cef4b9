package replica

import (
	"cmp"
	"slices"

	"github.com/hashicorp/raft"
)

// This file helps to elect a leader while the nodes have different configurations.

// newerLog reports whether a node's log is newer than another's.
func newerLog(a, than Status) bool {
	return cmp.Or(cmp.Compare(a.LastTerm, than.LastTerm), cmp.Compare(a.Last, than.Last)) > 0
}

// halfRemoved reports whether this node has its own removal, and most of the remaining voters lack it.
func (ri *raftInstance) halfRemoved(own Status, answers []answer) bool {
	self, lacking := ri.r.opts.NodeID, 0
	for _, a := range answers {
		if a.err == nil && ri.votes(a.member.ID) && newerLog(own, a.status) && slices.Contains(a.status.Voters, self) {
			lacking++
		}
	}
	return !hasServer(ri.servers(), self) && 2*lacking > len(own.Voters)
}

// noteCandidate remembers who has last asked for a pre-vote. This node's configuration may not have it.
func (ri *raftInstance) noteCandidate(h raft.RPCHeader) {
	ri.ballots.candidate.Store(&Member{ID: string(h.ID), Raft: string(h.Addr)})
}

// neededForRecovery reports whether the last candidate is recovering, and has a newer configuration in which
// this node votes. With its outdated one, this node can't tell whether the intact voters are a quorum.
func (ri *raftInstance) neededForRecovery() (candidate Status, needed bool) {
	member := ri.ballots.candidate.Swap(nil)
	if member == nil {
		return Status{}, false
	}
	a, own := ri.r.askAll([]Member{*member})[0], ri.r.Status()
	if a.err != nil || a.status.Tail != TailRecovering {
		return Status{}, false
	}
	leaderless := a.status.Leader.ID == "" && own.Leader.ID == ""
	outdated := len(own.Voters) > 0 && newerLog(a.status, own) && !slices.Equal(a.status.Voters, own.Voters)
	return a.status, leaderless && outdated && slices.Contains(a.status.Voters, ri.r.opts.NodeID)
}
