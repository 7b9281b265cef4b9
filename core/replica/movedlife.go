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

// movedLifeLevel is the feature level of the first version that sends Introduction.Listed.
const movedLifeLevel = lock.CorrectionLevel

// keptInMove masks the bits of a life that a move keeps. Clients tell a move from a restored copy by them, and take new
// addresses from a replaced client file only after a move (docs/internals/PROTOCOL.md, "Identity").
const keptInMove = 1<<32 - 1

// listedID returns the ID by which a new life knows the nodes that have this life and this list of members. It is 0 without a life.
func listedID(life, list uint64) uint64 {
	if life == 0 {
		return 0
	}
	return life ^ list
}

// isMajorityMoved reports whether the voters that are moving could elect a leader at their old addresses.
func (g *generation) isMajorityMoved() bool {
	voters := g.voters()
	if len(voters) == 1 { // it has nobody to agree with
		configured := g.r.member(voters[0].ID).Raft
		return configured != "" && configured != voters[0].Raft
	}
	agreed := g.r.moving.agreed.Load()
	return agreed != nil && 2*len(*agreed) > len(voters)
}

// owesMovedLife reports whether the cluster is moving, and has not begun its new life yet.
func (g *generation) owesMovedLife() bool {
	own := g.r.Introduction()
	hasBegun := slices.Contains(own.Continues, own.Listed)
	return own.Life != 0 && !hasBegun && g.isMajorityMoved()
}

// movedLife returns the command that begins the life after a move, if it is due.
func (g *generation) movedLife() []lock.Command {
	if !g.owesMovedLife() {
		return nil
	}
	g.r.log.Warn("the cluster is moving to new addresses: if its addresses for clients change too, " +
		"restart the programs that use a library or a ticketing command older than 0.6.0, because they ignore the new ones")
	n := g.r.currentNote()
	own := n.introduction()
	continues := []uint64{own.Listed}
	if !g.allSendListed() {
		continues = append(continues, own.Life)
	}
	life := g.r.nextLife(own.Identity, continues)
	life.Life = life.Life&^keptInMove | own.Life&keptInMove
	life.Continues = append(life.Continues, listedID(life.Life, n.list)) // tells a later leader that this move has its life
	return []lock.Command{{Kind: lock.KindLife, Lineage: life}}
}

// allSendListed reports whether every member can prove with Introduction.Listed that it takes part in the move. An older
// version can't, and neither can a member without a vote, whose list nobody has checked.
func (g *generation) allSendListed() bool {
	return !slices.ContainsFunc(g.r.askAll(g.otherMembers()), func(a answer) bool {
		p, _ := g.r.lastSeen(a.member.ID)
		supports := max(a.status.Supports, p.status.Supports)
		return supports < movedLifeLevel || !g.votes(a.member.ID)
	})
}
