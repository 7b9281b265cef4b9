package replica

import (
	"context"
	"slices"
	"time"
)

const (
	// recentLeadership is how long a former leader still waits for the others when it stops. A rolling restart transfers the
	// leadership just before it stops the node.
	recentLeadership = 10 * time.Second
	// successionPoll is how often a stopping leader asks the other voters.
	successionPoll = 50 * time.Millisecond
)

// AwaitSuccession waits until the other voters can commit without this node, or until ctx ends. Call it between HandOver and Close,
// because the next leader depends on this node while a slow voter is still storing its vote. It waits only if this node has just
// been the leader, and only while the others are a majority. From then on, the node still votes, but starts no elections.
func (r *Replica) AwaitSuccession(ctx context.Context) {
	ri, err := r.current()
	if err != nil || !ri.leadership.ledWithin(recentLeadership) {
		return
	}
	ri.leaving.Store(true)
	for ; ctx.Err() == nil; pause(ctx, successionPoll) {
		quorum := len(ri.voters())/2 + 1
		rest := ri.askRemainingVoters(ctx)
		if ctx.Err() != nil {
			break
		}
		isElecting := slices.ContainsFunc(rest, func(st Status) bool { return st.Role == Candidate || st.SlowVote })
		failedToHandOver := ri.isRaftLeader() && !ri.transferring.Load() && !isElecting
		if failedToHandOver { // its heartbeats would only delay the election
			return
		}
		hasCandidate := slices.ContainsFunc(rest, func(st Status) bool { return !st.Draining })
		canTakeOver := hasCandidate && len(rest) >= quorum
		if !canTakeOver || canCommit(rest, quorum) {
			return
		}
	}
	r.log.Warn("stopping before the other voters have taken over; no locks may be granted until they have elected a leader")
}

// askRemainingVoters returns the current status of the other voters that run raft. It doesn't wait for those that are known to be down.
func (ri *raftInstance) askRemainingVoters(ctx context.Context) (rest []Status) {
	down := ri.unreachable()
	voters := slices.DeleteFunc(others(ri.voters(), ri.r.opts.NodeID), func(m Member) bool { return slices.Contains(down, m.ID) })
	for _, a := range ri.r.askAllWithin(ctx, voters) {
		runsRaft := a.err == nil && slices.Contains([]Role{Leader, Follower, Candidate}, a.status.Role)
		if runsRaft {
			rest = append(rest, a.status)
		}
	}
	return rest
}

// canCommit reports whether one of the voters leads, and a quorum of them has stored an entry of its term.
func canCommit(voters []Status, quorum int) bool {
	i := slices.IndexFunc(voters, func(st Status) bool { return st.Role == Leader })
	if i < 0 {
		return false
	}
	term, count := voters[i].Term, 0
	for _, st := range voters {
		hasJoined := st.Role != Candidate && st.Term == term && st.LastTerm == term
		if hasJoined {
			count++
		}
	}
	return count >= quorum
}
