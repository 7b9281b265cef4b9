package replica

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// After a restore or recovery, the nodes of the earlier life must not grant locks beside the new one.
//
// Invariant: a node stops only for what it finds at the address of one of its own voters, and never for a caller. So a
// copy of the cluster on other addresses can't stop it. It stays stopped until an operator recovers it: the later life
// has granted higher tokens, and may still run behind a partition.

// successorPause is the time between the calls of a superseded node. They let the later life name it.
const successorPause = 10 * time.Second

var errSuperseded = errors.New("this node has stopped granting locks")

// Successor is a node that has a later life of this node's origin, at the address of a voter.
type Successor struct {
	Member   Member        `json:"member"`
	Identity lock.Identity `json:"identity"`
}

func (s *Successor) err() error {
	return fmt.Errorf("%w: node %s continues its cluster after a restore or recovery", errSuperseded, s.Member.ID)
}

// successorIn returns the later life that a voter has, or that it has found.
func successorIn(a answer) *Successor {
	if stranger, refused := errors.AsType[*strangerError](a.err); refused {
		return &Successor{a.member, stranger.Identity}
	}
	return a.status.Successor
}

// yieldToSuccessor takes this node out of service if the answer of a voter shows a later life.
func (g *generation) yieldToSuccessor(answers []answer) {
	for _, a := range answers {
		s := successorIn(a)
		isLater := s != nil && s.Identity.Supersedes(g.r.Identity())
		if !isLater || !g.votes(a.member.ID) {
			continue
		}
		g.fail(s.err())
		if err := g.r.updateNote(func(n *note) { n.Successor = s }); err != nil {
			g.r.log.Warn("cannot record that a restore or recovery has replaced this node", "error", err)
		}
		return
	}
}

// lookForSuccessor asks the voters once, at the start. A leader waits for that, because the cluster may have been
// replaced while this node was down.
func (g *generation) lookForSuccessor() {
	defer close(g.looked)
	if g.r.Identity() == (lock.Identity{}) {
		return
	}
	voters := slices.DeleteFunc(g.otherMembers(), func(m Member) bool { return !g.votes(m.ID) })
	g.yieldToSuccessor(g.r.askAll(voters))
}

// callSuccessor calls the later life until the replica stops.
func (r *Replica) callSuccessor() {
	s := r.currentNote().Successor
	for s != nil && r.ctx.Err() == nil {
		r.askAll([]Member{s.Member})
		pause(r.ctx, successorPause)
	}
}
