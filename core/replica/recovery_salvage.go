package replica

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica/internal/store"
	"github.com/ticketing-io/ticketing/internal/base/durable"
)

// Salvaged is the result of Salvage.
type Salvaged struct {
	Damage error  // the first one found; nil if there was nothing to do
	Aside  string // the directory with the previous files
	Locks  int    // how many were kept
}

// Salvage makes the damaged data directory of a stopped single server usable again. It keeps the locks
// up to the damage, and moves the previous files aside. The server then continues far above all earlier
// tokens, and grants no locks for GracePeriod, unless waive is true.
//
// Salvage does nothing if the server can start. If it is interrupted, the server doesn't start until it
// is repeated. Its errors include ErrInUse, ErrNotData and ErrTooNew.
func Salvage(o Options, waive bool) (s Salvaged, err error) {
	o.Single, o.Notes = true, noteInDir{filepath.Join(o.DataDir, noteFile)}
	o.asSingle()
	if _, err := os.Stat(filepath.Join(o.DataDir, noteFile)); store.IsLost(err) && !hasStores(o.DataDir) {
		return s, fmt.Errorf("%w: no server has used %s", ErrNotData, o.DataDir)
	}
	r := &Replica{opts: o, log: cmp.Or(o.Logger, slog.New(slog.DiscardHandler))}
	if r.lock, err = lockDir(o.DataDir); err != nil {
		return s, err
	}
	defer r.unlock()
	if err := r.hints.load(o.DataDir); err != nil {
		return s, err
	}
	if s.Damage = r.findDamage(); !store.IsLost(s.Damage) && !errors.Is(s.Damage, ErrLogGone) {
		return Salvaged{}, s.Damage
	}
	remains, err := store.ReadRemains(o.DataDir)
	if err != nil {
		return s, err
	}
	if len(remains.Members) > 0 && string(remains.Members[0].Address) != o.Self.Raft {
		return s, fmt.Errorf("%w: it belongs to a cluster node", ErrNotData)
	}
	m, err := replay(remains)
	if err != nil {
		return s, err
	}
	if s.Aside, err = r.makeAside(); err != nil {
		return s, fmt.Errorf("keep the damaged files: %w", err)
	}
	s.Locks = m.Held()
	return s, r.rebuild(m, remains, s.Aside, waive)
}

// findDamage makes the checks of a start.
func (r *Replica) findDamage() (err error) {
	if err := checkUnused(r.opts.DataDir); err != nil {
		return err
	}
	if r.note, err = r.opts.loadNote(); err != nil {
		return err
	}
	ri := &raftInstance{r: r, stop: make(chan struct{})}
	if ri.stores, err = ri.openStores(); err != nil {
		return err
	}
	return ri.closeStores()
}

// replay returns the state after the remaining entries.
func replay(remains store.Remains) (*lock.Machine, error) {
	f := newFSM(nil, func(error) {}, func() {})
	if remains.State != nil {
		if err := f.Restore(io.NopCloser(bytes.NewReader(remains.State))); err != nil {
			return nil, err
		}
	}
	f.ApplyBatch(remains.Entries)
	return f.machine, f.failed
}

// makeAside creates a directory for the previous files, with a copy of the note.
func (r *Replica) makeAside() (string, error) {
	dir, err := os.MkdirTemp(r.opts.DataDir, store.AsidePrefix+time.Now().UTC().Format("20060102T150405Z-"))
	if data, _ := r.opts.Notes.Read(); err == nil && data != nil {
		err = durable.WriteFile(filepath.Join(dir, noteFile), data)
	}
	return dir, err
}

// rebuild replaces the files by a snapshot of m and a log with the recovery.
func (r *Replica) rebuild(m *lock.Machine, remains store.Remains, aside string, waive bool) error {
	skipped := max(m.Skipped(), r.skippedBefore(remains))
	if !r.note.Salvaging {
		skipped += min(lock.TokenJump, lock.MaxToken-skipped)
	}
	err := r.updateNote(func(n *note) { n.Salvaging, n.HadState, n.Skipped = true, true, &skipped })
	if err = errors.Join(err, r.hints.level.raise(lock.RecoveryLevel)); err != nil {
		return err
	}
	recovery := r.opts.Timers.operatorRecovery(waive)
	if recovery.Skipped = skipped - lock.TokenJump; m.Skipped() >= skipped {
		recovery.Jump = 0 // m has the recovery of an interrupted attempt
	} else if !m.HasGranted() {
		recovery.Skipped, recovery.Jump = skipped, 0 // the number is known, so m needn't allow for a missed restore
	}
	level := lock.Command{Kind: lock.KindLevel, Level: uint32(min(*r.hints.level.value.Load(), lock.Level))} // the damage may hide it
	e := lock.Entry{First: uint64(time.Now().UnixMicro()), Commands: []lock.Command{{Kind: lock.KindRecover, Recovery: recovery}, level}}
	next := &raft.Log{Index: remains.Index + 1, Term: remains.Term + 1, Type: raft.LogCommand, Data: lock.AppendEntry(nil, &e)}
	if err := store.Rebuild(r.storeOptions(func(error) {}), aside, m.Snapshot(), raft.Configuration{Servers: singleServers()}, next); err != nil {
		return err
	}
	if err := forgetCrash(r.opts.DataDir); err != nil {
		return err
	}
	return r.updateNote(func(n *note) {
		n.Salvaging = false
		n.Lineage = r.nextLife(latest(m.Identity(), n.lineage().Identity), nil)
		n.mend()
	})
}

// skippedBefore returns how many tokens were skipped, from outside the log: the damage may hide recoveries.
func (r *Replica) skippedBefore(remains store.Remains) uint64 {
	if recorded := cmp.Or(r.note.Skipped, r.hints.granted.value.Load()); recorded != nil {
		return *recorded
	}
	if r.note.HadState && !remains.LostSnapshot {
		return 0 // only older versions have served, and their restores are in the snapshot
	}
	return unknownSkipped
}

// recordSkipped records the number of skipped tokens, before a new leader grants any above them.
func (ri *raftInstance) recordSkipped() error {
	var skipped uint64
	ri.r.view(func(m *lock.Machine) { skipped = m.Skipped() })
	if old := ri.r.currentNote().Skipped; old != nil && *old >= skipped || skipped == 0 && !ri.r.opts.Single {
		return nil
	}
	return ri.failOn(ri.r.updateNote(func(n *note) { n.Skipped = &skipped }))
}
