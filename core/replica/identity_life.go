package replica

import (
	"cmp"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

// This file gives a cluster its identity, and each node a copy. identity_admission.go compares the copies.
//
// Invariant: the lineage in a node's note is that of a committed entry or of an operator's recovery, and its generation
// only rises. It is at least as new as the node's state. It can be newer: a node needs it before raft runs, and a
// recovery draws it before there is a leader. So a new leader first commits the lineage in its note.

// drawID returns a random number other than 0.
func drawID() uint64 {
	var b [8]byte
	rand.Read(b[:])
	return max(1, binary.BigEndian.Uint64(b[:]))
}

// firstLife returns the lineage of a new origin, whose members have these IDs.
func firstLife(members []uint64) *lock.Lineage {
	return &lock.Lineage{Identity: lock.Identity{Origin: drawID(), Life: drawID(), Generation: 1}, Continues: members}
}

// nextLife returns the lineage after a restore or recovery. Two of them can start from the same state, and then only
// the clock can order them.
func (r *Replica) nextLife(after lock.Identity, continues []uint64) *lock.Lineage {
	generation := max(after.Generation+1, r.currentMarker().Rank+1, r.clockGeneration())
	return &lock.Lineage{
		Identity:  lock.Identity{Origin: cmp.Or(after.Origin, drawID()), Life: drawID(), Generation: generation},
		Continues: continues[max(0, len(continues)-lock.MaxContinued):],
	}
}

// clockGeneration returns the generation that the clock gives to a life that begins now.
func (r *Replica) clockGeneration() uint64 { return uint64(max(0, r.wallClock().UnixMilli())) }

// restoredLife returns the lineage with which this cluster continues a backup. A member that misses the entry still has
// this cluster's present life, or one that it continues.
func (r *Replica) restoredLife(backup lock.Identity) *lock.Lineage {
	own := r.currentNote().lineage()
	after := lock.Identity{Origin: cmp.Or(backup.Origin, own.Origin), Generation: max(backup.Generation, own.Generation)}
	return r.nextLife(after, append(slices.Clone(own.Continues), own.Life))
}

// latest returns the identity with the highest generation.
func latest(identities ...lock.Identity) lock.Identity {
	return slices.MaxFunc(identities, func(a, b lock.Identity) int { return cmp.Compare(a.Generation, b.Generation) })
}

func (n note) lineage() lock.Lineage {
	if n.Lineage == nil {
		return lock.Lineage{}
	}
	return *n.Lineage
}

// Identity returns the identity of this node's cluster. It is zero before the cluster has one.
func (r *Replica) Identity() lock.Identity { return r.currentNote().lineage().Identity }

// learnLineage records the lineage of the node's state, if it is newer than that in the note.
func (r *Replica) learnLineage(l lock.Lineage) error {
	if l.Generation <= r.Identity().Generation {
		return nil
	}
	return r.updateNote(func(n *note) {
		if l.Generation > n.lineage().Generation {
			n.Lineage = &l
		}
	})
}

// forgetLineage makes a node blank again that has stored nothing of the cluster that called it.
func (r *Replica) forgetLineage() error {
	if r.currentNote().Lineage == nil {
		return nil
	}
	return r.updateNote(func(n *note) { n.Lineage = nil })
}

// foundingLife returns a cluster's first identity. members are the statuses of all other members.
func (ri *raftInstance) foundingLife(members []answer) *lock.Lineage {
	var ids []uint64
	for _, a := range members {
		ids = append(ids, ri.firstID(a.status.Introduction))
	}
	life := firstLife(append(ids, ri.firstID(ri.r.Introduction())))
	if ri.isMajorityMoved() {
		ri.r.markAsMoved(life) // a second life for the move would refuse a member that has missed this one
	}
	return life
}

// firstID returns the ID by which the first life knows a member that has missed it, or 0 if the member has none yet.
// During a move, that ID must not admit the member's original.
func (ri *raftInstance) firstID(member Introduction) uint64 {
	if ri.isMajorityMoved() {
		return member.Listed
	}
	return member.Directory
}

// recoveredLife returns the command that commits the lineage of a recovery, if the state lacks it.
func (r *Replica) recoveredLife() (commands []lock.Command) {
	own := r.currentNote().lineage()
	r.view(func(m *lock.Machine) {
		if own.Generation > m.Identity().Generation {
			commands = []lock.Command{{Kind: lock.KindLife, Lineage: &own}}
		}
	})
	return commands
}

// relearnLineage takes the lineage from the stores if the note was lost. Otherwise the other members would refuse this node.
func (r *Replica) relearnLineage(stores *Stores) error {
	n, level := r.currentNote(), r.hints.level.value.Load()
	noteIsNew := n.Directory == 0 && n.Lineage == nil
	if !noteIsNew || level == nil || *level < lock.IdentityLevel {
		return nil
	}
	l, err := storedLineage(stores)
	if err != nil {
		return err
	}
	return r.learnLineage(l)
}

// storedLineage returns the newest lineage in the stores, which may not be committed. It is zero if there is none.
func storedLineage(stores *Stores) (lock.Lineage, error) {
	l, err := lineageInLog(stores.Log)
	if err != nil || l.Generation > 0 {
		return l, err
	}
	list, err := stores.Snapshots.List()
	if err != nil || len(list) == 0 {
		return l, err
	}
	_, file, err := stores.Snapshots.Open(list[0].ID)
	if err != nil {
		return l, err
	}
	defer file.Close()
	return lock.ReadLineage(file)
}

func lineageInLog(log raft.LogStore) (l lock.Lineage, err error) {
	err = searchBackward(log, func(entry *raft.Log) bool {
		var e lock.Entry
		if entry.Type != raft.LogCommand || lock.DecodeEntry(entry.Data, &e) != nil {
			return false
		}
		for _, c := range e.Commands {
			if c.Kind == lock.KindLife {
				l = *c.Lineage
			}
		}
		return l.Generation > 0
	})
	return l, err
}

// searchBackward calls found with the entries of a log, the newest first, until it returns true.
func searchBackward(log raft.LogStore, found func(*raft.Log) bool) error {
	first, errFirst := log.FirstIndex()
	last, errLast := log.LastIndex()
	if err := errors.Join(errFirst, errLast); err != nil {
		return err
	}
	for index := last; index >= max(first, 1); index-- {
		var entry raft.Log
		if err := log.GetLog(index, &entry); err != nil {
			return fmt.Errorf("read entry %d: %w", index, err)
		}
		if found(&entry) {
			break
		}
	}
	return nil
}
