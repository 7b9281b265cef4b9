package raftfix

import (
	"bytes"

	"github.com/hashicorp/raft"
)

// Bug (hashicorp/raft#661): raft writes the term of a vote, and then the candidate. After a crash in between,
// the previous candidate has this node's vote in the new term, however old its log is.
//
// Raft also writes a new term before the vote in that term, which doubles the time of an election on a slow disk.
// So the write of a term includes the vote that raft is about to give.
//
// Invariant: such an early vote is the first in its term, and its candidate's log is as new as this node's. So it is
// safe to honor after a restart. Until then, raft doesn't see it, and decides by its own rules.

// The keys under which raft stores its term and its vote.
const (
	termKey          = "CurrentTerm"
	voteTermKey      = "LastVoteTerm"
	voteCandidateKey = "LastVoteCand"
)

// VoteSetter is a stable store that can store the current term and a vote in that term with one call.
type VoteSetter interface {
	SetVote(term uint64, candidate []byte) error
}

// SetVote stores the current term and a vote in it. Unless the store is a VoteSetter, that takes three writes. The term
// comes first, so that a new candidate with the old vote's term is harmless: raft rejects requests of older terms.
func SetVote(s raft.StableStore, term uint64, candidate []byte) error {
	if setter, ok := s.(VoteSetter); ok {
		return setter.SetVote(term, candidate)
	}
	if err := s.SetUint64([]byte(termKey), term); err != nil {
		return err
	}
	if err := s.Set([]byte(voteCandidateKey), candidate); err != nil {
		return err
	}
	return s.SetUint64([]byte(voteTermKey), term)
}

// vote is a vote, or a part of one.
type vote struct {
	term      uint64
	candidate []byte
}

// voteStore stores a vote with one write, which also has the term if that is new. Only raft's main loop uses it.
type voteStore struct {
	raft.StableStore
	r *Raft

	request raft.RequestVoteRequest // the last one that raft has begun to handle
	parts   vote                    // what raft has passed of its next vote; it does nothing between the two calls
	early   vote                    // stored with its term, but not given yet
}

// observe is the filter of a raft.Observer. Raft calls it before it handles a request for a vote.
func (s *voteStore) observe(o *raft.Observation) bool {
	if request, ok := o.Data.(raft.RequestVoteRequest); ok {
		s.request = request
	}
	return false
}

// GetUint64 returns a number. It hides an early vote.
func (s *voteStore) GetUint64(key []byte) (uint64, error) {
	if string(key) == voteTermKey && s.early.term != 0 {
		return 0, nil
	}
	return s.StableStore.GetUint64(key)
}

// Set stores a value.
func (s *voteStore) Set(key, value []byte) error {
	if string(key) != voteCandidateKey {
		return s.StableStore.Set(key, value)
	}
	s.parts.candidate = append([]byte{}, value...)
	return s.writeIfComplete()
}

// SetUint64 stores a number.
func (s *voteStore) SetUint64(key []byte, value uint64) error {
	switch string(key) {
	case termKey:
		return s.writeTerm(value)
	case voteTermKey:
		s.parts.term = value
		return s.writeIfComplete()
	}
	return s.StableStore.SetUint64(key, value)
}

func (s *voteStore) writeTerm(term uint64) error {
	setter, isSetter := s.StableStore.(VoteSetter)
	candidate := s.expectedCandidate(term)
	if !isSetter || candidate == nil {
		return s.StableStore.SetUint64([]byte(termKey), term)
	}
	if err := setter.SetVote(term, candidate); err != nil {
		return err
	}
	s.early = vote{term, candidate}
	return nil
}

// expectedCandidate returns who will get this node's vote in the term that raft is entering, or nil.
func (s *voteStore) expectedCandidate(term uint64) []byte {
	select {
	case <-s.r.started:
	default:
		return nil
	}
	if term <= s.r.CurrentTerm() {
		return nil
	}
	if s.r.State() == raft.Candidate { // except in its own election, raft becomes a follower before a new term
		return s.r.header.Addr
	}
	own := position{s.r.LastIndex(), s.r.LastTerm()}
	theirs := position{s.request.LastLogIndex, s.request.LastLogTerm}
	if s.request.Term != term || own.newerThan(theirs) {
		return nil
	}
	return s.request.Addr
}

func (s *voteStore) writeIfComplete() error {
	given, early := s.parts, s.early
	if given.term == 0 || given.candidate == nil {
		return nil
	}
	s.parts, s.early = vote{}, vote{}
	isStored := given.term == early.term && bytes.Equal(given.candidate, early.candidate)
	if isStored {
		return nil
	}
	return SetVote(s.StableStore, given.term, given.candidate)
}
