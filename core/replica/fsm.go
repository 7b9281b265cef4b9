package replica

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

// fsm applies committed entries to the machine. One goroutine calls it at a time: raft's, or that of a direct
// commit. Others read the machine with view.
type fsm struct {
	observer Observer
	broken   func(error)              // called if this node can't apply an entry or a snapshot
	changed  func()                   // called when a member, the identity, the skipped tokens or restoring may have changed
	learned  func(lock.Lineage) error // stores a new lineage; may be nil
	batched  func(*lock.Machine)      // called after each batch, before its responses and without a lock; may be nil
	isAdrift func() bool              // see directLog.isAdrift; may be nil
	hints    *hints
	longest  *longestLease
	progress *atomic.Uint64 // see Replica.progress
	applied  atomic.Uint64  // index of the last entry that was applied; 0 before the first
	lastStep atomic.Uint64  // index of the last applied entry for which movesCounter is true
	lost     atomic.Bool    // the machine reports lost records; for readers that must not lock it
	growth   growth

	restoring atomic.Bool // from a backup's first part until its identity is stored, or the parts are discarded

	mu          sync.RWMutex
	machine     *lock.Machine
	checkpoints checkpoints
	failed      error // set when an entry could not be applied

	identity lock.Identity // the last one passed to learned
	entry    lock.Entry    // reused for decoding
}

func newFSM(o Observer, broken func(error), changed func()) *fsm {
	return &fsm{
		observer: o, broken: broken, changed: changed, hints: new(hints), longest: new(longestLease),
		progress: new(atomic.Uint64), growth: newGrowth(), machine: lock.New(),
	}
}

// Apply applies one entry. It returns a *lock.Outcome, or an error if this node can't
// apply the entry.
func (f *fsm) Apply(l *raft.Log) any {
	f.prepareRestore(l)
	response := f.applyLocked(l)
	if err := f.passLineage(); err != nil {
		return err
	}
	f.passRestoring()
	return response
}

// passRestoring updates restoring. It must follow passLineage, or the node would announce its old identity once more.
func (f *fsm) passRestoring() {
	restoring := f.machine.Restoring()
	if restoring == f.restoring.Load() {
		return
	}
	f.restoring.Store(restoring)
	f.changed()
}

// passLineage stores the lineage if it has changed. It writes to disk, so it must not lock the machine. It needs no
// lock, because only this goroutine changes the machine.
func (f *fsm) passLineage() error {
	if f.learned == nil || f.machine.Identity() == f.identity {
		return nil
	}
	if err := f.learned(f.machine.Lineage()); err != nil {
		f.broken(err)
		return err
	}
	f.identity = f.machine.Identity()
	f.changed()
	return nil
}

func (f *fsm) applyLocked(l *raft.Log) any {
	f.mu.Lock()
	defer f.mu.Unlock()
	response := f.apply(l)
	f.applied.Store(l.Index)
	f.lost.Store(f.machine.LostAt() != 0)
	f.progress.Add(1)
	f.growth.add(l)
	return response
}

// prepareRestore decodes the staged backup if the entry adopts it. That takes as long as reading a snapshot,
// so it must count as progress, and must not block those who ask for the node's status. It needs no lock,
// because only this goroutine changes the machine.
func (f *fsm) prepareRestore(l *raft.Log) {
	if !f.machine.Restoring() {
		return
	}
	var e lock.Entry
	if lock.DecodeEntry(l.Data, &e) != nil {
		return // apply reports the error
	}
	if slices.ContainsFunc(e.Commands, func(c lock.Command) bool { return c.Kind == lock.KindRestore }) {
		f.machine.DecodeStaged(func(r io.Reader) io.Reader { return progressReader{r, f.progress} })
	}
}

