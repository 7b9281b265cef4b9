package replica

import (
	"context"
	"fmt"

	"github.com/ticketing-io/ticketing/core/lock"
)

// level returns the replicated feature level.
func (r *Replica) level() (level uint32) {
	r.view(func(m *lock.Machine) { level = m.Level() })
	return level
}

// Finalize raises the feature level to that of this program. Older versions can't open the data
// afterwards. It returns a Refusal unless every member confirms that it supports the level.
func (r *Replica) Finalize(ctx context.Context) error { return r.raiseLevel(ctx, r.opts.Level) }

// raiseLevel raises the feature level if it is lower. No member is added meanwhile.
func (r *Replica) raiseLevel(ctx context.Context, level uint32) error {
	ri, done, err := r.lockMembers(ctx)
	if err != nil {
		return err
	}
	defer done()
	if r.level() >= level && !r.needsIdentity(level) {
		return nil
	}
	if err := checkSupport(r.opts.NodeID, r.opts.Level, level); err != nil {
		return err
	}
	// An earlier status won't do: the member may have been rolled back since.
	answers := r.askAll(ri.otherMembers())
	for _, a := range answers {
		if a.err != nil {
			return refuse("%q must confirm that it supports feature level %d, but is unreachable: start it, or remove it from the cluster", a.member.ID, level)
		}
		if err := checkSupport(a.member.ID, a.status.Supports, level); err != nil {
			return err
		}
	}
	commands, err := r.levelCommands(level, answers)
	if err != nil {
		return err
	}
	for _, c := range commands {
		if err := r.orderAtAnyLevel(ctx, c); err != nil {
			return err
		}
	}
	r.log.Warn("feature level raised: older versions can no longer open the data", "level", level)
	return nil
}

// levelCommands returns the commands that raise the level. members are the statuses of all other members. No cluster
// reaches lock.IdentityLevel without an identity, so that comes first.
func (r *Replica) levelCommands(level uint32, members []answer) ([]lock.Command, error) {
	raise := append(r.lossReport(level), lock.Command{Kind: lock.KindLevel, Level: level})
	if !r.needsIdentity(level) {
		return raise, nil
	}
	life, err := r.foundingLife(members)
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
		return refuse("this needs feature level %d, but the level is %d: upgrade all nodes, then run \"ticketing upgrade finalize\"", needs, level)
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
	commands, err := ri.r.levelCommands(level, members)
	if err != nil && !followsLoss { // a member has not answered since it prepared
		return []lock.Command{{Kind: lock.KindLevel, Level: lock.IdentityLevel - 1}}, nil
	}
	return commands, err
}
