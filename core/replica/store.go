package replica

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/types"
)

const (
	// segmentSize is the size of one log file in bytes. A new file gets all its space at once, so it must
	// be small compared to a small disk. A busy cluster fills one in seconds.
	segmentSize = 32 << 20
	// tailReservePart: 1/32 of the last segment must be free to open the log on a disk that has no space
	// for another segment. Otherwise, the next writes would fail again.
	tailReservePart = 32
	// snapshotsKept includes a spare, in case the newest snapshot is damaged.
	snapshotsKept = 2
	// stableRetry is the pause between attempts to write raft's term and vote. Raft is blocked until that
	// succeeds, because it could vote twice otherwise.
	stableRetry = 200 * time.Millisecond
)

// Stores are the parts of a node's data directory.
type Stores struct {
	Log       raft.LogStore
	Stable    raft.StableStore
	Snapshots raft.SnapshotStore
	Close     func() error
}

// logDir returns the directory of the log, which can be a disk of its own.
func logDir(dataDir string) string { return filepath.Join(dataDir, "log") }

// openStores opens the log and the snapshots in a data directory, or creates them.
func openStores(dataDir string, logger hclog.Logger) (*Stores, error) {
	dir := logDir(dataDir)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("open the log: %w", err)
	}
	log, err := openLog(dir, segmentSize, segmentFiles{fs.New()}, &metadb.BoltMetaDB{}, logger)
	if err != nil {
		return nil, fmt.Errorf("open the log in %s: %w", dir, err)
	}
	// Created here, because raft would make it readable for every user.
	if err := os.MkdirAll(filepath.Join(dataDir, "snapshots"), 0o700); err != nil {
		return nil, errors.Join(fmt.Errorf("open the snapshots: %w", err), log.Close())
	}
	snapshots, err := raft.NewFileSnapshotStoreWithLogger(dataDir, snapshotsKept, logger)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open the snapshots in %s: %w", dataDir, err), log.Close())
	}
	return &Stores{Log: log, Stable: log, Snapshots: snapshots, Close: log.Close}, nil
}

// segmentFiles creates log files only if the disk has enough space.
type segmentFiles struct{ types.VFS }

// Create creates a file and allocates its space. A file that doesn't fit would use up the rest of the disk.
func (f segmentFiles) Create(dir, name string, size uint64) (types.WritableFile, error) {
	if err := checkRoom(dir, size); err != nil {
		return nil, err
	}
	return f.VFS.Create(dir, name, size)
}

// checkRoom returns an error if the disk has less than size bytes available.
func checkRoom(dir string, size uint64) error {
	if free, ok := available(dir); ok && free < size {
		return fmt.Errorf("%w: the next log segment needs %d MiB, but only %d MiB are available in %s", syscall.ENOSPC, size>>20, free>>20, dir)
	}
	return nil
}

// logStore is the log of a generation. The first failed write ends the generation, and every later one
// fails with the same error: raft-wal stays broken after a failure, and a shorter batch would overwrite
// a torn one only in part. Opening the log anew repairs it.
type logStore struct {
	raft.LogStore
	dir      string
	onError  func(error)
	observer Observer // may be nil

	mu     diskMutex
	failed error
}

// StoreLogs stores entries. If it fails, they may be on disk nevertheless.
func (l *logStore) StoreLogs(logs []*raft.Log) error {
	start := time.Now()
	err := l.write("write the log", func() error { return l.LogStore.StoreLogs(logs) })
	if err == nil && l.observer != nil {
		l.observer.Stored(len(logs), time.Since(start))
	}
	return err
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
	// Sealed means that the next segment is missing. raft-wal only logs why.
	if errors.Is(err, wal.ErrSealed) || errors.Is(err, syscall.ENOSPC) {
		err = cmp.Or(checkRoom(l.dir, segmentSize), err)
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
	onError func(error)
}

// Set stores a value.
func (s stableStore) Set(key, value []byte) error {
	return s.retry(func() error { return s.StableStore.Set(key, value) })
}

// SetUint64 stores a number.
func (s stableStore) SetUint64(key []byte, value uint64) error {
	return s.retry(func() error { return s.StableStore.SetUint64(key, value) })
}

func (s stableStore) retry(write func() error) error {
	for {
		err := write()
		if err == nil {
			return nil
		}
		s.onError(fmt.Errorf("write raft term and vote: %w", err))
		time.Sleep(stableRetry)
	}
}
