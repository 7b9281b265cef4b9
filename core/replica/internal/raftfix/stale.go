package raftfix

import (
	"errors"

	"github.com/hashicorp/raft"
)

// Bug: the target of a transfer stays a candidate when a leader of its own term calls, but records that leader.
// Only a follower forgets a silent leader. If the leader fails before the election times out, the candidate
// rejects all other candidates forever, even if its own log is too old to win.

var errStaleLeader = errors.New("election abandoned: the candidate had a stale leader")

// forgetStaleLeader makes a candidate that has a leader a follower without one, and then returns an error. Call it
// for each outgoing pre-vote, so that no candidate keeps a leader for longer than one election.
func (r *Raft) forgetStaleLeader(preVote *raft.RequestPreVoteRequest) error {
	<-r.started
	_, leader := r.LeaderWithID()
	if leader == "" || r.State() != raft.Candidate {
		return nil
	}

	// That is the term before the election. So it raises no term, and raft rejects it if this node has won meanwhile.
	if err := r.followNobody(preVote.Term - 1); err != nil {
		return err
	}
	return errStaleLeader
}
