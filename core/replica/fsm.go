package replica

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

// fsm applies committed entries to the machine. Raft calls it from one goroutine. Others
// read the machine with view.
type fsm struct {
	observer Observer
	broken   func(error) // called if this node can't apply an entry or a snapshot
	changed  func()      // called when a member's addresses may have changed
	hints    *hints

	mu          sync.RWMutex
	machine     *lock.Machine
	checkpoints checkpoints
	failed      error // set when an entry could not be applied

	entry lock.Entry // reused for decoding
}

func newFSM(o Observer, broken func(error), changed func()) *fsm {
	return &fsm{observer: o, broken: broken, changed: changed, hints: new(hints), machine: lock.New()}
}

// Apply applies one entry. It returns a *lock.Outcome, or an error if this node can't
// apply the entry.
func (f *fsm) Apply(l *raft.Log) any {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.apply(l)
}

// ApplyBatch applies entries that were committed together. It locks the machine only once.
func (f *fsm) ApplyBatch(logs []*raft.Log) []any {
	f.mu.Lock()
	defer f.mu.Unlock()
	responses := make([]any, len(logs))
	for i, l := range logs {
		if l.Type == raft.LogCommand {
			responses[i] = f.apply(l)
		}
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
	out.Index, out.Term = l.Index, l.Term
	f.checkpoints.add(Checkpoint{l.Index, l.Term, f.machine.Hash()})
	if f.observer != nil {
		f.observer.Applied(l.Index, &f.entry, out, time.Since(start))
	}
	for i := range f.entry.Commands {
		switch kind := f.entry.Commands[i].Kind; {
		case kind == lock.KindMember:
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
	if f.machine.Restoring() {
		return nil, raft.ErrNothingNewToSnapshot // raft tries again later
	}
	return snapshot{f.machine.Snapshot()}, nil
}

// Restore replaces the machine by a snapshot. If the snapshot is invalid, it changes
// nothing.
func (f *fsm) Restore(r io.ReadCloser) error {
	m, err := lock.Read(r)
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
	if f.observer != nil {
		f.observer.Restored(m)
	}
	f.mu.Unlock()
	f.changed()
	return nil
}

// view calls do with the machine. The function must not change or keep it.
func (f *fsm) view(do func(m *lock.Machine)) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	do(f.machine)
}

// snapshot is a copy of the machine.
type snapshot struct{ copy *lock.Snapshot }

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := s.copy.WriteTo(sink); err != nil {
		return errors.Join(fmt.Errorf("write snapshot: %w", err), sink.Cancel())
	}
	return sink.Close()
}

func (s snapshot) Release() {}
