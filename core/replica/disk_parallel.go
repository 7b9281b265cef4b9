package replica

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

var errNotStored = errors.New("this node has not stored the entries")

// parallelLog lets a leader write entries to its disk while raft already sends them to the other
// members. Otherwise, each commit would wait for two disk writes, one after the other.
//
// Raft counts an entry as stored on this node when StoreLogs returns. Two rules prevent a commit
// before a majority has the entry on disk:
//
//   - An acknowledgement of another member counts only when this node's own write has finished. See
//     parallelTransport.
//   - After this node has lost the leadership, it doesn't acknowledge an entry that is still being
//     written. See GetLog.
type parallelLog struct {
	raft.LogStore
	leads   func() bool                   // whether this node leads other voters
	stalled func()                        // called if a write takes longer than outcomeTimeout
	stop    <-chan struct{}               // closed when the raft instance ends
	newest  atomic.Pointer[parallelWrite] // earlier writes have finished; nil before the first
	race    writeRace
}

// parallelWrite is a write of entries in the background.
type parallelWrite struct {
	logs []*raft.Log
	done chan struct{}
	err  error         // set before done is closed
	took time.Duration // likewise
}

// StoreLogs stores entries. For the leader's commands, it returns before they are on disk. Only raft's
// main loop calls it.
func (l *parallelLog) StoreLogs(logs []*raft.Log) error {
	if err := l.finish(); err != nil {
		return err
	}
	if !l.leads() {
		return l.LogStore.StoreLogs(logs)
	}
	if !onlyCommands(logs) {
		return l.storeInTime(logs)
	}
	w := &parallelWrite{logs: logs, done: make(chan struct{})}
	l.newest.Store(w)
	go func() {
		defer close(w.done)
		start := time.Now()
		w.err = l.storeInTime(logs)
		w.took = time.Since(start)
	}()
	return nil
}

// storeInTime stores a leader's entries, and reports a disk that hangs.
func (l *parallelLog) storeInTime(logs []*raft.Log) error {
	defer time.AfterFunc(outcomeTimeout, l.stalled).Stop()
	return l.LogStore.StoreLogs(logs)
}

// onlyCommands reports whether all entries are commands. A new configuration may leave this node as the
// only voter, and then nothing but its own write counts.
func onlyCommands(logs []*raft.Log) bool {
	for _, log := range logs {
		if log.Type != raft.LogCommand {
			return false
		}
	}
	return true
}

// finish waits for the write in the background, if there is one, and returns its error.
func (l *parallelLog) finish() error {
	w := l.newest.Load()
	if w == nil {
		return nil
	}
	<-w.done
	return w.err
}

// isStoring reports whether a write is running in the background.
func (l *parallelLog) isStoring() bool {
	w := l.newest.Load()
	if w == nil {
		return false
	}
	select {
	case <-w.done:
		return false
	default:
		return true
	}
}

// writeOf returns the newest write if a request ends with the same entry, and otherwise nil.
func (l *parallelLog) writeOf(request *raft.AppendEntriesRequest) *parallelWrite {
	w, n := l.newest.Load(), len(request.Entries)
	if w == nil || n == 0 || request.Entries[n-1].Index != w.logs[len(w.logs)-1].Index {
		return nil
	}
	return w
}

// stored waits until this node has stored the entries of a request. It returns false if that fails, or
// if the raft instance ends first.
func (l *parallelLog) stored(request *raft.AppendEntriesRequest) bool {
	w, n := l.newest.Load(), len(request.Entries)
	if w == nil || n == 0 || request.Entries[n-1].Index < w.logs[0].Index {
		return true
	}
	select {
	case <-w.done:
		return w.err == nil
	case <-l.stop:
		return false
	}
}

// GetLog reads an entry. A leader can read entries that are still being written, to send them. A
// follower can't: raft calls GetLog before it acknowledges an entry that the node already has.
func (l *parallelLog) GetLog(index uint64, log *raft.Log) error {
	if w := l.newest.Load(); w != nil && index >= w.logs[0].Index {
		select {
		case <-w.done: // the entries may have been replaced since
		default:
			if i := index - w.logs[0].Index; i < uint64(len(w.logs)) && l.leads() {
				*log = *w.logs[i]
				return nil
			}
			<-w.done
		}
		if w.err != nil { // the store returns ErrLogNotFound, and raft would send an old snapshot instead
			return w.err
		}
	}
	return l.LogStore.GetLog(index, log)
}

// StoreLog stores one entry.
func (l *parallelLog) StoreLog(log *raft.Log) error { return l.StoreLogs([]*raft.Log{log}) }

// FirstIndex returns the index of the first entry on disk, or 0.
func (l *parallelLog) FirstIndex() (uint64, error) {
	l.finish()
	return l.LogStore.FirstIndex()
}

// LastIndex returns the index of the last entry on disk, or 0.
func (l *parallelLog) LastIndex() (uint64, error) {
	l.finish()
	return l.LogStore.LastIndex()
}

// DeleteRange deletes entries.
func (l *parallelLog) DeleteRange(first, last uint64) error {
	l.finish()
	return l.LogStore.DeleteRange(first, last)
}

// IsMonotonic reports whether the store rejects gaps.
func (l *parallelLog) IsMonotonic() bool { return isMonotonic(l.LogStore) }

// parallelTransport holds back acknowledgements until this node has stored the entries, too. It has no
// pipeline to guard: raftfix opens none.
type parallelTransport struct {
	Transport
	log *parallelLog
}

// AppendEntries sends entries.
func (t *parallelTransport) AppendEntries(id raft.ServerID, a raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	own, start := t.log.writeOf(args), time.Now()
	err := t.Transport.AppendEntries(id, a, args, resp)
	took := time.Since(start)
	if err == nil && !t.log.stored(args) {
		return errNotStored
	}
	if err != nil {
		t.log.race.forget(id)
	} else if own != nil && resp.Success {
		t.log.race.record(args.Term, id, writeTimes{own: own.took, member: took})
	}
	return err
}
