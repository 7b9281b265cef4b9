package raftfix

import (
	"errors"

	"github.com/hashicorp/raft"
)

// Bug: a follower installs every snapshot of its leader, and deletes its whole log. A late or repeated
// snapshot thus deletes entries that the follower has acknowledged, and a committed grant can be lost.

// covers reports whether this node has all entries up to the end of a snapshot. It then reports success
// without installing the snapshot, so leaders of every version continue with the next entry.
func (r *Raft) covers(end position) (bool, error) {
	if own := r.snapshot.Load(); own.index >= end.index && own.term >= end.term {
		return true, nil
	}
	var entry raft.Log
	err := r.log.GetLog(end.index, &entry)
	if errors.Is(err, raft.ErrLogNotFound) {
		return false, nil
	}
	return err == nil && entry.Term == end.term, err
}
