package raftfix

import (
	"fmt"

	"github.com/hashicorp/raft"
)

// Bug (hashicorp/raft#697): a follower remembers the last entry of the log that a snapshot has replaced. If
// that entry is not before the end of the snapshot, the follower rejects all further entries, and compares
// candidates with the wrong entry. Only a restart makes it forget.

var errConflict = fmt.Errorf("%w: a snapshot replaced entries that were never committed", ErrRestart)

// deleteConflict deletes the entries from the end of a snapshot on, and reports whether there were any.
// The log must not cover the snapshot. They are deleted first, so that no crash leaves them behind it.
func deleteConflict(log raft.LogStore, end position) (bool, error) {
	last, err := log.LastIndex()
	if err != nil || last < end.index {
		return false, err
	}
	return true, log.DeleteRange(end.index, last)
}
