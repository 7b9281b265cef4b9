package raftfix

import "github.com/hashicorp/raft"

// Bug (hashicorp/raft#661): raft writes the term of a vote, and then the candidate. After a crash in between,
// the previous candidate has this node's vote in the new term, however old its log is.

// The keys under which raft stores its vote.
const (
	voteTermKey      = "LastVoteTerm"
	voteCandidateKey = "LastVoteCand"
)

// VoteSetter is a stable store that can store a whole vote in one call.
type VoteSetter interface {
	SetVote(term uint64, candidate []byte) error
}

// SetVote stores a vote. Unless the store is a VoteSetter, that takes two writes, and the candidate comes first. A new
// candidate with an old term is harmless: raft has already stored its current term, and rejects requests of older ones.
func SetVote(s raft.StableStore, term uint64, candidate []byte) error {
	if setter, ok := s.(VoteSetter); ok {
		return setter.SetVote(term, candidate)
	}
	if err := s.Set([]byte(voteCandidateKey), candidate); err != nil {
		return err
	}
	return s.SetUint64([]byte(voteTermKey), term)
}

// voteStore waits for both parts of a vote, and stores them together. Raft does nothing between the two calls, and
// only its main loop makes them.
type voteStore struct {
	raft.StableStore
	term      uint64 // not written yet, or 0
	candidate []byte // not written yet, or nil
}

// Set stores a value.
func (s *voteStore) Set(key, value []byte) error {
	if string(key) != voteCandidateKey {
		return s.StableStore.Set(key, value)
	}
	s.candidate = append([]byte{}, value...)
	return s.writeIfComplete()
}

// SetUint64 stores a number.
func (s *voteStore) SetUint64(key []byte, value uint64) error {
	if string(key) != voteTermKey {
		return s.StableStore.SetUint64(key, value)
	}
	s.term = value
	return s.writeIfComplete()
}

func (s *voteStore) writeIfComplete() error {
	term, candidate := s.term, s.candidate
	if term == 0 || candidate == nil {
		return nil
	}
	s.term, s.candidate = 0, nil
	return SetVote(s.StableStore, term, candidate)
}
