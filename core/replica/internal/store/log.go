package store

import (
	"cmp"
	"errors"
	"hash/crc32"
	"io/fs"
	"path/filepath"
	"slices"
	"sync"
	"syscall"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// Log is raft's log store. raft-wal verifies nothing when it reads an entry, so Log
// keeps a checksum of each in memory. Writes of entries must not overlap, and none may follow a failed one.
type Log struct {
	*wal.WAL
	dir         string
	meta        types.MetaStore
	mark        *markFile
	segmentSize uint32

	mu    sync.RWMutex
	first uint64 // index of sums[0]
	sums  []uint32
}

func entrySum(e *raft.Log) uint32 {
	var head [32]byte
	for i, field := range [...]uint64{e.Index, e.Term, uint64(e.Type), uint64(len(e.Data))} {
		le.PutUint64(head[8*i:], field)
	}
	return crc32.Update(crc32.Update(checksum(head[:]), castagnoli, e.Data), castagnoli, e.Extensions)
}

// GetLog reads an entry. It returns ErrDamaged if that differs from what was stored.
func (l *Log) GetLog(index uint64, entry *raft.Log) error {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if index < l.first || index-l.first >= uint64(len(l.sums)) {
		return raft.ErrLogNotFound
	}
	err := l.read(index, entry)
	if _, failed := errors.AsType[*fs.PathError](err); failed || errors.Is(err, wal.ErrClosed) {
		return err
	}
	if err != nil || entrySum(entry) != l.sums[index-l.first] {
		*entry = raft.Log{}
		return Damaged(l.pathOf(index), "entry %d has changed since it was written", index)
	}
	return nil
}

func (l *Log) read(index uint64, entry *raft.Log) (err error) {
	defer catchCodec(&err)
	return l.WAL.GetLog(index, entry)
}

func (l *Log) pathOf(index uint64) string {
	path := l.dir
	state, _ := l.meta.Load(l.dir) // from memory
	for _, info := range state.Segments {
		if info.BaseIndex <= index {
			path = filepath.Join(l.dir, segment.FileName(info))
		}
	}
	return path
}

// FirstIndex returns the index of the first entry, or 0.
func (l *Log) FirstIndex() (uint64, error) {
	first, _ := l.bounds()
	return first, nil
}

// LastIndex returns the index of the last entry, or 0.
func (l *Log) LastIndex() (uint64, error) {
	_, last := l.bounds()
	return last, nil
}

func (l *Log) bounds() (first, last uint64) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if len(l.sums) == 0 {
		return 0, 0
	}
	return l.first, l.first + uint64(len(l.sums)) - 1
}

// StoreLog stores one entry.
func (l *Log) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

// StoreLogs stores entries. If it fails, they may be on disk nevertheless.
func (l *Log) StoreLogs(entries []*raft.Log) error {
	if err := l.WAL.StoreLogs(entries); err != nil {
		return l.explain(err)
	}
	if slices.ContainsFunc(entries, changesMembers) {
		if err := l.mark.commit((*mark).pin); err != nil {
			return err
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, e := range entries {
		if len(l.sums) == 0 {
			l.first = e.Index
		}
		l.sums = append(l.sums, entrySum(e))
	}
	return nil
}

func changesMembers(e *raft.Log) bool { return e.Type == raft.LogConfiguration }

// DeleteRange deletes entries from the start or the end.
func (l *Log) DeleteRange(from, to uint64) error {
	first, last := l.bounds()
	l.mu.Lock()
	switch {
	case last == 0 || from > to || to < first || from > last:
	case from <= first:
		l.first = min(to, last) + 1
		l.sums = l.sums[l.first-first:]
	case to >= last:
		l.sums = l.sums[:from-first]
	}
	l.mu.Unlock()
	return l.explain(l.WAL.DeleteRange(from, to))
}

// explain says how much space is missing, if that is why a write failed. ErrSealed means that the next
// segment is missing, and raft-wal only logs why.
func (l *Log) explain(err error) error {
	if errors.Is(err, wal.ErrSealed) || errors.Is(err, syscall.ENOSPC) {
		return cmp.Or(checkRoom(l.dir, uint64(l.segmentSize)), err)
	}
	return err
}
