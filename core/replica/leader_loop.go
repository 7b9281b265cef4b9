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
func (ri *raftInstance) forward(notify <-chan bool) {
	for {
		select {
		case leads := <-notify:
			ri.leadership.set(leads)
		case <-ri.down:
			return
		}
	}
}

// enterTerm ends the leadership, and calls write, which stores a term or a vote. Raft itself reports the loss only after it has
// stored the term, and the vote or entries that came with it. On a slow disk, the next leader serves by then, and
// clients would choose between two. Like every write of a leader, this last one ends the raft instance if it hangs.
//
// Invariant: raft's main loop writes those only while it doesn't lead, and reports an election only after that write.
// No other goroutine of raft writes them, because raftfix passes heartbeats to that loop. So this never ends a leadership
// that raft still has.
func (ri *raftInstance) enterTerm(term uint64, write func() error) error {
	wasLeader, _ := ri.leadership.get()
	ri.enteredTerm.Store(term)
	ri.leadership.set(false)
	if wasLeader {
		stalled := time.AfterFunc(termTimeout, func() { ri.fail(errStalled) })
		defer stalled.Stop()
	}
	return write()
}

// hasTerm reports whether raft is in a term, which it has then stored.
func (ri *raftInstance) hasTerm(term uint64) bool {
	return ri.started() && ri.raft.CurrentTerm() == term
}

// lead is the leading loop of a raft instance. It updates the service's serving state when
// raft's leadership changes.
func (ri *raftInstance) lead() {
	retry := time.NewTimer(0)
	defer retry.Stop()
	var serving uint64 // the leadership change since which this node serves, or 0
	var term uint64    // raft's term at that change
	var known string   // the leader's client address that the service has
	for {
		select {
		case <-ri.leadership.changed:
		case <-retry.C:
		case task := <-ri.tasks:
			serving = 0 // start a new epoch after each task
			task()
		case <-ri.stop:
			return
		}
		leads, change := ri.leadership.get()
		switch {
		case !leads:
			serving = 0
			leader := ri.otherLeader()
			if leader.Client != known && leader.Client != "" {
				ri.r.log.Info("following leader", "leader", leader.ID, "address", leader.Client)
			}
			known = leader.Client
			if ri.fsm.restoring.Load() {
				leader = Member{} // so that the node announces no identity; see identity_restore.go
			}
			ri.r.follow(leader.Client, ri.whyNotLeader(term))
		case serving != change:
			ri.r.elected()
			ri.r.slowDisk.handedOver.Store(false)
			serving = 0
			if err := ri.begin(change); err != nil {
				ri.r.log.Debug("elected leader, but not serving yet", "error", err)
				retry.Reset(leadRetry)
				continue
			}
			serving, term = change, ri.raft.CurrentTerm()
		}
		ri.updateMarker()
	}
}

// whyNotLeader returns why this node lost the leadership that it had in the given term.
func (ri *raftInstance) whyNotLeader(term uint64) string {
	switch {
	case ri.transferring.Load():
		return "leadership was transferred"
	case ri.enteredTerm.Load() > term:
		return "another member called an election"
	case !hasServer(ri.servers(), ri.r.opts.NodeID):
		return "this node was removed from the cluster"
	}
	return "lost contact with the majority of the voters"
}

// begin makes this node serve in a new epoch. It fails if the leadership has changed since change.
func (ri *raftInstance) begin(change uint64) error {
	select {
	case <-ri.looked:
	case <-ri.stop:
		return errStopped
	}
	if err := ri.yieldToLaterMember(); err != nil {
		return err
	}
	epoch, err := ri.catchUpAndBeginEpoch()
	if err != nil {
		return err
	}
	if epoch, err = ri.recoverAutomatically(epoch); err != nil {
		return err
	}
	ri.hasRecovered.Store(true)
	ri.r.followsIdleStop.Store(false)
	if err := ri.recordSkipped(); err != nil {
		return err
	}
	if err := ri.confirmState(); err != nil {
		return err
	}
	ri.updateMarker()
	self := ri.r.opts.Self.Client
	ri.r.view(func(m *lock.Machine) {
		if me, ok := memberOf(m, ri.r.opts.NodeID); ok && me.Client != "" {
			self = me.Client
		}
	})
	if leads, now := ri.leadership.get(); !leads || now != change {
		return errLeadershipChanged
	}
	select {
	case <-ri.stop:
		return errStopped
	default:
	}
	ri.transferring.Store(false)
	ri.r.log.Info("this node is now the leader", "term", ri.raft.CurrentTerm(), "epoch", epoch)
	ri.r.logGracePeriod()
	if since := ri.r.Status().LostAt; !since.IsZero() {
		ri.r.log.Error("the earlier job records, pauses and cooldowns are lost; \"ticketing status\" says how to restore them", "since", since)
	}
	ri.r.serve(epoch, self)
	return nil
}

