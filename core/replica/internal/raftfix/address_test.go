package raftfix

import (
	"testing"

	"github.com/hashicorp/raft"
)

func fromWildcard(id string) raft.RPCHeader {
	h := from(id)
	h.Addr = []byte("[::]:5226")
	return h
}

func (n *node) votesForWildcard(id string, term uint64) bool {
	return accepted(n.send(&raft.RequestVoteRequest{RPCHeader: fromWildcard(id), Term: term, LastLogIndex: 1, LastLogTerm: 1}, nil))
}

func (n *node) preVotesForWildcard(id string, term uint64) bool {
	answer := <-n.send(&raft.RequestPreVoteRequest{RPCHeader: fromWildcard(id), Term: term, LastLogIndex: 1, LastLogTerm: 1}, nil)
	return answer.Response.(*raft.RequestPreVoteResponse).Granted
}

func TestVoteBelongsToOneNodeWhateverItsAddress(t *testing.T) {
	withNode(t, func(t *testing.T, n *node) {
		if !n.votesForWildcard("b", 2) {
			t.Fatal("the first candidate got no vote")
		}
		must(t, n.restart())
		if n.votesForWildcard("c", 2) {
			t.Error("two candidates got the vote of one term")
		}
		if !n.votesForWildcard("b", 2) {
			t.Error("the repeated request was rejected")
		}
	})
}

func TestOnlyTheLeaderMayCampaignWhileItLeads(t *testing.T) {
	withNode(t, func(t *testing.T, n *node) {
		n.send(&raft.AppendEntriesRequest{RPCHeader: fromWildcard("b"), Term: 1, PrevLogEntry: 1, PrevLogTerm: 1}, nil)
		if n.preVotesForWildcard("c", 2) || n.votesForWildcard("c", 2) {
			t.Error("another node passed for the leader")
		}
		if !n.preVotesForWildcard("b", 2) || !n.votesForWildcard("b", 2) {
			t.Error("the leader was rejected")
		}
	})
}

// askedBy records the addresses that candidates give.
type askedBy struct {
	Transport
	addresses []string
}

func (a *askedBy) RequestVote(_ raft.ServerID, _ raft.ServerAddress, q *raft.RequestVoteRequest, _ *raft.RequestVoteResponse) error {
	a.addresses = append(a.addresses, string(q.Addr))
	return nil
}

func (a *askedBy) RequestPreVote(_ raft.ServerID, _ raft.ServerAddress, q *raft.RequestPreVoteRequest, _ *raft.RequestPreVoteResponse) error {
	a.addresses = append(a.addresses, string(q.Addr))
	return nil
}

func TestOlderVotersCanTellCandidatesApart(t *testing.T) {
	withNode(t, func(t *testing.T, n *node) {
		voter := &askedBy{}
		for _, id := range []string{"a", "b"} {
			must(t, transport{voter, n.Raft}.RequestVote("c", "c", &raft.RequestVoteRequest{RPCHeader: fromWildcard(id)}, nil))
		}
		must(t, transport{voter, n.Raft}.RequestPreVote("c", "c", &raft.RequestPreVoteRequest{RPCHeader: fromWildcard("a")}, nil))
		if got := voter.addresses; got[0] == got[1] || got[2] != string(members.Servers[0].Address) {
			t.Errorf("got the addresses %q", got)
		}
	})
}
