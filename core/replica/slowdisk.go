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
	fastCandidacy = voteWrites * syncsPerVoteWrite * slowWrite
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
func (g *generation) watchDisk() {
	for {
		select {
		case <-g.log.race.proven:
			g.judgeDisk()
		case <-g.stop:
			return
		}
	}
}

// judgeDisk hands over, unless that wouldn't help or the node has a reason to stay. It lets a restore, another transfer or a move
// finish first.
func (g *generation) judgeDisk() {
	isBusy := !g.r.serving.Load() || g.transferring.Load() || g.r.moving.agreed.Load() != nil
	if isBusy || g.r.hasDisplacedMember() {
		return
	}
	memory, term := &g.r.slowDisk, g.raft.CurrentTerm()
	faster := g.log.race.faster(term)
	to, found := g.fasterSuccessor(faster)
	if !found {
		return
	}
	if why := g.whyStay(term); why != "" {
		memory.lastSlow = time.Now()
		if time.Since(memory.warned) >= slowMemory {
			memory.warned = time.Now()
			g.r.log.Warn("this node's disk is slow, but it remains the leader; fix the disk, or run \"ticketing members transfer-leader\"",
				"reason", why)
		}
		return
	}

	moved, err := g.leaveSlowDisk(to, faster[to.ID])
	if err != nil {
		g.r.log.Warn("leadership transfer failed", "member", string(to.ID), "error", err)
		g.sleep(slowRetry)
		moved = g.raft.CurrentTerm() != term // the election may only have been late
	}
	if moved {
		memory.lastSlow = time.Now()
	}
}

// hasDisplacedMember reports whether an election would take a node out of service, because it can't store a term: see displaced.go.
func (r *Replica) hasDisplacedMember() bool {
	return slices.ContainsFunc(r.Members(), func(m MemberState) bool { return m.Displacement != Displacement{} })
}

// fasterSuccessor returns the best of the faster voters. They must be a majority, or the next leader's commits would wait for a
// slow disk too.
func (g *generation) fasterSuccessor(faster map[raft.ServerID]writeTimes) (_ raft.Server, found bool) {
	rest := g.reach().without(g.r.opts.NodeID)
	for _, id := range rest.running {
		if _, isFaster := faster[raft.ServerID(id)]; !isFaster {
			rest = rest.without(id)
		}
	}
	for _, s := range g.transferTargets() {
		id := string(s.ID)
		hasFastMajority := slices.Contains(rest.running, id) && rest.connectivityOf(id) == connected
		if hasFastMajority && g.r.checkSuccessor(s) == nil {
			return s, true
		}
	}
	return raft.Server{}, false
}

// whyStay returns why the slow leader of a term must not hand over, or "".
func (g *generation) whyStay(term uint64) string {
	isAppointed := slices.ContainsFunc(g.otherMembers(), func(m Member) bool {
		p, _ := g.r.lastSeen(m.ID)
		return p.status.AppointedTerm == term
	})
	switch {
	case isAppointed && !g.log.race.wasFastIn(term):
		return "it was chosen as the leader when its disk was already slow"
	case time.Since(g.r.slowDisk.lastSlow) < slowMemory:
		return "it was already a slow leader within the last hour"
	}
	return ""
}

// leaveSlowDisk transfers the leadership. It does nothing during a membership change, or while an upgrade is finalized.
func (g *generation) leaveSlowDisk(to raft.Server, times writeTimes) (moved bool, err error) {
	r := g.r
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
	if err := g.transfer(ctx, to, fastCandidacy); err != nil {
		r.slowDisk.handedOver.Store(false)
		return false, err
	}
	return true, nil
}

// appoint is transfer for an admin's choice, which the next leader must not undo.
func (g *generation) appoint(ctx context.Context, to raft.Server) error {
	g.r.slowDisk.appointed.Store(g.raft.CurrentTerm() + 1) // it stays after an error: a slow node wins only after the timeout
	return g.transfer(ctx, to, 0)
}
