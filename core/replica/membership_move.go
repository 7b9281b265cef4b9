package replica

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/link"
)

// Nodes dial the addresses in the log, and only a leader can change those. If most voters have new ones, no leader is
// elected. The nodes then dial the addresses in cluster.members, until their leader has stored them.
//
// A certificate proves a node's ID, but not that it is the only node with that ID and data. Copies with a list of their
// own would be a second cluster, and an outdated list may lead to a copy that has forgotten its votes.
//
// Invariant: a node agrees to a move only if its own log has other addresses than its list, and if no voter has answered
// at such an old address since the process started. So copies don't take over when their originals fall silent.
//
// Invariant: raft dials a new address only after every voter has agreed, with the same list and the same voters. One of
// them may be the only one that reaches an original. A copy that stayed behind in an earlier move never agrees to
// the list of that time, because its log has those addresses.
//
// Invariant: of intact nodes, only one with the newest log dials first. So disks that were copied too early can't use
// the new addresses to outvote a node that has later grants.

// move is a voter whose configured address differs from that in the log.
type move struct{ id, from, to string }

// interim returns another spelling of the new address. Raft rejects two members with the same text, which nodes
// that swap their addresses would have for a moment.
func (m move) interim() string {
	host, port, _ := net.SplitHostPort(m.to) // the configuration was checked
	return net.JoinHostPort(host, "0"+port)
}

// moving is a node's part in a move.
type moving struct {
	agrees   atomic.Bool
	veto     atomic.Pointer[error]  // an old address has answered; it outlasts the raft instance
	obstacle atomic.Pointer[error]  // why the move doesn't begin, for Status
	agreed   atomic.Pointer[[]move] // by all voters; nil before that, and when the log has them
}

// route returns where to dial a member that has this address in the log.
func (s *moving) route(id, address string) string {
	agreed := s.agreed.Load()
	if agreed == nil {
		return address
	}
	for _, m := range *agreed {
		if m.id == id && m.from == address {
			return m.to
		}
	}
	return address
}

// moves returns the voters that cluster.members has at another address. A sole voter dials nobody.
func (ri *raftInstance) moves() (list []move) {
	voters := ri.voters()
	if len(voters) < 2 {
		return nil
	}
	for _, voter := range voters {
		configured := ri.r.member(voter.ID).Raft
		if configured != "" && configured != voter.Raft {
			list = append(list, move{voter.ID, voter.Raft, configured})
		}
	}
	return list
}

// followMove brings the configured addresses into the log, if all voters agree. It returns at once if the log has them.
func (ri *raftInstance) followMove() {
	state := &ri.r.moving
	defer state.agrees.Store(false)
	agreed := ri.awaitAgreement()
	if agreed == nil {
		return
	}

	ri.r.log.Warn("all voters agree to the new addresses in cluster.members: using them. If these nodes are copies, their originals must never run again")
	state.agreed.Store(&agreed)
	defer state.agreed.Store(nil)
	for len(ri.unstored(agreed)) > 0 {
		if ri.owesMovedLife() && ri.r.hasBaseLevel() {
			ri.leadership.endEpoch() // only a new epoch begins that life, and this node may serve already
		}
		err := ri.storeMoves(agreed)
		if err != nil && !errors.Is(err, ErrNotLeader) {
			ri.r.log.Warn("cannot store the new addresses yet", "error", err)
		}
		select {
		case <-time.After(askPause):
		case <-ri.stop:
			return
		}
	}
}

// awaitAgreement returns the moves when all voters agree. It returns nil if there are none, or if the cluster works
// with the old addresses.
func (ri *raftInstance) awaitAgreement() []move {
	state := &ri.r.moving
	defer state.obstacle.Store(nil)
	for moves := ri.moves(); moves != nil; moves = ri.moves() {
		err := ri.checkVacated(moves)
		state.agrees.Store(err == nil)
		_, leader := ri.raft.LeaderWithID()
		if err != nil && leader != "" {
			ri.r.log.Info("cluster.members has other addresses than the cluster, which keeps its own: " +
				"correct the list, or run ticketing apply or ticketing members add")
			return nil
		}
		if err == nil {
			err = ri.checkAllAgree()
		}
		if err == nil {
			return moves
		}

		state.obstacle.Store(&err)
		select {
		case <-time.After(askPause):
		case <-ri.stop:
			return nil
		}
	}
	return nil
}

