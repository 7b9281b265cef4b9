package raftfix

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// Bug: a follower stores the snapshot of its leader, and then deletes its log. After a crash in between,
// raft keeps the old log. The next entry would leave a gap, so the store rejects it, at every start.

// FinishInstall deletes a log that the newest snapshot has replaced. It returns ErrInconsistent if the two
// don't fit together, and the log may have entries that this node has acknowledged.
func FinishInstall(log raft.LogStore, snapshots raft.SnapshotStore) error {
	list, errList := snapshots.List()
	first, errFirst := log.FirstIndex()
	last, errLast := log.LastIndex()
	if err := errors.Join(errList, errFirst, errLast); err != nil || last == 0 || len(list) == 0 {
		return err
	}
	newest := list[0]
	switch {
	case first == newest.Index+1:
		return nil
	case first > newest.Index:
		return fmt.Errorf("%w: entries %d to %d are missing", ErrInconsistent, newest.Index+1, first-1)
	case last >= newest.Index:
		var entry raft.Log
		if err := log.GetLog(newest.Index, &entry); err != nil || entry.Term == newest.Term {
			return err
		}
		if entry.Term > newest.Term {
			return fmt.Errorf("%w: entry %d has term %d, but term %d in snapshot %s", ErrInconsistent, entry.Index, entry.Term, newest.Term, newest.ID)
		}
	}
	return log.DeleteRange(first, last)
}
