package coretest

import (
	"slices"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
)

// This file checks the first invariant of core/replica/token_clock.go at every grant. It compares the token with what the leader
// knew when it proposed the entry. So it needs no single history, and no allowance for slow commits or wrong clocks.

// maxTokenLag is the age from which docs/reference/guarantees.md lets a copy return.
const maxTokenLag = time.Second

// proposal is what a leader knew when it proposed an entry with grants.
type proposal struct {
	by       *run
	reading  int // index of its first reading of the clock for this entry
	skipped  uint64
	identity lock.Identity // of its state
	opening  *opening
}

// proposals are the entries with grants that the leaders of a cluster have proposed.
type proposals struct {
	mu       sync.Mutex
	entries  map[string]*proposal // by their encoding
	readings map[*run][]int64     // of the wall clock, in microseconds
	latest   int64                // the highest reading
	commands uint64               // in all entries, also those without grants
}

func newProposals() *proposals {
	return &proposals{entries: map[string]*proposal{}, readings: map[*run][]int64{}}
}

// readClock returns the time of day, and records that the process has seen it.
func (r *run) readClock() time.Time {
	all, now := r.node.cluster.proposals, r.node.clock.Now()
	all.mu.Lock()
	defer all.mu.Unlock()
	all.readings[r] = append(all.readings[r], now.UnixMicro())
	all.latest = max(all.latest, now.UnixMicro())
	return now
}

// proposer is a replica that records the entries of its service.
type proposer struct {
	*replica.Replica
	run *run
}

func (r proposer) Propose(e *lock.Entry) (*lock.Outcome, bool) {
	r.run.checkGiveUps(e)
	p := &proposal{by: r.run, opening: r.run.opening.Load()}
	r.Read(func(m *lock.Machine) { p.skipped, p.identity = m.Skipped(), m.Identity() })

	// Until the entry is recorded, the replica must neither read the clock for it nor apply it.
	all := r.run.node.cluster.proposals
	all.mu.Lock()
	defer all.mu.Unlock()
	out, done := r.Replica.Propose(e) // sets the epoch
	all.add(e, p)
	return out, done
}

// add records an entry. Of two equal ones, it keeps the first. The caller holds mu.
func (all *proposals) add(e *lock.Entry, p *proposal) {
	all.commands += uint64(len(e.Commands))
	mayGrant := slices.ContainsFunc(e.Commands, func(c lock.Command) bool { return c.Kind.Grants() })
	if !mayGrant {
		return
	}
	p.reading = len(all.readings[p.by])
	all.readings[p.by] = append(all.readings[p.by], p.by.node.clock.Now().UnixMicro())
	if key := string(lock.AppendEntry(nil, e)); all.entries[key] == nil {
		all.entries[key] = p
	}
}

// find returns the proposal of an entry, or nil if no service has proposed it.
func (all *proposals) find(e *lock.Entry) *proposal {
	sealed := *e
	if e.Commands[0].Kind == lock.KindClock { // the replica has added it
		sealed.Commands = e.Commands[1:]
	}
	key := lock.AppendEntry(nil, &sealed)
	all.mu.Lock()
	defer all.mu.Unlock()
	return all.entries[string(key)]
}

// bounds returns the lowest and the highest token that a proposal may grant.
func (all *proposals) bounds(p *proposal) (lowest, highest uint64) {
	all.mu.Lock()
	defer all.mu.Unlock()
	now := time.Now()

	// In fake time, any number of commands can take a token in the same microsecond.
	highest = uint64(max(all.latest, now.UnixMicro())) + p.skipped + all.commands

	// The counter needn't follow a clock that is far ahead.
	clock := min(slices.Min(all.readings[p.by][p.reading:]), now.Add(maxClockSkew).UnixMicro())
	return min(uint64(clock)+p.skipped, lock.MaxClockToken) - uint64(maxTokenLag.Microseconds()) + 1, highest
}

// checkEntry checks the tokens and the life of an entry that the process has applied.
func (r *run) checkEntry(index uint64, e *lock.Entry, out *lock.Outcome) {
	// Only a new epoch changes the skipped tokens. An entry that is committed after it has no proposer who answers.
	if !hasGrants(out) || e.Epoch != out.Epoch {
		return
	}
	all := r.node.cluster.proposals
	p := all.find(e)
	if p == nil {
		r.node.violation("entry %d has grants that no service has proposed", index)
		return
	}
	lowest, highest := all.bounds(p)
	for _, result := range out.Results {
		switch token := result.Token; {
		case result.Status != lock.Granted:
		case token < lowest:
			r.node.violation("entry %d grants token %d, which lags behind the clock: want at least %d", index, token, lowest)
		case token > highest:
			r.node.violation("entry %d grants token %d, which is ahead of every clock: want at most %d", index, token, highest)
		}
	}
	r.checkLife(index, p)
}
