package coretest

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"syscall"

	"github.com/hashicorp/raft"
)

// keptSnapshots is the number of snapshots that stay on disk. The real store keeps as many.
const keptSnapshots = 2

// storedSnapshot is a complete snapshot on disk.
type storedSnapshot struct {
	meta    raft.SnapshotMeta
	content []byte
}

// SnapshotStore holds the snapshots of a disk during one run of the node. A snapshot is stored when
// its sink is closed.
type SnapshotStore struct {
	disk *Disk
	run  int
}

// OpenSnapshots returns the snapshot store for the current run.
func (d *Disk) OpenSnapshots() *SnapshotStore {
	d.mu.Lock()
	defer d.mu.Unlock()
	return &SnapshotStore{disk: d, run: d.run}
}

// Create starts a new snapshot.
func (s *SnapshotStore) Create(version raft.SnapshotVersion, index, term uint64, c raft.Configuration, configIndex uint64, _ raft.Transport) (raft.SnapshotSink, error) {
	if !s.disk.HasRoom() {
		return nil, fmt.Errorf("create a snapshot: %w", syscall.ENOSPC)
	}
	return &snapshotSink{store: s, meta: raft.SnapshotMeta{
		Version: version, ID: fmt.Sprintf("%d-%d", term, index), Index: index, Term: term,
		Configuration: c, ConfigurationIndex: configIndex,
	}}, nil
}

// List returns the metadata of all snapshots, newest first.
func (s *SnapshotStore) List() (list []*raft.SnapshotMeta, err error) {
	s.disk.mu.Lock()
	defer s.disk.mu.Unlock()
	for _, stored := range s.disk.snapshots {
		meta := stored.meta
		list = append(list, &meta)
	}
	return list, nil
}

// Open opens a snapshot for reading.
func (s *SnapshotStore) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	s.disk.mu.Lock()
	defer s.disk.mu.Unlock()
	for _, stored := range s.disk.snapshots {
		if stored.meta.ID == id {
			meta := stored.meta
			return &meta, io.NopCloser(bytes.NewReader(stored.content)), nil
		}
	}
	return nil, nil, fmt.Errorf("no snapshot %s", id)
}

// snapshotSink receives the data of a new snapshot.
type snapshotSink struct {
	store   *SnapshotStore
	meta    raft.SnapshotMeta
	content bytes.Buffer
	ended   bool
}

func (s *snapshotSink) ID() string { return s.meta.ID }

func (s *snapshotSink) Write(p []byte) (int, error) { return s.content.Write(p) }

func (s *snapshotSink) Cancel() error {
	s.ended = true
	return nil
}

func (s *snapshotSink) Close() error {
	if s.ended {
		return nil
	}
	s.ended = true
	if err := s.save(); err != nil {
		return err
	}
	if saved := s.store.disk.saved; saved != nil {
		saved(s.meta.Index, s.content.Bytes())
	}
	return nil
}

// save stores the snapshot. Like the real store, it orders snapshots by term and index, not by age.
func (s *snapshotSink) save() error {
	d := s.store.disk
	s.meta.Size = int64(s.content.Len())
	return d.write(s.store.run, &write{kind: snapshotWrite, do: func() error {
		if d.syncsFail {
			return errSync
		}
		d.snapshots = append([]*storedSnapshot{{s.meta, s.content.Bytes()}}, d.snapshots...)
		slices.SortStableFunc(d.snapshots, func(a, b *storedSnapshot) int {
			return cmp.Or(cmp.Compare(b.meta.Term, a.meta.Term), cmp.Compare(b.meta.Index, a.meta.Index))
		})
		d.snapshots = d.snapshots[:min(len(d.snapshots), keptSnapshots)]
		return nil
	}})
}
