package replica

import (
	"context"
	"errors"

	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/lock"
)

// level returns the replicated feature level.
func (r *Replica) level() (level uint32) {
	r.view(func(m *lock.Machine) { level = m.Level() })
	return level
}

// Finalize raises the feature level to that of this program. Versions that lack the level can't open the data
// afterwards. It returns a Refusal unless every member confirms that it supports the level.
func (r *Replica) Finalize(ctx context.Context) error { return r.raiseLevel(ctx, r.opts.Level) }

// raiseLevel raises the feature level of a serving cluster if it is lower. No member is added meanwhile.
func (r *Replica) raiseLevel(ctx context.Context, level uint32) error {
	ri, done, err := r.lockMembers(ctx)
	if err != nil {
		return err
	}
	defer done()
	if r.level() >= level {
		return nil
	}
	if err := checkSupport(r.opts.NodeID, r.opts.Level, level); err != nil {
		return err
	}
	// An earlier status won't do: the member may have been rolled back since.
	for _, a := range r.askAll(ri.otherMembers()) {
		if err := checkCanRise(a, level); err != nil {
			return err
		}
	}
	if err := r.order(ctx, lock.Command{Kind: lock.KindLevel, Level: level}); err != nil {
		return err
	}
	r.log.Warn("feature level raised", "level", level)
	return nil
}

// checkCanRise returns a Refusal unless a member's answer allows the cluster to rise to a level.
func checkCanRise(a answer, level uint32) error {
	id := a.member.ID
	switch {
	case errors.Is(a.err, link.ErrTooOld):
		return refuse("%q must support feature level %d: %v", id, level, a.err)
	case a.err != nil:
		return refuse("%q must confirm that it supports feature level %d, but is unreachable: "+
			"start it, or remove it from the cluster", id, level)
	}
	return checkSupport(id, a.status.Supports, level)
}

// checkSupport returns a Refusal if a node would stop at the entries of a level.
func checkSupport(id string, supports, level uint32) error {
	if supports < level {
		return refuse("%q supports only feature level %d, but needs %d: upgrade that node first", id, supports, level)
	}
	return nil
}
