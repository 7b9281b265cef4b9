// Package local takes the place of Raft in a server that keeps its locks only in memory. Its Proposer implements service.Proposer
// by applying each log entry to the lock table immediately.
package local

import (
	"iter"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// epoch never changes, because a single server is always the leader.
const epoch = 1

// Proposer applies entries to its own lock.Machine. It is not safe for concurrent use; core/service
// calls it with its lock held.
type Proposer struct {
	machine *lock.Machine
	outcome lock.Outcome
}

// New returns a proposer whose first grant has the given token. A server passes its start time in
// Unix microseconds. So its tokens are greater than those of the previous process, unless the clock
// was set back (docs/internals/PROTOCOL.md, section 3).
func New(first uint64) *Proposer {
	p := &Proposer{machine: lock.New()}
	level := []lock.Command{{Kind: lock.KindLevel, Level: lock.Level}}
	p.machine.Apply(&lock.Entry{First: max(first, 1), Commands: level}, &p.outcome) // token 0 is never granted
	return p
}

// Propose applies the entry. It always returns true, because the outcome is known at once. The
// outcome is valid until the next call.
func (p *Proposer) Propose(e *lock.Entry) (*lock.Outcome, bool) {
	e.Epoch = epoch
	p.machine.Apply(e, &p.outcome)
	return &p.outcome, true
}

// Current returns the key's grant at the given elapsed time.
func (p *Proposer) Current(key string, at time.Duration) (g lock.Grant, ok bool) {
	g, ok = p.machine.Current(key)
	if ok && g.Deadline <= at {
		return lock.Grant{}, false
	}
	return g, ok
}

// Len returns the number of keys that have a grant.
func (p *Proposer) Len() int { return p.machine.Len() }

// Keys returns the keys that have a grant, in no order. Entries may be proposed during the
// iteration.
func (p *Proposer) Keys() iter.Seq[string] { return p.machine.Keys() }

// Oldest returns the keys with the oldest grants, oldest first, at most limit.
func (p *Proposer) Oldest(limit int) []string { return p.machine.Oldest(limit) }

// NextDeadline returns the elapsed time at which the next lease expires.
func (p *Proposer) NextDeadline() (time.Duration, bool) { return p.machine.NextDeadline() }

// Summary describes the table.
func (p *Proposer) Summary() lock.Summary { return p.machine.Summary() }

// Read calls f with the table.
func (p *Proposer) Read(f func(*lock.Machine)) { f(p.machine) }
