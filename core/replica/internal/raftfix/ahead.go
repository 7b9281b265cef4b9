package raftfix

import "github.com/hashicorp/raft"

// Bug: a leader steps down for a reply with a higher term, but doesn't adopt that term. Candidates learn it only from
// a voter that answers them in time. So any other member that is far ahead deposes one leader for each term in between.

// adoptTerm makes this node a follower in the term of a reply, unless its next election reaches that term anyway.
func (r *Raft) adoptTerm(reply *raft.AppendEntriesResponse) error {
	if reply.Term <= r.CurrentTerm()+1 {
		return nil
	}
	return r.followNobody(reply.Term)
}
