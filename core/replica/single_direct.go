package replica

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// A single server's entry is committed as soon as it is on its own disk. So the proposing loop stores and applies it
// directly, without waking raft's goroutines. Raft catches up later: it gets one barrier for each of those entries,
// which advances its indexes, but reaches neither the disk nor the machine.
//
// Invariant: the log on disk is the one that raft would have written, so a restart needs none of this code.
//
// Invariant: raft writes an entry or copies the machine only inside throughRaft. If it tries that elsewhere, directLog
// ends the raft instance, and fsm.Snapshot refuses.

// maxRaftLag is how many direct commits make a catch-up due. It bounds the wait in throughRaft.
const maxRaftLag = 1024

var errRaftBehind = errors.New("raft tried to write an entry before it had caught up with the log")

// directLog is raft's log, to which the proposing loop can append too. In a cluster, it only passes calls on.
type directLog struct {
	raft.LogStore
	fail func(error)
	due  chan struct{} // capacity 1: raft should catch up

	catchingUp diskMutex     // held during a catch-up
	committing diskMutex     // held during a direct commit
	pauses     atomic.Int32  // while it is positive, all entries go through raft
	written    atomic.Uint64 // index of the last direct commit; 0 before the first
	passed     atomic.Uint64 // the value of written that raft has caught up with
}

// StoreLogs stores raft's entries, except for the barriers of a catch-up.
func (d *directLog) StoreLogs(logs []*raft.Log) error {
	written := d.written.Load()
	if logs[0].Index > written && d.isRaftsTurn() {
		return d.LogStore.StoreLogs(logs)
	}
	for _, l := range logs {
		if l.Type != raft.LogBarrier || l.Index > written {
			d.fail(errRaftBehind)
			return errRaftBehind
		}
	}
	return nil
}

// StoreLog stores one entry.
func (d *directLog) StoreLog(l *raft.Log) error { return d.StoreLogs([]*raft.Log{l}) }

// IsMonotonic reports whether the store rejects gaps.
func (d *directLog) IsMonotonic() bool { return isMonotonic(d.LogStore) }

// isAdrift reports whether the machine and raft may be at different entries. A catch-up alone doesn't rule that out: it
// can overtake a direct commit that is stored, but not applied yet.
func (d *directLog) isAdrift() bool { return !d.isRaftsTurn() || d.passed.Load() < d.written.Load() }

// isRaftsTurn reports whether direct commits are paused, or haven't begun.
func (d *directLog) isRaftsTurn() bool { return d.written.Load() == 0 || d.pauses.Load() > 0 }

// pause waits for the running direct commit, and allows no other until the caller calls resume.
func (d *directLog) pause() (resume func()) {
	d.committing.Lock()
	defer d.committing.Unlock()
	d.pauses.Add(1)
	return func() { d.pauses.Add(-1) }
}

// commitDirectly stores and applies an entry, and returns what fsm.Apply returns, or the error of the write. It returns
// nil if the entry must go through raft.
func (ri *raftInstance) commitDirectly(data []byte) (response any) {
	if !ri.r.opts.Single || !ri.hasRecovered.Load() {
		return nil
	}
	d := ri.direct
	d.committing.Lock()
	defer d.committing.Unlock()
	if d.pauses.Load() > 0 || ri.raft.State() != raft.Leader {
		return nil
	}

	index := max(d.written.Load(), ri.raft.LastIndex()) + 1
	term := ri.raft.CurrentTerm()
	batch := []*raft.Log{{Index: index, Term: term, Type: raft.LogCommand, Data: data, AppendedAt: time.Now()}}
	err := d.LogStore.StoreLogs(batch)
	if err != nil {
		return err // logStore ends the raft instance
	}
	d.written.Store(index)
	if index%maxRaftLag == 0 {
		select {
		case d.due <- struct{}{}:
		default:
		}
	}
	return ri.fsm.ApplyBatch(batch)[0]
}

// catchUpRaft advances raft's indexes to the last direct commit. Further ones can go on meanwhile.
func (ri *raftInstance) catchUpRaft() error {
	d := ri.direct
	d.catchingUp.Lock()
	defer d.catchingUp.Unlock()
	written := d.written.Load()
	var last raft.Future
	for index := ri.raft.LastIndex(); index < written; index++ {
		last = ri.raft.Barrier(0)
	}
	if last == nil {
		return nil
	}
	err := last.Error()
	if err != nil {
		return ri.failOn(err) // the next instance finds the entries on disk
	}
	d.passed.Store(written)
	return nil
}

// throughRaft calls start, which makes raft write an entry or a snapshot, and waits for the result.
func (ri *raftInstance) throughRaft(start func() raft.Future) error {
	if ri.r.opts.Single {
		resume := ri.direct.pause()
		defer resume()
		err := ri.catchUpRaft()
		if err != nil {
			return err
		}
	}
	return start().Error()
}

// indexes returns the last stored, committed and applied entry. Raft's own figures lack the latest direct commits.
func (ri *raftInstance) indexes() (last, commit, applied uint64) {
	written := ri.direct.written.Load()
	return max(ri.raft.LastIndex(), written), max(ri.raft.CommitIndex(), written), max(ri.raft.AppliedIndex(), written)
}
