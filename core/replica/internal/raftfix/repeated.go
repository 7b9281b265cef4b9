package raftfix

import "github.com/hashicorp/raft"

// Bug: a follower looks for the entry before a request only in its log, although it may be in its snapshot.
// If the answer to the first entries after a snapshot is lost, the follower rejects their repetition. The
// leader then sends the snapshot again and again.

// skipSnapshot returns a request without the part that this node's snapshot covers. That part is committed,
// so it matches the leader's log. The result names no previous entry, and raft looks for none. A request
// that contradicts the snapshot stays as it is.
func skipSnapshot(a *raft.AppendEntriesRequest, snapshot position) (_ *raft.AppendEntriesRequest, fits bool) {
	if a.PrevLogEntry > snapshot.index || IsHeartbeat(a) {
		return a, true
	}
	n := min(snapshot.index-a.PrevLogEntry, uint64(len(a.Entries)))
	covered, rest := *a, *a
	covered.Entries, rest.Entries = a.Entries[:n], a.Entries[n:]
	last := lastOf(&covered)
	if last.term > snapshot.term || last.index == snapshot.index && last.term != snapshot.term {
		return a, false
	}
	rest.PrevLogEntry, rest.PrevLogTerm = 0, 0
	return &rest, true
}
