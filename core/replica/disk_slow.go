package replica

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// slowMemory is how long a node must not have been a slow leader before it hands over again.
	slowMemory = time.Hour
	// slowTransferTimeout has room for the leader's last write and for an election.
	slowTransferTimeout = 2 * outcomeTimeout
	// fastCandidacy is the longest time that a fast successor needs to vote for itself.
	fastCandidacy = voteWrites * syncsPerVoteWrite * fastMember
	// slowRetry is the pause after a failed transfer, because each attempt interrupts the grants.
	slowRetry = 30 * time.Second
)

// slowDisk is what a process remembers about handing over because of its disk.
type slowDisk struct {
	handedOver atomic.Bool   // see Status.SlowDiskHandOver
	appointed  atomic.Uint64 // see Status.AppointedTerm

	// Only watchDisk uses these.
	lastSlow time.Time // when this node last handed over, or chose to remain a slow leader
	warned   time.Time
}

// watchDisk transfers the leadership if this node's disk delays the commits, and the other voters would be faster without it.
func (ri *raftInstance) watchDisk() {
	for {
		select {
		case <-ri.log.race.proven:
			ri.judgeDisk()
		case <-ri.stop:
			return
		}
	}
}

// judgeDisk hands over, unless that wouldn't help or the node has a reason to stay. It lets a restore, another transfer or a move
// finish first.
func (ri *raftInstance) judgeDisk() {
	isBusy := !ri.r.serving.Load() || ri.transferring.Load() || ri.r.moving.agreed.Load() != nil
	if isBusy || ri.r.hasDisplacedMember() {
		return
	}
	memory, term := &ri.r.slowDisk, ri.raft.CurrentTerm()
	faster := ri.log.race.faster(term)
	to, found := ri.fasterSuccessor(faster)
	if !found {
		return
	}
	if why := ri.whyStay(term); why != "" {
		memory.lastSlow = time.Now()
		if time.Since(memory.warned) >= slowMemory {
			memory.warned = time.Now()
			ri.r.log.Warn("this node's disk is slow, but it remains the leader; fix the disk, or run \"ticketing members transfer-leader\"",
				"reason", why)
		}
		return
	}

	moved, err := ri.leaveSlowDisk(to, faster[to.ID])
	if err != nil {
		ri.r.log.Warn("leadership transfer failed", "member", string(to.ID), "error", err)
		ri.sleep(slowRetry)
		moved = ri.raft.CurrentTerm() != term // the election may only have been late
	}
	if moved {
		memory.lastSlow = time.Now()
	}
}

// hasDisplacedMember reports whether an election would take a node out of service, because it can't store a term: see disk_displaced.go.
func (r *Replica) hasDisplacedMember() bool {
	return slices.ContainsFunc(r.Members(), func(m MemberState) bool { return m.Displacement != Displacement{} })
}

// fasterSuccessor returns the best of the faster voters. They must be a majority, or the next leader's commits would wait for a
// slow disk too.
func (ri *raftInstance) fasterSuccessor(faster map[raft.ServerID]writeTimes) (_ raft.Server, found bool) {
	rest := ri.reach().without(ri.r.opts.NodeID)
	for _, id := range rest.running {
		if _, isFaster := faster[raft.ServerID(id)]; !isFaster {
			rest = rest.without(id)
		}
	}
	for _, s := range ri.transferTargets() {
		id := string(s.ID)
		hasFastMajority := slices.Contains(rest.running, id) && rest.connectivityOf(id) == connected
		if hasFastMajority && ri.r.checkSuccessor(s) == nil {
			return s, true
		}
	}
	return raft.Server{}, false
}

// whyStay returns why the slow leader of a term must not hand over, or "".
func (ri *raftInstance) whyStay(term uint64) string {
	isAppointed := slices.ContainsFunc(ri.otherMembers(), func(m Member) bool {
		p, _ := ri.r.lastSeen(m.ID)
		return p.status.AppointedTerm == term
	})
	switch {
	case isAppointed && !ri.log.race.wasFastIn(term):
		return "it was chosen as the leader when its disk was already slow"
	case time.Since(ri.r.slowDisk.lastSlow) < slowMemory:
		return "it was already a slow leader within the last hour"
	}
	return ""
}

// leaveSlowDisk transfers the leadership. It does nothing during a membership change, or while the feature level rises.
func (ri *raftInstance) leaveSlowDisk(to raft.Server, times writeTimes) (moved bool, err error) {
	r := ri.r
	select {
	case r.changing <- struct{}{}:
		defer r.endChange()
	default:
		return false, nil
	}

	r.log.Warn("this node's disk is slow, so it transfers the leadership to a faster member", "member", string(to.ID),
		"own_write", times.own.Round(time.Millisecond), "member_write", times.member.Round(time.Microsecond))
	ctx, cancel := context.WithTimeout(r.ctx, slowTransferTimeout)
	defer cancel()
	r.slowDisk.handedOver.Store(true) // before the node stops serving, which is when the history asks why
	if err := ri.transfer(ctx, to, fastCandidacy); err != nil {
		r.slowDisk.handedOver.Store(false)
		return false, err
	}
	return true, nil
}

// appoint is transfer for an admin's choice, which the next leader must not undo.
func (ri *raftInstance) appoint(ctx context.Context, to raft.Server) error {
	ri.r.slowDisk.appointed.Store(ri.raft.CurrentTerm() + 1) // it stays after an error: a slow node wins only after the timeout
	return ri.transfer(ctx, to, 0)
}
