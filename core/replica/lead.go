package replica

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

// leadRetry is the pause before an elected node that failed to serve tries again.
const leadRetry = 50 * time.Millisecond

// termTimeout is how long a deposed leader may take to store the new term. Each sync gets as long as that of an entry.
const termTimeout = syncsPerVoteWrite * outcomeTimeout

// leadership records whether raft has elected this node.
type leadership struct {
	mu      sync.Mutex
	leads   bool
	ended   time.Time     // when leads last became false
	changes uint64        // detects a leadership that was lost and regained in between
	changed chan struct{} // capacity 1: wakes the leading loop
}

func (l *leadership) set(leads bool) {
	l.mu.Lock()
	if l.leads && !leads {
		l.ended = time.Now()
	}
	l.leads = leads
	l.changes++
	l.mu.Unlock()
	l.poke()
}

// endEpoch makes a leader stop serving, and begin again like a new one.
func (l *leadership) endEpoch() {
	l.mu.Lock()
	l.changes++
	l.mu.Unlock()
	l.poke()
}

// poke wakes the leading loop.
func (l *leadership) poke() {
	select {
	case l.changed <- struct{}{}:
	default:
	}
}

func (l *leadership) get() (leads bool, change uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.leads, l.changes
}

// ledWithin reports whether this node is the leader, or was less than d ago.
func (l *leadership) ledWithin(d time.Duration) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.leads || time.Since(l.ended) < d
}

// forward records raft's leadership changes. Raft's main loop blocks until a change is
// received. So the leading loop can't receive them itself: it may be waiting for raft.
func (g *generation) forward(notify <-chan bool) {
	for {
		select {
		case leads := <-notify:
			g.leadership.set(leads)
		case <-g.down:
			return
		}
	}
}

// enterTerm ends the leadership, and calls write, which stores a term. Raft itself reports the loss only after it has
// stored the term, and the vote or entries that came with it. On a slow disk, the next leader serves by then, and
// clients would choose between two. Like every write of a leader, this last one ends the generation if it hangs.
//
// Invariant: raft's main loop writes a term only while it doesn't lead, and reports an election only after that write.
// No other goroutine of raft writes one, because raftfix passes heartbeats to that loop. So this never ends a leadership
// that raft still has.
func (g *generation) enterTerm(term uint64, write func() error) error {
	wasLeader, _ := g.leadership.get()
	g.enteredTerm.Store(term)
	g.leadership.set(false)

	// Raft stores its term again when a candidate hears from the leader. On a slow disk, that leader would step down before
	// it gets its answer.
	isStored := g.started() && g.raft.CurrentTerm() == term
	if isStored {
		return nil
	}
	if wasLeader {
		stalled := time.AfterFunc(termTimeout, func() { g.fail(errStalled) })
		defer stalled.Stop()
	}
	return write()
}

// lead is the leading loop of a generation. It updates the service's serving state when
// raft's leadership changes.
func (g *generation) lead() {
	retry := time.NewTimer(0)
	defer retry.Stop()
	var serving uint64 // the leadership change since which this node serves, or 0
	var term uint64    // raft's term at that change
	var known string   // the leader's client address that the service has
	for {
		select {
		case <-g.leadership.changed:
		case <-retry.C:
		case task := <-g.tasks:
			serving = 0 // start a new epoch after each task
			task()
		case <-g.stop:
			return
		}
		leads, change := g.leadership.get()
		switch {
		case !leads:
			serving = 0
			leader := g.otherLeader()
			if leader.Client != known && leader.Client != "" {
				g.r.log.Info("following leader", "leader", leader.ID, "address", leader.Client)
			}
			known = leader.Client
			if g.fsm.restoring.Load() {
				leader = Member{} // so that the node announces no identity; see switchover.go
			}
			g.r.follow(leader.Client, g.whyNotLeader(term))
		case serving != change:
			g.r.elected()
			g.r.slowDisk.handedOver.Store(false)
			serving = 0
			if err := g.begin(change); err != nil {
				g.r.log.Debug("elected leader, but not serving yet", "error", err)
				retry.Reset(leadRetry)
				continue
			}
			serving, term = change, g.raft.CurrentTerm()
		}
		g.updateMarker()
	}
}

// whyNotLeader returns why this node lost the leadership that it had in the given term.
func (g *generation) whyNotLeader(term uint64) string {
	switch {
	case g.transferring.Load():
		return "leadership was transferred"
	case g.enteredTerm.Load() > term:
		return "another member called an election"
	case !hasServer(g.servers(), g.r.opts.NodeID):
		return "this node was removed from the cluster"
	}
	return "lost contact with the majority of the voters"
}

