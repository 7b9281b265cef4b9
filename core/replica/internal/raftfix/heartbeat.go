package raftfix

import "github.com/hashicorp/raft"

// Bug (hashicorp/raft#695): raft's handler for heartbeats raises the term while the main loop runs. A leader
// then stores its next entry in the term of its successor, and takes the successor's entry with that index
// for a duplicate. From then on, the nodes have different states.

// SetHeartbeatHandler does nothing, so heartbeats go through the main loop.
func (t transport) SetHeartbeatHandler(handler func(raft.RPC)) {}

// IsHeartbeat reports whether a request is a heartbeat.
func IsHeartbeat(a *raft.AppendEntriesRequest) bool {
	return a.PrevLogEntry == 0 && len(a.Entries) == 0 && a.LeaderCommitIndex == 0
}

// AnswerHeartbeat answers a heartbeat of the leader that this node follows, and returns false for all other
// requests. Call it while the main loop is busy: it may wait for a slow disk, and the leader would step down.
// Raft needn't see the heartbeat, because it counts the request that keeps it busy as a sign of life.
func (r *Raft) AnswerHeartbeat(rpc raft.RPC) bool {
	a, ok := rpc.Command.(*raft.AppendEntriesRequest)
	if !ok || !IsHeartbeat(a) || r.State() != raft.Follower || r.CurrentTerm() != a.Term {
		return false
	}
	rpc.Respond(&raft.AppendEntriesResponse{Term: a.Term, Success: true}, nil)
	return true
}
