package raftfix

import "github.com/hashicorp/raft"

// Bug: followers learn of a commit only with the next entry, or after CommitTimeout. A leader that waits for them to
// apply an entry must either wait that long, or spend a sync on another entry.

// AnnounceCommit tells a member that an entry is committed, and blocks until it has answered. It does nothing unless
// this node leads in the entry's term, has committed the entry, and knows that the member has it.
// If the request fails, raft tells the member later.
func (r *Raft) AnnounceCommit(id raft.ServerID, a raft.ServerAddress, index, term uint64) {
	hasEntry := r.transfer.has(id, index, term) // only the leader of a term has acknowledgments in it
	if !hasEntry || r.CommitIndex() < index {
		return
	}
	request := &raft.AppendEntriesRequest{
		RPCHeader: r.dialable(r.header), Term: term, PrevLogEntry: index, PrevLogTerm: term, LeaderCommitIndex: index,
	}
	if r.State() == raft.Leader && !r.deposed(term) {
		_ = r.transport.AppendEntries(id, a, request, &raft.AppendEntriesResponse{})
	}
}
