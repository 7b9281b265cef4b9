package raftfix

import (
	"slices"

	"github.com/hashicorp/raft"
)

// Bug: a node votes only for the voters of its own configuration, even if that is outdated. If it has missed
// the promotion of the nodes that have the newest log, nobody can be elected, and so it never catches up.
//
// The check only keeps removed nodes from disturbing. Safety rests on one vote in a term, the comparison of
// the logs, and a majority of the candidate's configuration.

// vouch returns the header with which raft must see a request for a vote or pre-vote. A candidate with a newer
// log than this node's gets the ID of a voter. Raft uses the ID only for that check, and votes for the address.
func (r *Raft) vouch(h raft.RPCHeader, last position) raft.RPCHeader {
	servers := r.GetConfiguration().Configuration().Servers
	i := slices.IndexFunc(servers, func(s raft.Server) bool { return s.Suffrage == raft.Voter })
	if i >= 0 && last.newerThan(position{r.LastIndex(), r.LastTerm()}) {
		h.ID = []byte(servers[i].ID)
	}
	return h
}

func (p position) newerThan(q position) bool {
	return p.term > q.term || p.term == q.term && p.index > q.index
}
