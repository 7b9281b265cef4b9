package raftfix

import "github.com/hashicorp/raft"

// Bug: raft tells candidates apart by the addresses that they give for themselves. It stores a vote by that address,
// and grants it again to any request with the same one. Nodes that know only a wildcard address all give the same, so
// two of them can win one term.
//
// Raft's other uses of a node's own address decide less: a follower rejects candidates while it has a leader with
// another address. Replication, commits and the counting of votes go by IDs.

// byID returns a header whose address stands for the sender alone. No network address has a space.
func byID(h raft.RPCHeader) raft.RPCHeader {
	h.Addr = append([]byte("node "), h.ID...)
	return h
}

// voteByID returns the request for a vote that raft must see, whichever version has sent it.
func (r *Raft) voteByID(q raft.RequestVoteRequest) *raft.RequestVoteRequest {
	_, leader := r.LeaderWithID()
	if leader != "" && string(q.ID) == string(leader) {
		q.LeadershipTransfer = true // only skips the check that no other node leads
	}
	q.RPCHeader = byID(q.RPCHeader)
	return &q
}

// preVoteByID is voteByID for a pre-vote, which stores nothing.
func (r *Raft) preVoteByID(q raft.RequestPreVoteRequest) *raft.RequestPreVoteRequest {
	address, leader := r.LeaderWithID()
	q.RPCHeader = byID(q.RPCHeader)
	if leader != "" && string(q.ID) == string(leader) {
		q.Addr = []byte(address)
	}
	return &q
}

// RequestVote asks for a vote that an older version stores by this node's ID, too.
func (t transport) RequestVote(id raft.ServerID, a raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	q := *args
	q.RPCHeader = byID(q.RPCHeader)
	return t.Transport.RequestVote(id, a, &q, resp)
}

// RequestPreVote asks whether the node would vote for this one.
func (t transport) RequestPreVote(id raft.ServerID, a raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	if err := t.r.forgetStaleLeader(args); err != nil {
		return err
	}
	q := *args
	q.RPCHeader = t.r.dialable(q.RPCHeader)
	return t.Transport.RequestPreVote(id, a, &q, resp)
}

// dialable returns this node's header with the address that the configuration has for it. A receiver that doesn't know
// this node dials that address.
func (r *Raft) dialable(h raft.RPCHeader) raft.RPCHeader {
	<-r.started
	for _, s := range r.GetConfiguration().Configuration().Servers {
		if string(s.ID) == string(h.ID) && string(s.Address) != string(h.Addr) {
			h.Addr = []byte(s.Address)
		}
	}
	return h
}
