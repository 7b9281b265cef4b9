package replica

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica/internal/store"
	"github.com/ticketing-io/ticketing/internal/base/wakeup"
)

// A disk snapshot of a running server looks like the data after a crash, and only its age shows that the server may
// have gone on serving. So a node keeps a sign of life inside its data directory, and doubts data whose last one is
// old. outdated_election.go has what a doubt leads to.
//
// Invariant: a doubt is on disk before raft starts, and stays there until the node has caught up with a serving leader.
// So neither a restart nor the entries of a failed election make the data look recent.
//
// Invariant: nothing but the start of a node with a doubt, and a clean stop, waits for a write of this file.

const (
	aliveFormat = 1
	aliveMinor  = 1
	// aliveSize is the length to which the file is padded, so that it is overwritten in place, even on a full disk.
	aliveSize = 400
	// aliveInterval is the time between two signs of life.
	aliveInterval = 30 * time.Second
	// aliveCheck is how soon any other change is written.
	aliveCheck = time.Second
	// outdatedAge is how far the last sign of life may be from the time of day at a start after a crash.
	outdatedAge = 250 * time.Second
	// leaseLearningTime is how long a node must watch the leases to know the longest one. It covers weekly jobs.
	leaseLearningTime = 8 * 24 * time.Hour
)

// aliveRecord is a sign of life. outdated_files.go stores it.
type aliveRecord struct {
	// Format is 0 if the file is missing or invalid.
	Format int `json:"format"`
	// Minor is 0 if version 0.11.0 wrote the record.
	Minor int `json:"minor,omitempty"`
	// At is the last sign of life. It stands still during a doubt.
	At time.Time `json:"alive_at"`
	// Term is raft's term when the record was written.
	Term uint64 `json:"term"`
	// Applied is the index of a committed entry that the log had by then, or 0.
	Applied uint64 `json:"applied_index,omitempty"`
	// Running is false after a clean stop.
	Running bool `json:"running,omitempty"`
	// InDoubt is true while the data may be outdated.
	InDoubt bool `json:"in_doubt,omitempty"`
	// Longest is the longest lease that was granted or renewed, or 0 if there was none.
	Longest time.Duration `json:"longest_lease_ns,omitempty"`
	// Since is when the node began to record Longest. It is zero if that covers the whole life of the data.
	Since time.Time `json:"longest_lease_since,omitzero"`
}

type storedAliveRecord struct {
	aliveRecord
	Checksum string `json:"checksum"`
}

func (a aliveRecord) encode() []byte {
	stored := storedAliveRecord{aliveRecord: a}
	line := encodeMarkerLine(&stored, &stored.Checksum)
	return append(line, bytes.Repeat([]byte("\n"), max(0, aliveSize-len(line)))...)
}

// decodeAliveRecord returns a zero record for anything that it can't verify, and for a newer format.
func decodeAliveRecord(data []byte) aliveRecord {
	var stored storedAliveRecord
	isIntact := decodeMarkerLine(data, 1, &stored, &stored.Checksum)
	if !isIntact || stored.Format != aliveFormat {
		return aliveRecord{}
	}
	return stored.aliveRecord
}

// afterStart returns the record with which a node starts on existing data. last is the log's last entry, and leftOpen
// says that the log was not closed. These two stand in for the record after a version that keeps none.
func (a aliveRecord) afterStart(now time.Time, last raft.Log, leftOpen bool) aliveRecord {
	logIsAhead := last.Term > a.Term && last.AppendedAt.Sub(a.At) > outdatedAge
	olderVersionRan := a.Format == 0 || logIsAhead && !a.InDoubt
	if olderVersionRan {
		a = aliveRecord{Format: aliveFormat, At: last.AppendedAt.UTC(), Longest: a.Longest, Since: now.UTC()}
	}

	hasCrashed := leftOpen || a.Running
	isRecent := now.Sub(a.At).Abs() <= outdatedAge // if the clock was set back further, the age is unknown
	a.InDoubt = a.InDoubt || hasCrashed && !isRecent
	return a
}

// longestLease returns the longest lease that the data has seen, or 0 if that is unknown.
func (a aliveRecord) longestLease() time.Duration {
	isComplete := a.Since.IsZero() || a.At.Sub(a.Since) >= leaseLearningTime
	if !isComplete {
		return 0
	}
	return a.Longest
}

// readAliveRecord returns a zero record if it can't read one. The log then has to tell the age of the data.
func readAliveRecord(from Notes) aliveRecord {
	if from == nil {
		return aliveRecord{}
	}
	data, err := from.Read()
	if err != nil {
		return aliveRecord{}
	}
	return decodeAliveRecord(data)
}

// liveness is a node's record in memory.
type liveness struct {
	longest longestLease

	mu     sync.Mutex
	record aliveRecord // zero until the stores have been opened

	writing diskMutex
	stored  aliveRecord // the last one written; guarded by writing
}

func (l *liveness) current() aliveRecord { return l.update(func(*aliveRecord) {}) }

func (l *liveness) update(change func(*aliveRecord)) aliveRecord {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.record.Longest = l.longest.get()
	change(&l.record)
	return l.record
}

func (l *liveness) isInDoubt() bool { return l.current().InDoubt }

