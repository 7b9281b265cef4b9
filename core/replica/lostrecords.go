package replica

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/durable"
)

// A cluster whose founders had served reports that its records are lost. core/lock/loss.go has what follows from that.

// acceptTimeout limits the wait for the entry that ends the report.
const acceptTimeout = 2 * outcomeTimeout

// hasServed reports whether this empty node has lost records by accident. Those who discard them on purpose keep
// grantedFile and remove the other signs. A sign alone may be no more than the age of the node's files.
func (r *Replica) hasServed() bool {
	isCertain := r.opts.HasServed != nil && r.opts.HasServed()
	hasGranted := r.hints.granted.value.Load() != nil && !r.followsTrial()
	return isCertain || hasGranted && r.signOfEarlierLife() != ""
}

// hasLostData returns Status.LostData. The caller holds r.mu.
func (r *Replica) hasLostData() bool { return r.storage != HasState && r.founding.reportsLoss() }

// lossReport returns the command that reports lost records, if it is due when the cluster rises to a level. That is
// at its first epoch, unless a founder was down or outdated then. A restore may have come in between.
func (r *Replica) lossReport(level uint32) []lock.Command {
	var reachesLevel, wasRestored bool
	r.view(func(m *lock.Machine) {
		reachesLevel = m.Level() < lock.LossLevel && level >= lock.LossLevel
		wasRestored = m.Skipped() >= lock.TokenJump
	})
	isDue := reachesLevel && !wasRestored && r.currentFounding().reportsLoss()
	if !isDue {
		return nil
	}
	now := time.Duration(max(1, r.wallClock().UnixNano()))
	return []lock.Command{{Kind: lock.KindLoss, Wall: now}}
}

// acceptLoss ends the report of lost records.
func (r *Replica) acceptLoss() error {
	if _, err := r.leading(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(r.ctx, acceptTimeout)
	defer cancel()
	if err := r.orderAtAnyLevel(ctx, lock.Command{Kind: lock.KindLoss}); err != nil {
		return err
	}
	r.log.Warn("an admin has accepted the loss of the earlier records")
	return nil
}

// saveReplaced writes the state that a restore is about to replace into the data directory, and returns the file's name.
// It returns "" if there is nothing to keep. Each life has one file, so a repeated attempt needs no more room.
func (r *Replica) saveReplaced() (string, error) {
	var state *lock.Snapshot
	var life uint64
	r.view(func(m *lock.Machine) {
		if m.HasGranted() || len(m.Jobs()) > 0 {
			state, life = m.Snapshot(), m.Identity().Life
		}
	})
	if state == nil || r.opts.DataDir == "" {
		return "", nil
	}

	name := filepath.Join(r.opts.DataDir, fmt.Sprintf("replaced-%016x.snapshot", life))
	err := durable.Replace(name, func(file *os.File) error {
		_, err := state.WriteTo(file)
		return err
	})
	if err != nil {
		return "", refuse("cannot save the present state before the restore replaces it: %v", err)
	}
	r.log.Warn("saved the state that the restore replaces", "file", name)
	return name, nil
}

// lostAt returns when a state began without its earlier records, or zero.
func lostAt(m *lock.Machine) time.Time {
	if m.LostAt() == 0 {
		return time.Time{}
	}
	return time.Unix(0, int64(m.LostAt())).UTC()
}
