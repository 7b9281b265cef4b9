package replica

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

const (
	// GracePeriod is the grace period without grants after a restore or a recovery. It is
	// the longest lease (docs/internals/PROTOCOL.md, section 2), so that all grants that were lost
	// have expired at its end.
	GracePeriod = 250 * time.Second
	// MaxSnapshot is enough bytes for a snapshot without job records. The limit is lock.MaxBackup.
	MaxSnapshot = 64 << 20
)

// SaveSnapshot writes a snapshot that contains everything acknowledged before the call, and the current time. It
// returns ErrNotLeader if this node does not serve, unless it is stranded: see Displacement.
func (r *Replica) SaveSnapshot(ctx context.Context, w io.Writer) error {
	if err := r.awaitNewestState(ctx); err != nil {
		return err
	}
	var s *lock.Snapshot
	r.view(func(m *lock.Machine) { s = m.Snapshot() })
	if !r.Displacement().Stranded { // a stranded node's state is only as new as its last entry
		s.SetTaken(r.wallClock())
	}
	if _, err := s.WriteTo(w); err != nil {
		return fmt.Errorf("save snapshot: %w", err)
	}
	r.saved.Store(time.Now().Unix())
	return nil
}

// awaitNewestState returns when this node has applied everything that was acknowledged, or all that it ever will.
func (r *Replica) awaitNewestState(ctx context.Context) error {
	if r.Displacement().Stranded {
		return r.checkLastCopy()
	}
	ri, err := r.leading()
	if err != nil {
		return err
	}
	if r.opts.Single { // it has no successor, and applies each entry before it acknowledges it
		return nil
	}
	if err := await(ctx, ri.raft.Barrier(enqueueTimeout)); err != nil {
		return fmt.Errorf("save snapshot: %w", err)
	}
	return nil
}
