package replica

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

// After a restore or recovery, the nodes of the earlier life must not grant locks beside the new one.
//
// Invariant: a node stops only for what it finds at the address of one of its own voters, and never for a caller. So a
// copy of the cluster on other addresses can't stop it. It stays stopped until an operator recovers it: the later life
// has granted higher tokens, and may still run behind a partition.
//
// That recovery is the one exception. The life that it replaces has other voters, so it watches the members that it
// has left out. It stops only if they name it, which no drill does.

// successorPause is the time between the calls to another life. They also let that life name the caller.
const successorPause = 10 * time.Second

var errSuperseded = errors.New("this node has stopped granting locks")

// Successor is a node that has a later life of this node's origin, at the address of a voter.
type Successor struct {
	Member   Member        `json:"member"`
	Identity lock.Identity `json:"identity"`
}

// recovered is what a node remembers of its last recovery.
type recovered struct {
	Omitted  []Member `json:"omitted,omitempty"`
	Replaces uint64   `json:"replaces,omitempty"` // the life of the Successor that it had before
}

func (n note) lastRecovery() recovered {
	if n.Recovered == nil {
		return recovered{}
	}
	return *n.Recovered
}

func (s *Successor) err() error {
	return fmt.Errorf("%w: node %s continues its cluster after a restore or recovery", errSuperseded, s.Member.ID)
}

// successorIn returns the other life that an answer shows, if this node may stop for it.
func (ri *raftInstance) successorIn(a answer) *Successor {
	isVoter := ri.votes(a.member.ID)
	stranger, refused := errors.AsType[*strangerError](a.err)
	switch {
	case refused && (isVoter || stranger.replacesOwn):
		return &Successor{a.member, stranger.Identity}
	case isVoter:
		return a.status.Successor
	}
	return nil
}

// yieldToSuccessor takes this node out of service if an answer shows a later life.
func (ri *raftInstance) yieldToSuccessor(answers []answer) {
	for _, a := range answers {
		s := ri.successorIn(a)
		isLater := s != nil && s.Identity.Supersedes(ri.r.Identity())
		if !isLater {
			continue
		}
		_ = ri.yieldTo(s) // the raft instance ends with it
		return
	}
}

// yieldTo takes this node out of service for good, and returns the reason.
func (ri *raftInstance) yieldTo(s *Successor) error {
	ri.fail(s.err())
	if err := ri.r.updateNote(func(n *note) { n.Successor = s }); err != nil {
		ri.r.log.Warn("cannot record that a restore or recovery has replaced this node", "error", err)
	}
	return s.err()
}

// lookForSuccessor asks the voters and the omitted members once, at the start. A leader waits for that, because the cluster may have been
// replaced while this node was down.
func (ri *raftInstance) lookForSuccessor() {
	defer close(ri.looked)
	if ri.r.Identity() == (lock.Identity{}) {
		return
	}
	voters := slices.DeleteFunc(ri.otherMembers(), func(m Member) bool { return !ri.votes(m.ID) })
	answers := ri.r.askAll(slices.Concat(voters, ri.omitted()))
	ri.yieldToSuccessor(answers)
	for _, a := range answers {
		if a.err == nil && ri.votes(a.member.ID) {
			ri.r.recordAnswer(a, 0) // for knownSkipped
		}
	}
}

// omitted returns the members that this node's last recovery has left out, unless a member has taken their address.
func (ri *raftInstance) omitted() []Member {
	servers := ri.servers()
	return slices.DeleteFunc(slices.Clone(ri.r.currentNote().lastRecovery().Omitted), func(m Member) bool {
		return slices.ContainsFunc(servers, func(s raft.Server) bool { return string(s.Address) == m.Raft })
	})
}

// watchOmitted keeps asking the omitted members. watchPeers asks the voters.
func (ri *raftInstance) watchOmitted() {
	for len(ri.omitted()) > 0 {
		select {
		case <-time.After(successorPause):
		case <-ri.stop:
			return
		}
		ri.yieldToSuccessor(ri.r.askAll(ri.omitted()))
	}
}

// callSuccessor calls the later life until the replica stops.
func (r *Replica) callSuccessor() {
	s := r.currentNote().Successor
	for s != nil && r.ctx.Err() == nil {
		r.askAll([]Member{s.Member})
		pause(r.ctx, successorPause)
	}
}
