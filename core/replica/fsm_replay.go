package replica

import (
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// maxReadAhead is about how many bytes of committed entries raft may hold in memory before the machine has
	// applied them. A regular replay has fewer: see snapshotBytes.
	maxReadAhead = 32 << 20
	// readAheadPause is how long raft waits before it checks the machine again.
	readAheadPause = 2 * time.Millisecond
)

// replayLog is the log that raft reads. It keeps raft from reading far ahead of the machine. Raft would hold up
// to 8,192 entries, which is the whole log of an older version, or of a node whose snapshots have failed.
type replayLog struct {
	raft.LogStore
	ri      *raftInstance
	highest atomic.Uint64 // index of the newest committed entry that was read
}

// GetLog reads an entry.
func (l *replayLog) GetLog(index uint64, entry *raft.Log) error {
	if err := l.LogStore.GetLog(index, entry); err != nil {
		return err
	}
	ri := l.ri
	if !ri.started() { // raft looks for configurations
		ri.r.progress.Add(1)
		return nil
	}
	if index > ri.raft.CommitIndex() {
		return nil
	}
	if index > l.highest.Load() {
		l.highest.Store(index)
		ri.r.progress.Add(1)
	}
	// Raft passes entries on in batches. With an empty queue, the machine may be waiting for this one.
	for l.farAhead(entry) && ri.raft.Stats()["fsm_pending"] != "0" {
		if ri.raft.State() == raft.Shutdown {
			return raft.ErrRaftShutdown // raftfix ends the replay
		}
		time.Sleep(readAheadPause)
	}
	return nil
}

// farAhead reports whether the entries between the machine and this one exceed maxReadAhead, if all have its size.
func (l *replayLog) farAhead(entry *raft.Log) bool {
	ahead := entry.Index - min(entry.Index, l.ri.fsm.applied.Load())
	return ahead*uint64(len(entry.Data)) > maxReadAhead
}

// IsMonotonic reports whether the store rejects gaps.
func (l *replayLog) IsMonotonic() bool { return isMonotonic(l.LogStore) }