func (r *Replica) logGracePeriod() {
	st := r.Status()
	remaining := st.GracePeriod.Round(time.Second)
	switch {
	case st.AfterCrash:
		r.log.Warn("grace period after a crash, because the data may be outdated: no locks are granted or renewed yet", "remaining", remaining,
			"advice", "Wait. If the disks were not rolled back to a snapshot, you can end the wait: ticketing waive-grace-period no-lease-is-live")
	case st.GracePeriod > 0:
		r.log.Warn("grace period after a restore or recovery: no locks are granted yet", "remaining", remaining)
	}
}

var errLeadershipChanged = fmt.Errorf("%w any more", ErrNotLeader)

// barrier waits until this node has applied everything that was committed before.
func (ri *raftInstance) barrier() error {
	defer ri.watch(func() {})()
	const noTimeout = 0 // raft accepts nothing during a replay
	err := ri.throughRaft(func() raft.Future { return ri.raft.Barrier(noTimeout) })
	if err != nil {
		return fmt.Errorf("wait for committed entries: %w", err)
	}
	return nil
}

// catchUpAndBeginEpoch applies everything that was committed before, and starts an epoch.
//
// The commands in the epoch's entry depend on the earlier entries, so it follows a barrier. But an ordinary failover
// needs no commands, and saves a sync by using an empty entry of an epoch as that barrier.
func (ri *raftInstance) catchUpAndBeginEpoch() (uint64, error) {
	term := ri.raft.CurrentTerm()
	isFirstAttempt := term != ri.begunTerm
	ri.begunTerm = term
	hasFollowed := ri.fsm.applied.Load() > 0 // otherwise the whole log must be replayed first
	if !isFirstAttempt || !hasFollowed || ri.epochNeedsCommands() {
		if err := ri.barrier(); err != nil {
			return 0, err
		}
		return ri.beginEpoch()
	}

	start := time.Now()
	epoch, err := ri.applyEpoch(ri.epochEntry())
	isLate := time.Since(start) >= outcomeTimeout // that wait must not count against the leases
	if err == nil && (isLate || ri.epochNeedsCommands()) {
		return ri.beginEpoch()
	}
	return epoch, err
}

// epochNeedsCommands reports whether beginEpoch may add commands to its entry, judging by the entries applied so far.
func (ri *raftInstance) epochNeedsCommands() bool {
	var lacksMembers bool
	ri.r.view(func(m *lock.Machine) { lacksMembers = len(ri.missingMembers(m)) > 0 })
	return !ri.r.hasBaseLevel() || lacksMembers || len(ri.r.recoveredLife()) > 0 || ri.owesMovedLife()
}

// beginEpoch applies the entry that starts an epoch. The entry also adds members that are
// missing in the replicated state.
func (ri *raftInstance) beginEpoch() (uint64, error) {
	level, err := ri.baseLevelCommands()
	if err != nil {
		return 0, err
	}
	e := ri.epochEntry(slices.Concat(level, ri.firstEpochRecovery(), ri.r.recoveredLife(), ri.movedLife())...)
	ri.r.view(func(m *lock.Machine) { e.Commands = append(e.Commands, ri.missingMembers(m)...) })
	raisesOldData := len(level) > 0 && !ri.r.isNewCluster()
	epoch, err := ri.applyEpoch(e)
	if err == nil && raisesOldData {
		ri.r.log.Warn("feature level raised", "level", ri.r.level())
	}
	return epoch, err
}

// applyEpoch commits an entry that starts an epoch, and returns that epoch.
func (ri *raftInstance) applyEpoch(e lock.Entry) (uint64, error) {
	out, err := ri.apply(lock.AppendEntry(nil, &e), func() {})
	if err != nil {
		return 0, fmt.Errorf("start serving: %w", err)
	}
	return out.Epoch, nil
}

// epochEntry returns an entry that starts an epoch.
func (ri *raftInstance) epochEntry(commands ...lock.Command) lock.Entry {
	return lock.Entry{First: uint64(time.Now().UnixMicro()), Elapsed: ri.r.service.Now(), Commands: commands}
}

// otherLeader returns the leader if it is another node, and otherwise a zero Member. Its
// client address may still be unknown.
func (ri *raftInstance) otherLeader() Member {
	_, id := ri.raft.LeaderWithID()
	if id == "" || string(id) == ri.r.opts.NodeID {
		return Member{}
	}
	return ri.r.member(string(id))
}

// observe wakes the leading loop and the callers of LeaderChanged when raft learns of another leader, and counts
// these changes.
func (ri *raftInstance) observe() (stop func()) {
	o := raft.NewObserver(nil, false, func(o *raft.Observation) bool {
		if news, ok := o.Data.(raft.LeaderObservation); ok {
			if news.LeaderID != "" {
				ri.r.leaderChanges.Add(1)
			}
			ri.leadership.poke()
			ri.r.leaderNews.announce()
		}
		return false
	})
	ri.raft.RegisterObserver(o)
	return func() { ri.raft.DeregisterObserver(o) }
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
