package raftfix

// Bug: after a pause of up to 10 s, a former leader's replication sends one more request in its old term.
// It reads the log as it is now, and the new leader may be replacing that meanwhile. A follower that is
// still in the old term then accepts a mix of both logs, or entries of a term that it doesn't know.

// deposed reports whether the term of a request is over. Raft raises its term before it replaces entries.
// So if the term is not over, the request was made from the log of that term.
func (r *Raft) deposed(term uint64) bool {
	<-r.started
	return r.CurrentTerm() != term
}
