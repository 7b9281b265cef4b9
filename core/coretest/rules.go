package coretest

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync"

	"github.com/hashicorp/raft"
)

// maxSameSnapshot is how often a leader may successfully send one snapshot to one node.
const maxSameSnapshot = 10

// rules checks raft's messages and writes. A broken rule shows a bug at once. Before clients notice it,
// several more faults must usually coincide.
type rules struct {
	mu        sync.Mutex
	leaders   map[uint64]string // by term
	campaigns map[campaign]bool
	commands  map[position][]byte
	snapshots map[sentSnapshot]int
	voters    map[string][]string // the voters of every configuration so far, by its encoding
	terms     map[uint64]uint64   // the highest of each index
	broken    []error
}

// position identifies an entry.
type position struct{ index, term uint64 }

type campaign struct {
	term      uint64
	candidate string // as raft stores it
}

type sentSnapshot struct {
	to          string
	index, term uint64
}

// reset starts over, for a new cluster.
func (r *rules) reset() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.leaders, r.campaigns, r.commands = map[uint64]string{}, map[campaign]bool{}, map[position][]byte{}
	r.snapshots, r.voters, r.terms = map[sentSnapshot]int{}, map[string][]string{}, map[uint64]uint64{}
}

// rewind lets terms and indexes be used again.
func (r *rules) rewind() {
	r.mu.Lock()
	defer r.mu.Unlock()
	clear(r.leaders)
	clear(r.commands)
	clear(r.snapshots)
}

func (r *rules) violation(format string, args ...any) {
	if len(r.broken) < maxViolations {
		r.broken = append(r.broken, fmt.Errorf(format, args...))
	}
}

// report records a violation that was found elsewhere.
func (r *rules) report(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.violation(format, args...)
}

func (r *rules) err() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return errors.Join(r.broken...)
}

// sent checks a request.
func (r *rules) sent(from string, request any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch q := request.(type) {
	case *raft.RequestVoteRequest:
		r.campaigns[campaign{q.Term, string(q.Addr)}] = true
	case *raft.AppendEntriesRequest:
		if other, ok := r.leaders[q.Term]; ok && other != from {
			r.violation("%s and %s both lead in term %d", other, from, q.Term)
		}
		r.leaders[q.Term] = from
		if n := len(q.Entries); n > 0 && q.Entries[n-1].Term > q.Term {
			r.violation("%s sends an entry of term %d as the leader of term %d", from, q.Entries[n-1].Term, q.Term)
		}
	}
}

// installed checks that a leader gets further after a node has accepted its snapshot.
func (r *rules) installed(to string, q *raft.InstallSnapshotRequest) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := sentSnapshot{to, q.LastLogIndex, q.Term}
	if r.snapshots[s]++; r.snapshots[s] == maxSameSnapshot {
		r.violation("%s gets the snapshot of entry %d again and again", to, s.index)
	}
}

// stored checks that index and term identify a command, and records configurations.
func (r *rules) stored(l *raft.Log) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.terms[l.Index] = max(r.terms[l.Index], l.Term)
	switch at := (position{l.Index, l.Term}); l.Type {
	case raft.LogCommand:
		if other, ok := r.commands[at]; ok && !bytes.Equal(other, l.Data) {
			r.violation("there are two entries with index %d and term %d", l.Index, l.Term)
		}
		r.commands[at] = l.Data
	case raft.LogConfiguration:
		r.voters[string(l.Data)] = votersOf(raft.DecodeConfiguration(l.Data))
	}
}

func votersOf(c raft.Configuration) (voters []string) {
	for _, s := range c.Servers {
		if s.Suffrage == raft.Voter {
			voters = append(voters, string(s.ID))
		}
	}
	return voters
}

// replaced reports whether a node has stored an entry of a later term at an index.
func (r *rules) replaced(at position) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.terms[at.index] > at.term
}

func (r *rules) configurations() map[string][]string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return maps.Clone(r.voters)
}

// opened checks that a node starts with no vote in its current term that nobody has asked for.
func (r *rules) opened(node string, s raft.StableStore) {
	term, _ := s.GetUint64([]byte("CurrentTerm")) // missing values are zero
	voted, _ := s.GetUint64([]byte("LastVoteTerm"))
	candidate, _ := s.Get([]byte("LastVoteCand"))
	r.mu.Lock()
	defer r.mu.Unlock()
	if c := string(candidate); voted == term && c != "" && nameIn(c) != nameIn(node) && !r.campaigns[campaign{term, c}] {
		r.violation("%s has a vote for %s in term %d, in which that was no candidate", node, c, term)
	}
}

// nameIn returns the name of the node that has or had an address.
func nameIn(address string) string { return address[:max(0, strings.IndexAny(address, ".:"))] }

// events counts what has happened in a cluster, to show what a campaign has covered.
type events struct {
	mu     sync.Mutex
	counts map[string]int
}

func (e *events) count(what string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.counts == nil {
		e.counts = make(map[string]int)
	}
	e.counts[what]++
}

func (e *events) all() map[string]int {
	e.mu.Lock()
	defer e.mu.Unlock()
	return maps.Clone(e.counts)
}
