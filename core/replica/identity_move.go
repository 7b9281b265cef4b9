package replica

import (
	"slices"

	"github.com/ticketing-io/ticketing/core/lock"
)

// If a cluster is moved by copying its disks, the old machines can boot again and form a second cluster. So a move of most
// voters begins a new life, and a client that reaches both clusters uses only the moved one. No entry is lost in a move, so
// it needs no grace period.
//
// Copies have the same life and directory IDs as their originals, and differ only in their list of members. So the new life
// continues the nodes that have the old life and the new list, and the originals are refused.

// keptInMove masks the bits of a life that a move keeps. Clients tell a move from a restored copy by them, and take new
// addresses from a replaced client file only after a move (docs/internals/PROTOCOL.md, "Identity").
const keptInMove = 1<<32 - 1

// listedID returns the ID by which a new life knows the nodes that have this life and this list of members.
// A node without a life passes the ID of its data directory, which may be 0.
func listedID(life, list uint64) uint64 {
	if life == 0 {
		return 0
	}
	return life ^ list
}

// isMajorityMoved reports whether the voters that are moving could elect a leader at their old addresses.
func (ri *raftInstance) isMajorityMoved() bool {
	voters := ri.voters()
	if len(voters) == 1 { // it has nobody to agree with
		configured := ri.r.member(voters[0].ID).Raft
		return configured != "" && configured != voters[0].Raft
	}
	agreed := ri.r.moving.agreed.Load()
	return agreed != nil && 2*len(*agreed) > len(voters)
}

// owesMovedLife reports whether the cluster is moving, and has not begun its new life yet.
func (ri *raftInstance) owesMovedLife() bool {
	own := ri.r.Introduction()
	hasBegun := slices.Contains(own.Continues, own.Listed)
	return own.Life != 0 && !hasBegun && ri.isMajorityMoved()
}

// movedLife returns the command that begins the life after a move, if it is due.
func (ri *raftInstance) movedLife() []lock.Command {
	if !ri.owesMovedLife() {
		return nil
	}
	ri.r.log.Warn("the cluster is moving to new addresses")
	own := ri.r.Introduction()
	continues := []uint64{own.Listed}
	if !ri.allSendListed() {
		continues = append(continues, own.Life)
	}
	life := ri.r.nextLife(own.Identity, continues)
	life.Life = life.Life&^keptInMove | own.Life&keptInMove
	ri.r.markAsMoved(life)
	return []lock.Command{{Kind: lock.KindLife, Lineage: life}}
}

// markAsMoved records in a new life that the move to this node's list of members needs no further life.
func (r *Replica) markAsMoved(life *lock.Lineage) {
	life.Continues = append(life.Continues, listedID(life.Life, r.currentNote().list))
}

// allSendListed reports whether every member can prove with Introduction.Listed that it takes part in the move. That is
// unknown for a member that has never answered, and for one without a vote, whose list nobody has checked.
func (ri *raftInstance) allSendListed() bool {
	return !slices.ContainsFunc(ri.r.askAll(ri.otherMembers()), func(a answer) bool {
		p, _ := ri.r.lastSeen(a.member.ID)
		hasAnswered := a.err == nil || !p.at.IsZero()
		return !hasAnswered || !ri.votes(a.member.ID)
	})
}
