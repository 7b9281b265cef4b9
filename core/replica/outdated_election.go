package replica

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

// A node whose data is in doubt (outdated_record.go) may have forgotten entries that it acknowledged, so its vote
// doesn't prove that a leader has all grants.
//
// Invariant: a leader whose election depended on such a vote commits a grace period before it serves. From then on, the
// log carries that period through restarts and failovers, so every node that has caught up drops its doubt.

// abstainTimeout is how long a node in doubt leaves an election to the others, if they could win it alone.
const abstainTimeout = 10 * time.Second

// electors are the other nodes that have voted for this one in its latest election.
type electors struct {
	mu   sync.Mutex
	term uint64
	ids  []string
}

func (e *electors) add(term uint64, id raft.ServerID) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if term > e.term {
		e.term, e.ids = term, nil
	}
	if term == e.term {
		e.ids = append(e.ids, string(id))
	}
}

func (e *electors) has(term uint64, id string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return term == e.term && slices.Contains(e.ids, id)
}

// wasElectedInDoubt reports whether this leader may lack committed entries because of outdated data. It asks only its
// electors, because a node that has arrived since may have entries that this leader overwrites. They have also just
// answered, so a dead node doesn't delay a failover.
func (ri *raftInstance) wasElectedInDoubt(term uint64) bool {
	electors := slices.DeleteFunc(ri.otherMembers(), func(m Member) bool { return !ri.electors.has(term, m.ID) })
	doubts := []bool{ri.r.alive.isInDoubt()}
	for _, a := range ri.r.askAll(electors) {
		if a.err != nil {
			seen, _ := ri.r.lastSeen(a.member.ID)
			a.status = seen.status
		}
		ri.r.alive.longest.raise(a.status.LongestLease)
		doubts = append(doubts, a.status.InDoubt)
	}
	if !slices.Contains(doubts, true) {
		return false
	}

	// Each committed entry is on a majority, and no elector has a newer log than this leader.
	trusted := len(slices.DeleteFunc(doubts, func(isInDoubt bool) bool { return isInDoubt }))
	c := census{voters: len(ri.r.Status().Voters)}
	return c.voters-trusted >= c.quorum()
}

// longestLease returns the longest lease that this node's data has seen, or 0 if that is unknown.
func (r *Replica) longestLease() time.Duration {
	longest := r.alive.current().longestLease()
	if longest == 0 {
		return 0
	}
	r.view(func(m *lock.Machine) { // a backup or a snapshot may have brought longer ones
		for _, g := range m.Grants() {
			switch {
			case g.Reserved:
				longest = max(longest, g.Lease)
			case !g.Cooling:
				longest = max(longest, g.Lease, g.Deadline-m.Now())
			}
		}
	})
	return longest
}

// watchDoubt is the loop of a node whose data is in doubt. It ends when the node has caught up with a serving leader.
func (ri *raftInstance) watchDoubt() {
	defer ri.abstains.Store(false)
	var goal Status
	lastLeader := time.Now()
	for ri.r.alive.isInDoubt() {
		_, leader := ri.raft.LeaderWithID()
		hasCaughtUp := false
		switch {
		case leader != "":
			lastLeader = time.Now()
			goal, hasCaughtUp = ri.approach(string(leader), goal)
		case ri.abstains.Load():
			ri.abstains.Store(time.Since(lastLeader) < abstainTimeout && ri.othersCouldElect())
		}
		if hasCaughtUp {
			ri.r.alive.update(func(a *aliveRecord) { a.InDoubt = false })
			return
		}
		select {
		case <-time.After(tailCheck):
		case <-ri.stop:
			return
		}
	}
}

// othersCouldElect reports whether the voters that aren't known to be in doubt are a majority.
func (ri *raftInstance) othersCouldElect() bool {
	c := census{voters: len(ri.r.Status().Voters)}
	for _, a := range ri.r.askAll(ri.otherMembers()) {
		if ri.votes(a.member.ID) && !a.status.InDoubt {
			c.intact++
		}
	}
	return c.intact >= c.quorum()
}

// crashEpochEntry returns the entry for a lock.CrashRecovery. Like every recovery, that sets the token counter to the
// entry's time. A wrong clock can be the very reason for it, so the time has the same limit as a step.
func (ri *raftInstance) crashEpochEntry(recovery lock.Recovery) lock.Entry {
	e := ri.epochEntry(lock.Command{Kind: lock.KindRecover, Recovery: &recovery})
	ri.r.view(func(m *lock.Machine) { e.First = min(e.First, reachedBy(m)+microseconds(maxClockGain)) })
	return e
}

// endGraceAfterCrash ends a grace period that has no other cause. Only the leader can do that.
func (r *Replica) endGraceAfterCrash() error {
	ri, err := r.leading()
	if err != nil {
		return err
	}
	done := make(chan error, 1)
	task := func() { // the leading loop runs it, so that no restore begins meanwhile
		r.elected()
		done <- ri.commitWaiver()
		ri.leadership.poke()
	}
	select {
	case ri.tasks <- task:
		return <-done
	case <-ri.stop:
		return ErrNotLeader
	case <-time.After(acceptTimeout):
		return ErrNotLeader
	}
}

func (ri *raftInstance) commitWaiver() error {
	if err := ri.barrier(); err != nil { // another leader may have served in between
		return fmt.Errorf("%w: %w", ErrNotLeader, err)
	}
	if st := ri.r.Status(); !st.AfterCrash {
		return refuse("the grace period after the crash has just ended, or has been replaced by another one")
	}
	entry := ri.crashEpochEntry(lock.CrashRecovery(0))
	if _, err := ri.apply(lock.AppendEntry(nil, &entry), func() {}); err != nil {
		return fmt.Errorf("%w: end the grace period: %w", ErrUnknown, err)
	}
	ri.r.log.Warn("an admin has ended the grace period after the crash")
	return nil
}