// ApplyBatch applies entries that were committed together. It unlocks the machine after each, so that the
// node can report its status during a replay.
func (f *fsm) ApplyBatch(logs []*raft.Log) []any {
	responses := make([]any, len(logs))
	for i, l := range logs {
		if l.Type == raft.LogCommand {
			responses[i] = f.Apply(l)
		}
	}
	if f.batched != nil {
		f.batched(f.machine)
	}
	return responses
}

func (f *fsm) apply(l *raft.Log) any {
	if f.failed != nil {
		return f.failed // applying later entries would make the replicas differ
	}
	if err := lock.DecodeEntry(l.Data, &f.entry); err != nil {
		if errors.Is(err, lock.ErrTooNew) {
			err = fmt.Errorf("%w: %w", ErrTooNew, err)
		}
		f.failed = fmt.Errorf("apply entry %d: %w", l.Index, err)
		f.broken(f.failed)
		return f.failed
	}
	out := new(lock.Outcome) // not reused: the service reads it while the next entry is applied
	start := time.Now()
	f.machine.Apply(&f.entry, out)
	if f.failed = f.hints.record(f.machine); f.failed != nil {
		f.broken(f.failed)
		return f.failed
	}
	f.longest.observe(&f.entry, out)
	if movesCounter(&f.entry) {
		f.lastStep.Store(l.Index)
	}
	out.Index, out.Term = l.Index, l.Term
	f.checkpoints.add(Checkpoint{l.Index, l.Term, f.machine.Hash()})
	if f.observer != nil {
		f.observer.Applied(l.Index, &f.entry, out, time.Since(start))
	}
	for i := range f.entry.Commands {
		switch kind := f.entry.Commands[i].Kind; {
		case kind == lock.KindMember, kind == lock.KindRecover:
			f.changed()
		case kind == lock.KindRestore && out.Results[i].Status == lock.Done && f.observer != nil:
			f.observer.Restored(f.machine)
		}
	}
	return out
}

// Snapshot copies the machine, so that entries can be applied while raft writes the copy.
func (f *fsm) Snapshot() (raft.FSMSnapshot, error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if f.failed != nil {
		return nil, f.failed
	}
	if f.isAdrift != nil && f.isAdrift() { // raft could give the snapshot a wrong index
		return nil, raft.ErrNothingNewToSnapshot
	}
	// A snapshot would lack the staged parts, or the cause of the grace period.
	if f.machine.Restoring() || f.machine.GraceCauses()&lock.AfterCrash != 0 {
		return nil, raft.ErrNothingNewToSnapshot // raft tries again later
	}
	return snapshot{f.machine.Snapshot(), f.growth.snapshotTaken()}, nil
}

// Restore replaces the machine by a snapshot. If the snapshot is invalid, it changes
// nothing.
func (f *fsm) Restore(r io.ReadCloser) error {
	m, err := lock.Read(progressReader{r, f.progress})
	if errors.Is(err, lock.ErrTooNew) {
		err = fmt.Errorf("restore snapshot: %w: %w", ErrTooNew, err)
		f.broken(err)
		return err
	}
	if err != nil {
		return fmt.Errorf("restore snapshot: %w", err)
	}
	f.mu.Lock()
	f.machine, f.checkpoints = m, nil
	f.lost.Store(m.LostAt() != 0)
	if f.observer != nil {
		f.observer.Restored(m)
	}
	f.mu.Unlock()
	f.changed()
	_ = f.passLineage() // after an error, the raft instance ends
	f.passRestoring()
	return nil
}

// view calls do with the machine. The function must not change or keep it.
func (f *fsm) view(do func(m *lock.Machine)) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	do(f.machine)
}

// snapshot is a copy of the machine.
type snapshot struct {
	copy   *lock.Snapshot
	stored func(size int64)
}

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	size, err := s.copy.WriteTo(sink)
	if err != nil {
		return errors.Join(fmt.Errorf("write snapshot: %w", err), sink.Cancel())
	}
	if err := sink.Close(); err != nil {
		return err
	}
	s.stored(size)
	return nil
}

func (s snapshot) Release() {}