// checkVacated returns an error if a voter answers at its old address, or ever has. That includes this node's own address,
// unless that still leads to this very process, as an old name in /etc/hosts does.
func (ri *raftInstance) checkVacated(moves []move) error {
	if veto := ri.r.moving.veto.Load(); veto != nil {
		return *veto
	}
	var old []Member
	for _, m := range moves {
		if m.from != m.interim() {
			old = append(old, Member{ID: m.id, Raft: m.from})
		}
	}
	for _, a := range ri.r.askAll(old) {
		_, isStranger := errors.AsType[*strangerError](a.err)
		isThere := a.err == nil || isStranger || errors.Is(a.err, link.ErrRemoved) || errors.Is(a.err, link.ErrRefused) ||
			errors.Is(a.err, link.ErrTooOld)
		isSelf := a.err == nil && a.status.Process == ri.r.process
		if isThere && !isSelf {
			err := fmt.Errorf("node %s has answered at its old address %s. If this node is a copy, stop it for good; "+
				"otherwise stop all nodes, and then start them", a.member.ID, a.member.Raft)
			ri.r.moving.veto.Store(&err)
			return err
		}
	}
	return nil
}

// checkAllAgree asks the other voters at their configured addresses.
func (ri *raftInstance) checkAllAgree() error {
	var configured []Member
	for _, voter := range others(ri.voters(), ri.r.opts.NodeID) {
		if !hasMember(ri.r.opts.Members, voter.ID) {
			return fmt.Errorf("the list lacks node %s", voter.ID)
		}
		configured = append(configured, ri.r.member(voter.ID))
	}
	answers := ri.r.askAll(configured)
	own := ri.r.Status() // afterwards, or a leader would seem to be behind its followers
	for _, a := range answers {
		switch {
		case a.err != nil:
			return fmt.Errorf("node %s must answer at %s: %w", a.member.ID, a.member.Raft, a.err)
		case a.status.List != own.List:
			return fmt.Errorf("node %s was started with another list", a.member.ID)
		case !a.status.AgreesToMove:
			return fmt.Errorf("node %s doesn't agree: see its status. It needs its data", a.member.ID)
		case !slices.Equal(a.status.Voters, own.Voters):
			return fmt.Errorf("node %s knows other voters", a.member.ID)
		}
	}
	return checkNewest(own, answers)
}

// checkNewest returns an error if another voter has a newer log. With a torn log, all nodes must reach each other
// to decide who campaigns (election_quorum.go).
func checkNewest(own Status, answers []answer) error {
	anyTorn := own.Tail != TailIntact || slices.ContainsFunc(answers, func(a answer) bool { return a.status.Tail != TailIntact })
	newer := slices.IndexFunc(answers, func(a answer) bool { return newerLog(a.status, own) })
	if newer >= 0 && !anyTorn {
		return fmt.Errorf("node %s has a newer log, and must begin", answers[newer].member.ID)
	}
	return nil
}

// unstored returns what remains of the agreed moves. It leaves out a member that an admin has moved elsewhere since.
func (ri *raftInstance) unstored(agreed []move) []move {
	return slices.DeleteFunc(ri.moves(), func(m move) bool { return m.from != m.interim() && !slices.Contains(agreed, m) })
}

// storeMoves writes the new addresses to the log, or their interim spelling. It returns ErrNotLeader on a follower.
func (ri *raftInstance) storeMoves(agreed []move) error {
	ctx, cancel := context.WithTimeout(ri.r.ctx, changeTimeout)
	defer cancel()
	_, done, err := ri.r.lockMembers(ctx)
	if err != nil {
		return err
	}
	defer done()
	if ri.owesMovedLife() {
		return nil // the new life comes first, because after a crash only the old addresses in the log show that the cluster has moved
	}

	for _, m := range ri.unstored(agreed) {
		address := m.to
		if slices.ContainsFunc(ri.servers(), func(s raft.Server) bool { return string(s.Address) == m.to }) {
			address = m.interim()
		}
		if address == m.from {
			continue
		}
		if err := await(ctx, ri.raft.AddVoter(raft.ServerID(m.id), raft.ServerAddress(address), 0, changeTimeout)); err != nil {
			return fmt.Errorf("move %q: %w", m.id, err)
		}
	}
	return nil
}
