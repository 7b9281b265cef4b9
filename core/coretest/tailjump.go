package coretest

import (
	"slices"

	"github.com/ticketing-io/ticketing/core/lock"
)

// This file checks the second invariant of core/replica/token_clock.go at every grant that a leader answers. Tearing the log wouldn't
// be enough, because a right clock hides a jump that is too short.

func hasGrants(out *lock.Outcome) bool {
	return slices.ContainsFunc(out.Results, func(r lock.Result) bool { return r.Status == lock.Granted })
}

// noteGrants records whether the entry that the process has just applied has grants.
func (r *run) noteGrants(out *lock.Outcome) {
	var at *position
	if hasGrants(out) {
		at = &position{out.Index, out.Term}
	}
	r.granted.Store(at)
}

// checkTailJump checks the entry that the leader has just answered. If a majority loses the writes with its grants,
// lock.TailJump must cover them.
func (r *run) checkTailJump() {
	at, c := r.granted.Load(), r.node.cluster
	if at == nil {
		return
	}
	c.grants.Add(1)

	isCovered := c.onMostDisks(func(d *Disk) bool {
		first, isStored := d.batchStart(*at)
		return isStored && c.Ledger.nextTokenAfter(at.index)-c.Ledger.nextTokenAfter(first-1) <= lock.TailJump
	})
	if !isCovered && !c.Ledger.hasForked() {
		r.node.violation("entry %d has grants in a write that moves the token counter by more than lock.TailJump", at.index)
	}
}

// batchStart returns the first index of the batch in which the disk has stored an entry.
func (d *Disk) batchStart(entry position) (first uint64, isStored bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	first, isStored = d.batchOf[entry]
	return first, isStored
}

// nextTokenAfter returns the next token of the state at an index. It's meaningless after a fork.
func (l *Ledger) nextTokenAfter(index uint64) uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	for index = min(index, l.last); index > 0; index-- {
		if e := l.entries[index]; e != nil { // raft's own entries are missing
			return e.next
		}
	}
	return 0
}
