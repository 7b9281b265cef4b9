package replica

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/replica/internal/raftfix"
	"github.com/ticketing-io/ticketing/core/replica/internal/store"
)

// openStores opens the stores, and checks that they fit together.
func (ri *raftInstance) openStores() (*Stores, error) {
	open := ri.r.opts.Stores
	if open == nil {
		open = ri.openFiles
	}
	stores, err := open()
	if err != nil {
		return nil, err
	}
	if stores.Repair != nil {
		loss := store.LastBatch
		if stores.Unsynced {
			loss = store.UnsyncedBatch
		}
		if err = ri.r.recordTorn(loss); err == nil {
			err = stores.Repair()
		}
	}
	if err == nil {
		err = ri.r.checkStores(stores)
	}
	if err == nil {
		err = ri.r.doubtReplacement()
	}
	if err != nil {
		return nil, errors.Join(err, stores.Close())
	}
	return stores, nil
}

func (ri *raftInstance) openFiles() (*Stores, error) {
	o := ri.r.storeOptions(ri.fail)
	o.Place = &ri.r.place
	s, err := store.Open(o)
	if err != nil {
		return nil, fmt.Errorf("open the data directory: %w", err)
	}
	return &Stores{Log: s.Log, Stable: s.Stable, Snapshots: s.Snapshots, Close: s.Close, LeftOpen: s.LeftOpen}, nil
}

func (r *Replica) storeOptions(damaged func(error)) store.Options {
	return store.Options{
		Dir: r.opts.DataDir, SegmentSize: r.opts.segmentSize, Logger: r.log, RaftLogger: newRaftLogger(r.log),
		Torn: r.recordTorn, Damaged: damaged, Verified: func() { r.progress.Add(1) },
	}
}

// checkStores compares the note, the term, the newest snapshot and the log with each other. It deletes a
// log that the snapshot has replaced.
func (r *Replica) checkStores(s *Stores) error {
	list, errList := s.Snapshots.List()
	first, errFirst := s.Log.FirstIndex()
	last, errLast := s.Log.LastIndex()
	if err := errors.Join(errList, errFirst, errLast); err != nil {
		return err
	}
	if last == 0 && len(list) == 0 {
		if r.currentNote().NodeID == singleID && r.hadState() {
			return fmt.Errorf("%w: %s", ErrLogGone, r.opts.DataDir)
		}
		return nil
	}
	var newest raft.SnapshotMeta
	if len(list) > 0 {
		newest = *list[0]
	}
	var entry raft.Log
	term, err := s.Stable.GetUint64(raftTermKey)
	if err == nil && last > 0 {
		err = s.Log.GetLog(last, &entry)
	}
	logDir, snapshotDir := store.LogDir(r.opts.DataDir), filepath.Join(store.SnapshotDir(r.opts.DataDir), newest.ID)
	switch {
	case err != nil:
		return err
	case term < max(entry.Term, newest.Term):
		return store.Damaged(logDir, "its term is %d, but there are entries of term %d", term, max(entry.Term, newest.Term))
	case first > newest.Index+1:
		return store.Damaged(logDir, "entries %d to %d are neither there nor in %s", newest.Index+1, first-1, snapshotDir)
	case r.opts.Single && len(list) > 0 && !slices.Equal(newest.Configuration.Servers, singleServers()):
		return store.Damaged(snapshotDir, "its members are not those of a single server")
	case r.currentNote().NodeID == "":
		// A node that was just added has no note yet. But a lost one may have recorded a torn tail.
		r.log.Warn("a file is missing; writing it again", "file", filepath.Join(r.opts.DataDir, noteFile))
		if err := r.recordTorn(store.LastBatch); err != nil {
			return err
		}
	}
	if err = raftfix.FinishInstall(s.Log, s.Snapshots); errors.Is(err, raftfix.ErrInconsistent) {
		return store.Damaged(logDir, "%v", err)
	}
	return err
}
