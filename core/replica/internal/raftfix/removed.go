package raftfix

import "github.com/hashicorp/raft"

// Bug: a former leader that has stored its own removal starts no election, even if no other node has that
// entry. The others may still need its vote, which it refuses because their logs are older.

// Campaign starts an election although this node is not a voter. Its own vote doesn't count. A leader steps
// down when it commits its removal, and never later. If it had committed that before, and the others have lost
// the entry, the caller must end its leadership.
func (r *Raft) Campaign() {
	select {
	case r.inbox <- raft.RPC{Command: &raft.TimeoutNowRequest{RPCHeader: r.header}, RespChan: make(chan raft.RPCResponse, 1)}:
	default: // raft is busy, so the caller's reason may be outdated
	}
}
