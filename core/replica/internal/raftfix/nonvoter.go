package raftfix

import (
	"slices"

	"github.com/hashicorp/raft"
)

// Bug: a late request to take over the leadership makes even a non-voter start an election. Nodes with another
// configuration may elect it. During a recovery, such a leader lacks the entry that raises the tokens.

// passTimeoutNow passes a request to start an election to raft, if this node is a voter.
func (r *Raft) passTimeoutNow(rpc raft.RPC) {
	voter := slices.ContainsFunc(r.GetConfiguration().Configuration().Servers, func(s raft.Server) bool {
		return s.ID == raft.ServerID(r.header.ID) && s.Suffrage == raft.Voter
	})
	if !voter {
		rpc.Respond(nil, raft.ErrNotVoter)
		return
	}
	r.pass(rpc)
}
