package replica

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// restoreStartTimeout limits the time from the receipt of a backup until its first part is proposed.
const restoreStartTimeout = 2 * time.Minute

// RestoreSnapshot replaces the grants, the time and the token counter of the cluster by
// those of a snapshot, and begins a new life of its origin. It raises the counter beyond every token ever granted. After that,
// the cluster grants no locks for GracePeriod, unless waive is true. If necessary, it first
// raises the feature level like Finalize.
//
// An empty node first starts its cluster: see firststart_founding.go. A cluster that reports lost records may have
// granted locks. Its state is then saved in the data directory, and waive is refused.
//
// Another restore can correct a wrong one until the cluster grants a lock. It can't
// waive a grace period that is running.
//
// It returns ErrBadSnapshot if the snapshot is invalid, ErrNotFresh if any other cluster has
// granted a lock, and ErrNotLeader if this node does not serve.
//
// Once its parts are being committed, ctx no longer ends a restore. It fails if they make no progress.
// It returns when the reachable members announce the new identity: see identity_restore.go.
func (r *Replica) RestoreSnapshot(ctx context.Context, from io.Reader, waive bool) error {
	file, err := readBackup(from)
	if err != nil {
		return err
	}
	if r.Status().Storage != HasState {
		if err := r.foundForRestore(ctx); err != nil {
			return err
		}
	}
	ri, err := r.leading()
	if err != nil {
		return err
	}
	// Check this before the service stops; the machine checks it again.
	if err := r.checkRestorable(waive); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, restoreStartTimeout)
	defer cancel()
	err = r.raiseLevel(ctx, file.level)
	if err != nil {
		return err
	}
	// The leading loop runs the task, so that nothing is granted meanwhile.
	done := make(chan error, 1)
	task := func() {
		r.elected()
		done <- ri.restore(file, waive)
		ri.leadership.poke()
	}
	select {
	case ri.tasks <- task:
	case <-ri.stop:
		return ErrNotLeader
	case <-ctx.Done():
		return ctx.Err()
	}
	err = <-done
	if err != nil {
		return err
	}
	ri.awaitRestoredMembers()
	return nil
}

// backup is a valid backup in the current layout. It doesn't keep the decoded table, because the machine decodes its own,
// and a node with a full table has no memory for both.
type backup struct {
	parts    []string // in one piece, it would stall the node while it grows
	level    uint32
	identity lock.Identity
	held     int
}

func readBackup(from io.Reader) (*backup, error) {
	table, err := lock.ReadBackup(from)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadSnapshot, err)
	}
	b := &backup{level: table.Level(), identity: table.Identity(), held: table.Held()}
	_, err = table.Snapshot().WriteTo(b)
	if err != nil {
		return nil, fmt.Errorf("encode the state to restore: %w", err)
	}
	return b, nil
}

// Write adds to the parts. All but the last have lock.MaxPart bytes.
func (b *backup) Write(data []byte) (int, error) {
	rest := data
	last := len(b.parts) - 1
	if last >= 0 {
		n := min(len(rest), lock.MaxPart-len(b.parts[last]))
		b.parts[last] += string(rest[:n])
		rest = rest[n:]
	}
	for part := range slices.Chunk(rest, lock.MaxPart) {
		b.parts = append(b.parts, string(part))
	}
	return len(data), nil
}

// restore commits a backup in parts, and then the entry that makes all nodes adopt it.
func (ri *raftInstance) restore(file *backup, waive bool) error {
	term := ri.raft.CurrentTerm()
	for _, part := range file.parts {
		e := lock.Entry{Commands: []lock.Command{{Kind: lock.KindStage, Part: part}}}
		if _, err := ri.apply(lock.AppendEntry(nil, &e), func() {}); err != nil || ri.raft.CurrentTerm() != term {
			return errRestoreInterrupted
		}
		ri.progressed()
	}
	file.parts = nil
	err := ri.awaitSilentMembers()
	isInterrupted := err != nil || ri.raft.CurrentTerm() != term
	if isInterrupted {
		return errRestoreInterrupted
	}
	ri.progressed()

	// The parts are applied, and so is everything that this node acknowledged before it stopped serving. Another leader
	// could add more, but its first entry discards the parts.
	replaced, err := ri.r.saveReplaced()
	if err != nil {
		return err
	}
	ri.progressed()

	e := ri.epochEntry(
		lock.Command{Kind: lock.KindRestore, Recovery: ri.r.opts.Timers.operatorRecovery(waive)},
		lock.Command{Kind: lock.KindLife, Lineage: ri.r.restoredLife(file.identity)},
	)
	switch out, err := ri.apply(lock.AppendEntry(nil, &e), func() {}); {
	case err != nil:
		return fmt.Errorf("%w: restore: %w", ErrUnknown, err)
	case out.Results[0].Status != lock.Done:
		return cmp.Or(ri.r.checkRestorable(waive), errRestoreInterrupted)
	}
	ri.r.mu.Lock()
	ri.r.replaced = replaced
	ri.r.mu.Unlock()
	ri.r.log.Warn("snapshot restored", "locks", file.held, "grace_period", ri.r.opts.Timers.gracePeriod(waive))
	return nil
}

var errRestoreInterrupted = fmt.Errorf("nothing was restored: %w", errLeadershipChanged)

// checkRestorable returns why the machine would refuse a restore, or nil.
func (r *Replica) checkRestorable(waive bool) (err error) {
	r.view(func(m *lock.Machine) {
		_, isInGracePeriod := m.GraceUntil()
		switch {
		case m.JustRestored() && waive && isInGracePeriod:
			err = refuse("the grace period of the last restore is still running, and another restore cannot end it: " +
				"restore without --without-grace-period")
		case m.JustRestored(), !m.HasGranted():
		case m.LostAt() != 0 && waive:
			err = refuse("the cluster has granted locks since it lost its records, so this restore needs its grace period")
		case m.LostAt() != 0:
		case m.Skipped() >= lock.TokenJump:
			err = fmt.Errorf("%w, or continues from an earlier restore or recovery", ErrNotFresh)
		default:
			err = ErrNotFresh
		}
	})
	return err
}

// operatorRecovery makes up for any number of lost grants.
func (t Timers) operatorRecovery(waive bool) *lock.Recovery {
	return &lock.Recovery{Grace: t.gracePeriod(waive), Jump: lock.TokenJump}
}

func (t Timers) gracePeriod(waive bool) time.Duration {
	if waive {
		return 0
	}
	return cmp.Or(t.Grace, GracePeriod)
}
