package raftfix

import "github.com/hashicorp/raft"

// Bug: a follower applies its whole log up to the commit index of a request, even behind the entries that
// the request covers. A former leader may have entries there that were never committed.

// limitCommit limits the commit index of a request to the entries that it covers.
func limitCommit(a *raft.AppendEntriesRequest) {
	a.LeaderCommitIndex = min(a.LeaderCommitIndex, lastOf(a).index)
}
