package raftfix

import (
	"fmt"
	"slices"
	"testing"

	"github.com/hashicorp/raft"
)

// votingStore is a VoteSetter, like the real store. It records its writes.
type votingStore struct {
	*store
	writes []string
	onVote func() // called before a vote is stored; may be nil
}

func (s *votingStore) SetUint64(key []byte, value uint64) error {
	s.writes = append(s.writes, fmt.Sprint("term ", value))
	return s.store.SetUint64(key, value)
}

func (s *votingStore) SetVote(term uint64, candidate []byte) error {
	if s.onVote != nil {
		s.onVote()
	}
	s.writes = append(s.writes, fmt.Sprintf("term %d for %s", term, candidate))
	return SetVote(s.store, term, candidate)
}

// withVoter runs a test on a node that has a votingStore, and whose log ends with entry 5 of term 2.
func withVoter(t *testing.T, do func(t *testing.T, n *node, s *votingStore)) {
	withNode(t, func(t *testing.T, n *node) {
		s := &votingStore{store: n.store}
		n.stable = s
		must(t, n.restart())
		n.mustAppend(start, position{5, 2}, 0)
		s.writes = nil
		do(t, n, s)
	})
}

func (s *votingStore) want(t *testing.T, writes ...string) {
	t.Helper()
	if !slices.Equal(s.writes, writes) {
		t.Errorf("got the writes %q, want %q", s.writes, writes)
	}
}

func TestATermAndItsVoteShareOneWrite(t *testing.T) {
	withVoter(t, func(t *testing.T, n *node, s *votingStore) {
		s.onVote = func() {
			if n.CurrentTerm() != 2 {
				t.Error("the node is in the term before it has stored it")
			}
		}
		if !n.votes("c", 3, position{5, 2}) || n.votes("b", 3, position{5, 2}) {
			t.Error("want a vote for the first candidate only")
		}
		s.want(t, "term 3 for node c")

		must(t, n.restart())
		if n.CurrentTerm() != 3 || n.votes("b", 3, position{5, 2}) || !n.votes("c", 3, position{5, 2}) {
			t.Error("the node has forgotten its term or its vote")
		}
	})
}

func TestACandidateStoresItsTermAndItsVoteInOneWrite(t *testing.T) {
	withVoter(t, func(t *testing.T, n *node, s *votingStore) {
		n.elect()
		s.want(t, "term 3 for a")

		must(t, n.restart())
		if n.votes("b", 3, position{9, 3}) {
			t.Error("the node votes twice in a term")
		}
	})
}

// Raft grants a stored vote again without comparing the logs.
func TestACandidateWithAnOlderLogGetsNoEarlyVote(t *testing.T) {
	for _, older := range []position{{4, 2}, {9, 1}} {
		withVoter(t, func(t *testing.T, n *node, s *votingStore) {
			before := n.votes("c", 3, older)
			s.want(t, "term 3")
			must(t, n.restart())
			if before || n.votes("c", 3, older) {
				t.Errorf("a log that ends at %v got the vote", older)
			}
			if !n.votes("b", 3, position{5, 2}) {
				t.Error("the next candidate got no vote")
			}
		})
	}
}

// The node rejects a candidate because it has a leader, and then enters that term for another reason.
func TestAnEarlyVoteThatWasNotGivenBindsNobody(t *testing.T) {
	withVoter(t, func(t *testing.T, n *node, s *votingStore) {
		request := &raft.RequestVoteRequest{RPCHeader: from("c"), Term: 3, LastLogIndex: 5, LastLogTerm: 2}
		if accepted(n.send(request, nil)) {
			t.Fatal("the node votes although it has a leader")
		}
		must(t, n.followNobody(3))
		if !n.votes("b", 3, position{5, 2}) || n.votes("c", 3, position{5, 2}) {
			t.Error("want a vote for the first candidate that raft accepts")
		}
		s.want(t, "term 3 for node c", "term 3 for node b")

		must(t, n.restart())
		if n.votes("c", 3, position{5, 2}) {
			t.Error("the node votes twice in a term")
		}
	})
}

func TestAnEarlyVoteConsidersEntriesThatArrivedAfterTheRequest(t *testing.T) {
	withVoter(t, func(t *testing.T, n *node, s *votingStore) {
		n.send(&raft.RequestVoteRequest{RPCHeader: from("c"), Term: 3, LastLogIndex: 5, LastLogTerm: 2}, nil)
		n.mustAppend(position{5, 2}, position{6, 2}, 0)
		s.writes = nil
		must(t, n.followNobody(3))
		s.want(t, "term 3")
	})
}

func TestARequestOfAnotherTermGetsNoEarlyVote(t *testing.T) {
	withVoter(t, func(t *testing.T, n *node, s *votingStore) {
		n.send(&raft.RequestVoteRequest{RPCHeader: from("c"), Term: 3, LastLogIndex: 5, LastLogTerm: 2}, nil)
		must(t, n.followNobody(4))
		s.want(t, "term 4")
	})
}