// begin makes this node serve in a new epoch. First it applies everything that was
// committed before, then the entry that starts the epoch. It fails if the leadership
// has changed since change.
func (g *generation) begin(change uint64) error {
	select {
	case <-g.looked:
	case <-g.stop:
		return errStopped
	}
	if err := g.yieldToLaterMember(); err != nil {
		return err
	}
	if err := g.barrier(); err != nil {
		return err
	}
	epoch, err := g.beginEpoch()
	if err != nil {
		return err
	}
	if epoch, err = g.recoverAutomatically(epoch); err != nil {
		return err
	}
	if err := g.recordSkipped(); err != nil {
		return err
	}
	if err := g.confirmState(); err != nil {
		return err
	}
	g.updateMarker()
	self := g.r.opts.Self.Client
	g.r.view(func(m *lock.Machine) {
		if me, ok := memberOf(m, g.r.opts.NodeID); ok && me.Client != "" {
			self = me.Client
		}
	})
	if leads, now := g.leadership.get(); !leads || now != change {
		return errLeadershipChanged
	}
	select {
	case <-g.stop:
		return errStopped
	default:
	}
	g.transferring.Store(false)
	g.r.log.Info("this node is now the leader", "term", g.raft.CurrentTerm(), "epoch", epoch)
	if grace := g.r.Status().GracePeriod; grace > 0 {
		g.r.log.Warn("grace period after a restore or recovery: no locks are granted yet", "remaining", grace.Round(time.Second))
	}
	if since := g.r.Status().LostAt; !since.IsZero() {
		g.r.log.Error("the earlier job records, pauses and cooldowns are lost; \"ticketing status\" says how to restore them", "since", since)
	}
	g.r.serve(epoch, self)
	return nil
}

var errLeadershipChanged = fmt.Errorf("%w any more", ErrNotLeader)

// barrier waits until this node has applied everything that was committed before.
func (g *generation) barrier() error {
	defer g.watch(func() {})()
	const noTimeout = 0 // raft accepts nothing during a replay
	if err := g.raft.Barrier(noTimeout).Error(); err != nil {
		return fmt.Errorf("wait for committed entries: %w", err)
	}
	return nil
}

// beginEpoch applies the entry that starts an epoch. The entry also adds members that are
// missing in the replicated state.
func (g *generation) beginEpoch() (uint64, error) {
	level := g.initialLevel()
	e := g.epochEntry(slices.Concat(level, g.firstEpochRecovery(level), g.r.recoveredLife(), g.movedLife())...)
	g.r.view(func(m *lock.Machine) { e.Commands = append(e.Commands, g.missingMembers(m)...) })
	out, err := g.apply(lock.AppendEntry(nil, &e), func() {})
	if err != nil {
		return 0, fmt.Errorf("start serving: %w", err)
	}
	return out.Epoch, nil
}

// epochEntry returns an entry that starts an epoch.
func (g *generation) epochEntry(commands ...lock.Command) lock.Entry {
	return lock.Entry{First: uint64(time.Now().UnixMicro()), Elapsed: g.r.service.Now(), Commands: commands}
}

// otherLeader returns the leader if it is another node, and otherwise a zero Member. Its
// client address may still be unknown.
func (g *generation) otherLeader() Member {
	_, id := g.raft.LeaderWithID()
	if id == "" || string(id) == g.r.opts.NodeID {
		return Member{}
	}
	return g.r.member(string(id))
}

// observe wakes the leading loop and the callers of LeaderChanged when raft learns of another leader, and counts
// these changes.
func (g *generation) observe() (stop func()) {
	o := raft.NewObserver(nil, false, func(o *raft.Observation) bool {
		if news, ok := o.Data.(raft.LeaderObservation); ok {
			if news.LeaderID != "" {
				g.r.leaderChanges.Add(1)
			}
			g.leadership.poke()
			g.r.leaderNews.announce()
		}
		return false
	})
	g.raft.RegisterObserver(o)
	return func() { g.raft.DeregisterObserver(o) }
}

// follow makes the service stop serving and refer clients to leader, which may be empty.
// If the node served, it logs why.
func (r *Replica) follow(leader, why string) {
	if r.setServing(false) && !r.opts.Single {
		r.log.Warn("this node is no longer the leader", "reason", why)
	}
	r.proposing.setEpoch(0, func() { r.service.Follow(leader) })
}

// elected makes the service hold requests until this node serves.
func (r *Replica) elected() {
	r.setServing(false)
	r.proposing.setEpoch(0, r.service.Elected)
}

// serve makes the service serve in a new epoch.
func (r *Replica) serve(epoch uint64, self string) {
	r.setServing(true)
	r.proposing.setEpoch(epoch, func() { r.service.Lead(self) })
}

func (r *Replica) setServing(serving bool) (changed bool) {
	changed = r.serving.Swap(serving) != serving
	if changed && r.opts.Observer != nil {
		r.opts.Observer.ServingChanged(serving)
	}
	return changed
}
