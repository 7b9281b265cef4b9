package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/lock"
)

// raiseTimeout limits one attempt to reach the base level.
const raiseTimeout = askTimeout + 3*outcomeTimeout

// level returns the replicated feature level.
func (r *Replica) level() (level uint32) {
	r.view(func(m *lock.Machine) { level = m.Level() })
	return level
}

// Finalize raises the feature level to that of this program. Versions that lack the level can't open the data
// afterwards. It returns a Refusal unless every member confirms that it supports the level.
func (r *Replica) Finalize(ctx context.Context) error { return r.raiseLevel(ctx, r.opts.Level) }

// baseLevel returns the level that the cluster reaches without an admin.
func (r *Replica) baseLevel() uint32 { return min(lock.BaseLevel, r.opts.Level) }

// isBaseLevelDue reports whether the cluster is below the base level, although its members were ready for it in their
// last status. An admin doesn't choose the moment, so it must be one without trouble.
func (ri *raftInstance) isBaseLevelDue() bool {
	r, level := ri.r, ri.r.baseLevel()
	if r.hasLevel(level) {
		return false
	}
	return !slices.ContainsFunc(ri.otherMembers(), func(m Member) bool {
		p, _ := r.lastSeen(m.ID)
		return !r.isHealthy(m.ID) || p.status.Supports < level
	})
}

// reachBaseLevel starts an attempt to reach the base level, if that is due and none is running. Only a serving leader
// calls it, in each round of watchPeers, which must not wait for the attempt.
func (ri *raftInstance) reachBaseLevel() {
	if ri.raising.Load() || !ri.isBaseLevelDue() {
		return
	}
	ri.raising.Store(true)
	ri.wg.Go(func() {
		defer ri.raising.Store(false)
		ctx, cancel := context.WithTimeout(ri.r.ctx, raiseTimeout)
		defer cancel()
		if err := ri.r.raiseLevel(ctx, ri.r.baseLevel()); err != nil {
			ri.r.log.Debug("feature level not raised yet", "error", err)
		}
	})
}

// hasLevel reports whether the cluster has reached a level, with the identity that belongs to it.
func (r *Replica) hasLevel(level uint32) bool { return r.level() >= level && !r.needsIdentity(level) }

// raiseLevel raises the feature level if it is lower. No member is added meanwhile.
func (r *Replica) raiseLevel(ctx context.Context, level uint32) error {
	ri, done, err := r.lockMembers(ctx)
	if err != nil {
		return err
	}
	defer done()
	if r.hasLevel(level) {
		return nil
	}
	if err := checkSupport(r.opts.NodeID, r.opts.Level, level); err != nil {
		return err
	}
	// An earlier status won't do: the member may have been rolled back since.
	answers := r.askAll(ri.otherMembers())
	for _, a := range answers {
		if err := r.checkCanRise(a, level); err != nil {
			return err
		}
	}
	commands, err := ri.levelCommands(level, answers)
	if err != nil {
		return err
	}
	for _, c := range commands {
		if err := r.orderAtAnyLevel(ctx, c); err != nil {
			return err
		}
	}
	r.log.Warn("feature level raised", "level", level)
	return nil
}

// checkCanRise returns a Refusal unless a member's answer allows the cluster to rise to a level.
func (r *Replica) checkCanRise(a answer, level uint32) error {
	id := a.member.ID
	switch {
	case errors.Is(a.err, link.ErrTooOld):
		return refuse("%q must support feature level %d: %v", id, level, a.err)
	case a.err != nil:
		return refuse("%q must confirm that it supports feature level %d, but is unreachable: "+
			"start it, or remove it from the cluster", id, level)
	case r.needsIdentity(level) && a.status.Introduction.Identity != lock.Identity{}:
		// The others have lost the entry with that identity. A second one would shut this member out.
		return refuse("%q has the cluster's identity, which the leader has lost: "+
			"run \"ticketing members transfer-leader %s\"", id, id)
	}
	return checkSupport(id, a.status.Supports, level)
}

// levelCommands returns the commands that raise the level. members are the statuses of all other members. No cluster
// reaches lock.IdentityLevel without an identity, so that comes first.
func (ri *raftInstance) levelCommands(level uint32, members []answer) ([]lock.Command, error) {
	raise := append(ri.r.lossReport(level), lock.Command{Kind: lock.KindLevel, Level: level})
	if !ri.r.needsIdentity(level) {
		return raise, nil
	}
	life, err := ri.foundingLife(members)
	if err != nil {
		return nil, err
	}
	return append([]lock.Command{life}, raise...), nil
}

func (r *Replica) needsIdentity(level uint32) bool {
	return level >= lock.IdentityLevel && r.Identity() == lock.Identity{}
}

// checkSupport returns a Refusal if a node would stop at the entries of a level.
func checkSupport(id string, supports, level uint32) error {
	if supports < level {
		return refuse("%q supports only feature level %d, but needs %d: upgrade that node first", id, supports, level)
	}
	return nil
}

// checkLevel returns a Refusal if a feature needs a higher level than the replicated one.
func (r *Replica) checkLevel(needs uint32) error {
	if level := r.level(); level < needs {
		return refuse("this needs feature level %d, but the level is %d: %s", needs, level, lock.LevelAdvice)
	}
	return nil
}

// initialLevel returns the commands that give a new cluster the newest level that all its members
// support. It returns none if the cluster has served before, or if a member has never answered.
//
// After a loss of data, it returns an error until all members have answered. At a lower level, the cluster would have no
// identity to refuse the returning data, and its fencing tokens wouldn't follow the markers.
func (ri *raftInstance) initialLevel() ([]lock.Command, error) {
	if ri.r.Status().Epoch > 0 {
		return nil, nil
	}
	level := ri.r.opts.Level
	followsLoss := ri.r.currentFounding().LostAt != 0
	var members []answer
	for _, a := range ri.r.askAll(ri.otherMembers()) {
		ri.r.recordAnswer(a, 0)
		p, _ := ri.r.lastSeen(a.member.ID) // the first start has asked, too
		isUnknown := a.err != nil && p.status.Introduction.Directory == 0
		if followsLoss && isUnknown {
			return nil, fmt.Errorf("%s: %w", a.member.ID, a.err)
		}
		members = append(members, answer{member: a.member, status: p.status})
		level = min(level, p.status.Supports)
	}
	if level <= ri.r.level() {
		return nil, nil
	}
	commands, err := ri.levelCommands(level, members)
	if err != nil && !followsLoss { // a member has not answered since it prepared
		return []lock.Command{{Kind: lock.KindLevel, Level: lock.IdentityLevel - 1}}, nil
	}
	return commands, err
}
