package replica

import (
	"context"
	"errors"
	"slices"
)

// ErrTooOld is the error of Options.Ask for a node of release 98929e1.
var ErrTooOld = errors.New("it runs release 98929e1, which cannot be in a cluster with later ones: upgrade all nodes together")

var errUnknownPeer = errors.New("its address is unknown: add it to cluster.members, or upgrade it")

// checkRelease returns nil if a node proves that it doesn't run release 98929e1. That release has the
// handshake of 35354a9, but another status. addr may be empty.
func (r *Replica) checkRelease(ctx context.Context, id, addr string) error {
	if addr != "" {
		ctx, cancel := context.WithTimeout(ctx, askTimeout)
		defer cancel()
		_, err := r.ask(ctx, Member{ID: id, Raft: addr})
		return err
	}
	var members []Member
	ri, _ := r.current()
	if ri != nil {
		members = ri.otherMembers()
	}
	for _, m := range others(r.opts.Members, r.opts.NodeID) {
		if !slices.ContainsFunc(members, func(known Member) bool { return known.Raft == m.Raft && known.ID == m.ID }) {
			members = append(members, m)
		}
	}
	if ri != nil && len(members) == 0 && len(ri.servers()) == 0 {
		// This node is being added, and knows nobody to ask. It has no vote, and a leader of 98929e1 can't
		// give it one, because that leader can't read its status.
		return nil
	}
	err := errUnknownPeer
	for _, m := range members {
		if m.ID == id && m.Raft != "" {
			if err = r.checkRelease(ctx, id, m.Raft); err == nil || errors.Is(err, ErrTooOld) {
				return err
			}
		}
	}
	// The leader may have joined or moved while this node was down.
	for _, a := range r.askAll(others(members, id)) {
		if leader := a.status.Leader; a.err == nil && leader.ID == id && leader.Raft != "" {
			return r.checkRelease(ctx, id, leader.Raft)
		}
	}
	return err
}
