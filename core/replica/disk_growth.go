package replica

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Raft counts entries, and an entry has from 20 bytes to several hundred KiB. This file bounds the log in
// bytes too. That bounds the disk that a node needs, and the time and the memory of a replay.

const (
	// snapshotBytes is how many bytes of entries make a snapshot due. If the last snapshot was larger, its size
	// counts instead, so that snapshots never write more than the log does.
	snapshotBytes = 16 << 20
	// trailingBytes is how many bytes of entries stay in the log after a snapshot, at most.
	trailingBytes = 32 << 20
	// growthStep is the precision of both in bytes.
	growthStep = 1 << 20
)

// growth measures the entries that a raft instance has applied.
type growth struct {
	grown chan struct{} // capacity 1: another step is complete

	mu           sync.Mutex
	bytes        int64    // of all entries
	nextStep     int64    // the value of bytes at which the current step is complete
	steps        []uint64 // the first index of each step within trailingBytes, oldest first
	snapshotted  int64    // the value of bytes at the last snapshot
	snapshotSize int64    // bytes
}

func newGrowth() growth { return growth{grown: make(chan struct{}, 1)} }

// add counts an applied entry.
func (g *growth) add(l *raft.Log) {
	g.mu.Lock()
	defer g.mu.Unlock()
	stepComplete := g.bytes >= g.nextStep
	g.bytes += int64(len(l.Data))
	if !stepComplete {
		return
	}
	g.nextStep += growthStep
	g.steps = append(g.steps, l.Index)
	if len(g.steps) > trailingBytes/growthStep {
		g.steps = slices.Delete(g.steps, 0, 1)
	}
	select {
	case g.grown <- struct{}{}:
	default:
	}
}

// snapshotTaken returns a function to call when a snapshot of the current state is on disk.
func (g *growth) snapshotTaken() (stored func(size int64)) {
	g.mu.Lock()
	defer g.mu.Unlock()
	covered := g.bytes
	return func(size int64) {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.snapshotted, g.snapshotSize = covered, size
	}
}

// snapshotDue reports whether the entries since the last snapshot are too large.
func (g *growth) snapshotDue() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.bytes-g.snapshotted >= max(snapshotBytes, g.snapshotSize)
}

// oldestToKeep returns the index of the oldest entry that may stay in the log. Entries from before this
// raft instance have an unknown size, so they may not. It returns false until a step is complete.
func (g *growth) oldestToKeep() (index uint64, ok bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.steps) < 2 {
		return 0, false
	}
	return g.steps[0], true
}

// boundLog is the loop that makes raft take snapshots and shorten the log, by size. On a single server, it
// also lets raft catch up, and counts the entries, because fsm.Snapshot refuses raft's own timer there.
func (ri *raftInstance) boundLog() {
	growth, timers := &ri.fsm.growth, ri.r.opts.Timers
	check := time.NewTicker(timers.SnapshotInterval)
	defer check.Stop()
	grown := growth.grown
	for {
		hasManyEntries := false
		select {
		case <-ri.direct.due:
			_ = ri.catchUpRaft() // an error ends the raft instance
			continue
		case <-grown:
		case <-check.C:
			_, _, applied := ri.indexes()
			hasManyEntries = ri.r.opts.Single && applied >= ri.raft.SnapshotIndex()+timers.SnapshotThreshold
		case <-ri.stop:
			return
		}
		grown = growth.grown
		if oldest, ok := growth.oldestToKeep(); ok {
			fitting := ri.fsm.applied.Load() - oldest
			ri.reconfigure(func(c *raft.ReloadableConfig) {
				c.TrailingLogs = min(fitting, cmp.Or(timers.TrailingLogs, trailingLogs))
			})
		}
		if !growth.snapshotDue() && !hasManyEntries {
			continue
		}
		if err := ri.snapshot(); err != nil { // snapshotStored has logged it
			grown = nil // try again only after the interval
		}
	}
}

// snapshot makes raft take a snapshot, and shorten the log.
func (ri *raftInstance) snapshot() error {
	return ri.throughRaft(func() raft.Future { return ri.raft.Snapshot() })
}
