package store

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/internal/base/durable"
)

// AsidePrefix starts the names of directories with damaged files.
const AsidePrefix = "damaged-"

// Remains is what can be proved about the damaged directory of a single server. Such a server never
// replaces entries, so the checksum and the index of an entry are enough.
type Remains struct {
	State   []byte        // of the newest valid snapshot; nil without one
	Members []raft.Server // in that snapshot or in the log
	Entries []*raft.Log   // those that follow it without a gap
	// Index is that of the last of these entries, or else of the snapshot. Term is the highest one found.
	Index, Term uint64
	// LostSnapshot is true if there are signs of a later snapshot.
	LostSnapshot bool
}

// IsLost reports whether an error means that data can't be read again.
func IsLost(err error) bool {
	return errors.Is(err, ErrDamaged) || errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.EIO)
}

// ReadRemains reads a damaged directory, and changes nothing.
func ReadRemains(dataDir string) (r Remains, err error) {
	snapshots, err := inspectSnapshots(SnapshotDir(dataDir))
	if err != nil && !IsLost(err) {
		return r, err
	}
	for _, s := range snapshots {
		r.Term = max(r.Term, s.Term)
		if meta, state, err := readSnapshot(s.path); err == nil {
			r.State, r.Index, r.Members = state, s.Index, meta.Configuration.Servers
			break
		} else if !IsLost(err) {
			return r, err
		}
	}
	names, err := segmentNames(LogDir(dataDir))
	if err != nil && !IsLost(err) {
		return r, err
	}
	r.Index = max(r.Index, 1) // the first entry has only the configuration
	for _, name := range names {
		data, _, err := readSegment(filepath.Join(LogDir(dataDir), name), nil)
		if err != nil && !IsLost(err) {
			return r, err
		}
		r.addEntries(data)
	}
	r.LostSnapshot = len(snapshots) > 0 && snapshots[0].Index > r.Index || r.Index == 1
	return r, nil
}

func (r *Remains) addEntries(segment []byte) {
	for b := range batches(segment) {
		for _, frame := range b.entries {
			var entry raft.Log
			if decodeEntry(frame, &entry) != nil {
				continue
			}
			if entry.Type == raft.LogConfiguration {
				r.Members = raft.DecodeConfiguration(entry.Data).Servers
			}
			if r.Term = max(r.Term, entry.Term); entry.Index == r.Index+1 {
				r.Entries, r.Index = append(r.Entries, &entry), entry.Index
			}
		}
	}
}

// Rebuild moves the log and the snapshots into the directory aside. It replaces them with one snapshot and
// the entry that follows it, whose term must be new. If it is interrupted, ReadRemains finds no less than
// before.
func Rebuild(o Options, aside string, state io.WriterTo, c raft.Configuration, next *raft.Log) error {
	if err := makeDirs(o.Dir); err != nil {
		return err
	}
	files, err := raft.NewFileSnapshotStoreWithLogger(o.Dir, math.MaxInt, o.RaftLogger)
	if err != nil {
		return err
	}
	sink, err := createSnapshot(files, SnapshotDir(o.Dir), position{next.Term, next.Index - 1}, c, 1)
	if err != nil {
		return err
	}
	if _, err := state.WriteTo(sink); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	if err := sink.Close(); err != nil {
		return err
	}
	if err := errors.Join(moveAside(SnapshotDir(o.Dir), aside, sink.ID()), moveAside(LogDir(o.Dir), aside, "")); err != nil {
		return fmt.Errorf("keep the damaged files: %w", err)
	}
	s, err := open(o, true)
	if err != nil {
		return err
	}
	if err = s.Log.SetUint64([]byte(termKey), next.Term); err == nil {
		err = s.Log.StoreLog(next)
	}
	return errors.Join(err, s.Close())
}

// moveAside moves the content of dir below aside. If dir is a disk of its own, the content moves to a
// subdirectory with the name of aside instead.
func moveAside(dir, aside, except string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	moveTo := func(to string) error {
		if err := os.Mkdir(to, 0o700); err != nil {
			return err
		}
		for _, e := range entries {
			if name := e.Name(); name != except && name != "lost+found" && !strings.HasPrefix(name, AsidePrefix) {
				if err := os.Rename(filepath.Join(dir, name), filepath.Join(to, name)); err != nil {
					return err
				}
			}
		}
		return errors.Join(durable.SyncDir(to), durable.SyncDir(filepath.Dir(to)), durable.SyncDir(dir))
	}
	err = moveTo(filepath.Join(aside, filepath.Base(dir)))
	if errors.Is(err, syscall.EXDEV) {
		return moveTo(filepath.Join(dir, filepath.Base(aside)))
	}
	return err
}
