package replica

import (
	"bytes"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/replica/internal/raftfix"
)

// stableRetry is the pause between attempts to write raft's term and vote. Raft is blocked until that
// succeeds, because it could vote twice otherwise.
const stableRetry = 200 * time.Millisecond

// Stores are the parts of a node's data directory.
type Stores struct {
	Log       raft.LogStore
	Stable    raft.StableStore
	Snapshots raft.SnapshotStore
	Close     func() error
	// Repair is not nil if the log has lost its last write, which may have been acknowledged. The replica
	// records that durably, and then calls Repair. Until then, the stores must report it each time they open.
	Repair func() error
	// Unsynced is true if a power cut has interrupted that write, so that it was never acknowledged.
	Unsynced bool
	// LeftOpen is true if the stores were not closed after their last use.
	LeftOpen bool
}

// logStore is the log of a raft instance. The first failed write ends the raft instance, and every later one
// fails with the same error: raft-wal stays broken after a failure, and a shorter batch would overwrite
// a torn one only in part. Opening the log anew repairs it.
type logStore struct {
	raft.LogStore
	check    func(first *raft.Log) error // called before entries are stored
	onError  func(error)
	observer Observer       // may be nil
	progress *atomic.Uint64 // see Replica.progress

	mu     diskMutex
	failed error
}

// StoreLogs stores entries. If it fails, they may be on disk nevertheless.
func (l *logStore) StoreLogs(logs []*raft.Log) error {
	start := time.Now()
	err := l.write("write the log", func() error {
		if err := l.check(logs[0]); err != nil {
			return err
		}
		return l.LogStore.StoreLogs(logs)
	})
	if err != nil {
		return err
	}
	l.progress.Add(1)
	if l.observer != nil {
		l.observer.Stored(len(logs), time.Since(start))
	}
	return nil
}

// StoreLog stores one entry.
func (l *logStore) StoreLog(log *raft.Log) error { return l.StoreLogs([]*raft.Log{log}) }

// DeleteRange deletes entries.
func (l *logStore) DeleteRange(first, last uint64) error {
	return l.write("truncate the log", func() error { return l.LogStore.DeleteRange(first, last) })
}

func (l *logStore) write(what string, write func() error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.failed != nil {
		return l.failed
	}
	err := write()
	if err == nil {
		return nil
	}
	l.failed = fmt.Errorf("%s: %w", what, err)
	l.onError(l.failed)
	return l.failed
}

// IsMonotonic reports whether the store rejects gaps. Then raft clears it when it installs a snapshot.
// Otherwise, the old entries would stay, and the store would reject every later one.
func (l *logStore) IsMonotonic() bool { return isMonotonic(l.LogStore) }

func isMonotonic(store raft.LogStore) bool {
	m, ok := store.(raft.MonotonicLogStore)
	return ok && m.IsMonotonic()
}

// stableStore writes raft's term and vote and retries until it succeeds, because raft panics on an error.
// It reports each failure to onError.
type stableStore struct {
	raft.StableStore
	measure   func(write func() error) error // calls write
	onError   func(error)
	enterTerm func(term uint64, write func() error) error // calls write
	hasTerm   func(term uint64) bool                      // whether that is the stored term
}

// Set stores a value.
func (s stableStore) Set(key, value []byte) error {
	return s.retry(func() error { return s.StableStore.Set(key, value) })
}

// SetUint64 stores a number.
func (s stableStore) SetUint64(key []byte, value uint64) error {
	write := func() error { return s.StableStore.SetUint64(key, value) }
	if !bytes.Equal(key, raftTermKey) {
		return s.retry(write)
	}
	return s.enterTerm(value, func() error {
		// Raft stores its term again when a candidate hears from the leader. On a slow disk, that leader would step down
		// before it gets its answer.
		if s.hasTerm(value) {
			return nil
		}
		return s.retry(write)
	})
}

// SetVote implements raftfix.VoteSetter.
func (s stableStore) SetVote(term uint64, candidate []byte) error {
	write := func() error { return raftfix.SetVote(s.StableStore, term, candidate) }
	return s.enterTerm(term, func() error { return s.retry(write) })
}

func (s stableStore) retry(write func() error) error {
	for {
		err := s.measure(write)
		if err == nil {
			return nil
		}
		s.onError(fmt.Errorf("write raft term and vote: %w", err))
		time.Sleep(stableRetry)
	}
}