// longestLease is a duration that only rises.
type longestLease struct{ value atomic.Int64 }

func (l *longestLease) get() time.Duration { return time.Duration(l.value.Load()) }

func (l *longestLease) raise(lease time.Duration) {
	for old := l.get(); lease > old; old = l.get() {
		l.value.CompareAndSwap(int64(old), int64(lease))
	}
}

// observe notes the leases that an entry has granted or renewed. A reservation never lengthens a grace period.
func (l *longestLease) observe(e *lock.Entry, out *lock.Outcome) {
	for i := range out.Results {
		if e.Commands[i].Kind == lock.KindReserve {
			continue
		}
		switch out.Results[i].Status {
		case lock.Granted, lock.Reclaimed, lock.Renewed:
			l.raise(e.Commands[i].Lease)
		}
	}
}

// judgeAge decides whether the data may be outdated, once in a process, and stores a doubt.
func (r *Replica) judgeAge(s *Stores) error {
	if r.opts.Alive == nil {
		return nil
	}
	if r.alive.current().Format == 0 {
		first, err := r.firstAliveRecord(s)
		if err != nil {
			return err
		}
		r.alive.longest.raise(first.Longest)
		r.alive.update(func(a *aliveRecord) { *a = first })
		if first.InDoubt {
			r.log.Warn("the log may be outdated, as after a long power cut or a return to a copy or a disk snapshot",
				"last_sign_of_life", first.At)
		}
	}
	if !r.alive.isInDoubt() {
		return nil
	}
	return r.storeAlive(true)
}

func (r *Replica) firstAliveRecord(s *Stores) (aliveRecord, error) {
	snapshots, errList := s.Snapshots.List()
	last, errLast := s.Log.LastIndex()
	err := errors.Join(errList, errLast)
	isNew := last <= 1 && len(snapshots) == 0 // the first entry only lists the founders
	if err != nil || isNew {
		return aliveRecord{Format: aliveFormat}, err
	}
	var entry raft.Log
	if last > 0 {
		err = s.Log.GetLog(last, &entry)
	}
	if len(snapshots) > 0 {
		last = max(last, snapshots[0].Index)
	}
	stored := readAliveRecord(r.opts.Alive)
	first := stored.afterStart(r.wallClock(), entry, s.LeftOpen)
	if last < stored.Applied {
		first.Applied = last
		first.InDoubt = first.InDoubt || r.currentNote().whole() // otherwise a recovery is due anyway
	}
	if r.currentNote().Plan != nil { // an admin's recovery has its own grace period, or a waiver
		first.InDoubt = false
	}
	return first, err
}

// storeAlive writes the record if it has changed, or if a sign of life is due.
func (r *Replica) storeAlive(isRunning bool) error {
	r.alive.writing.Lock()
	defer r.alive.writing.Unlock()
	now := r.wallClock().UTC()
	next := r.alive.update(func(a *aliveRecord) {
		isDue := r.alive.stored.Format == 0 || now.Sub(a.At).Abs() >= aliveInterval
		if isDue && !a.InDoubt {
			a.At = now
		}
		a.Minor, a.Running = aliveMinor, isRunning
	})
	// These alone aren't worth a write, which would compete with those of an election or of the log.
	r.alive.stored.Term, r.alive.stored.Applied = next.Term, next.Applied
	if next == r.alive.stored {
		return nil
	}
	if err := r.opts.Alive.Write(next.encode()); err != nil {
		return fmt.Errorf("write the sign of life: %w", err)
	}
	r.alive.stored = next
	return nil
}

// keepAlive is the loop that writes the signs of life. A failure costs at most a needless grace period, so it doesn't
// end the raft instance.
func (ri *raftInstance) keepAlive() {
	r := ri.r
	if r.opts.Alive == nil {
		return
	}
	check := wakeup.NewTicker(aliveCheck)
	defer check.Stop()
	for hadFailed := false; ; {
		term := ri.raft.CurrentTerm()
		_, _, applied := ri.indexes()
		r.alive.update(func(a *aliveRecord) { a.Term, a.Applied = term, cmp.Or(applied, a.Applied) })
		err := r.storeAlive(true)
		if !hadFailed {
			r.logAliveFailure(err)
		}
		hadFailed = err != nil
		select {
		case <-check.C:
		case <-ri.stop:
			return
		}
	}
}

// recordCleanStop spares the next start a grace period, unless the data is still in doubt.
func (r *Replica) recordCleanStop() {
	if r.opts.Alive != nil {
		r.logAliveFailure(r.storeAlive(false))
	}
}

func (r *Replica) logAliveFailure(err error) {
	if err != nil && !errors.Is(err, store.ErrDisplaced) {
		r.log.Warn("cannot write to the data directory, so the next start may have a needless grace period",
			"error", err)
	}
}

// forgetCrash makes a data directory look cleanly stopped, because an admin's recovery has taken care of the crash.
func forgetCrash(dir string) error {
	record := readAliveRecord(aliveIn(dir))
	if record.Format == 0 {
		return nil
	}
	record.Running, record.InDoubt, record.Applied = false, false, 0
	return aliveIn(dir).Write(record.encode())
}
