package raftfix

import "github.com/hashicorp/raft"

// Bug: a follower may install the snapshot of its leader while it still writes an older one of its own.
// When that is done, raft takes it for the newest. The follower then votes as if it lacked the entries in
// between, and rejects the next ones.

// lockSnapshots waits until no snapshot is being made or installed. It returns false after Shutdown.
func (r *Raft) lockSnapshots() bool {
	select {
	case r.snapshotting <- struct{}{}:
		return true
	case <-r.stop:
		return false
	}
}

func (r *Raft) unlockSnapshots() {
	<-r.started
	r.noteSnapshot()
	<-r.snapshotting
}

// exclusiveFSM is a state machine that makes no snapshot while another one is installed.
type exclusiveFSM struct {
	raft.BatchingFSM
	r *Raft
}

// Snapshot copies the state. It must not wait for an installation, because that needs this goroutine.
func (f exclusiveFSM) Snapshot() (raft.FSMSnapshot, error) {
	select {
	case f.r.snapshotting <- struct{}{}:
	default:
		return nil, raft.ErrNothingNewToSnapshot
	}
	s, err := f.BatchingFSM.Snapshot()
	if err != nil {
		f.r.unlockSnapshots()
		return nil, err
	}
	return exclusiveSnapshot{s, f.r}, nil
}

type exclusiveSnapshot struct {
	raft.FSMSnapshot
	r *Raft
}

// Release is called when raft has stored the snapshot and shortened the log, or has given up.
func (s exclusiveSnapshot) Release() {
	s.FSMSnapshot.Release()
	s.r.unlockSnapshots()
}
