package replica

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/durable"
)

// A cluster whose founders had served reports that its records are lost. core/lock/loss.go has what follows from that.

// acceptTimeout limits the wait for the entry that ends the report.
const acceptTimeout = 2 * outcomeTimeout

// hasServed reports whether this empty node has lost records by accident. A deliberate discard keeps only grantedFile,
// where "rm DIR/*" keeps all hidden files. A sign alone may be no more than the age of the node's files.
func (r *Replica) hasServed() bool {
	isCertain := r.followsDisplacement() || r.opts.HasServed != nil && r.opts.HasServed()
	hasGranted := r.hints.granted.value.Load() != nil && !r.followsTrial()
	looksAccidental := r.hints.level.value.Load() != nil || r.signOfEarlierLife() != ""
	return isCertain || hasGranted && looksAccidental
}

// hasLostData returns Status.LostData. The caller holds r.mu.
func (r *Replica) hasLostData() bool { return r.storage != HasState && r.founding.reportsLoss() }

// noticeLoss records the loss if this empty node has served, and the tokens that it has skipped in any case.
func (r *Replica) noticeLoss() {
	var f Founding
	if r.hasServed() {
		f = Founding{LostAt: time.Duration(max(1, r.wallClock().UnixNano())), Skipped: r.currentMarker().Skipped}
	}
	if granted := r.hints.granted.value.Load(); granted != nil {
		f.Skipped = max(f.Skipped, *granted)
	}
	r.learnFounding(f)
}

// pendingLoss returns the time of a loss that the state doesn't report yet, or 0. The first epoch reports it, but an old
// version may have begun that at a level that can't.
func (f Founding) pendingLoss(m *lock.Machine) time.Duration {
	hadLeader := len(m.Members()) > 0 // otherwise, only a recovery can have skipped tokens
	wasRestored := hadLeader && m.Skipped() >= f.Skipped+lock.TokenJump
	if !f.reportsLoss() || m.Level() >= lock.LossLevel || wasRestored {
		return 0
	}
	return f.LostAt
}

func (r *Replica) pendingLoss() (at time.Duration) {
	f := r.currentFounding()
	r.view(func(m *lock.Machine) { at = f.pendingLoss(m) })
	return at
}

// acceptLoss ends the report of lost records.
func (r *Replica) acceptLoss() error {
	if _, err := r.leading(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(r.ctx, acceptTimeout)
	defer cancel()
	if err := r.order(ctx, lock.Command{Kind: lock.KindLoss}); err != nil {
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
	at := m.LostAt()
	if at == 0 {
		return time.Time{}
	}
	return time.Unix(0, int64(at)).UTC()
}
