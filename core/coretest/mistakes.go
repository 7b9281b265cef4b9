package coretest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/replica"
)

// This file has the ordinary mistakes of an operator. Where docs/reference/guarantees.md admits an overlap of holders after one, the
// operator keeps the clients away for that time. All other checks apply.

var (
	forgetting     = procedure{"switch on an old node after a restore", (*operator).forgetNode}
	hastyRecovery  = procedure{"recover beside the majority", (*operator).recoverBesideMajority}
	reverting      = procedure{"return to a copy of all disks", (*operator).revert}
	emptyDirectory = procedure{"start on empty directories", (*operator).startEmpty}
	missingMounts  = procedure{"lose all mounts, and get them back", (*operator).loseMounts}
	moving         = procedure{"move to new addresses", (*operator).move}
)

// mistakes is a set of procedures for one run.
var mistakes = []procedure{replacement, forgetting, hastyRecovery, reverting, emptyDirectory}

// upheavals is a set of procedures after which the same machines have other data or other addresses.
var upheavals = []procedure{replacement, missingMounts, missingMounts, moving}

// maxClockWait is how long the operator waits for the clock to overtake the tokens.
const maxClockWait = 20 * time.Second

// forgetNode restores a backup into nodes that take over the old addresses. Then it starts one of the old nodes again.
func (o *operator) forgetNode() error {
	old := o.c.existing()
	if err := o.restore(); err != nil {
		return err
	}
	forgotten, successors := pick(o.random, old), o.c.existing()
	for _, n := range old {
		if n != forgotten {
			o.c.Network.redirect(n.address(), pick(o.random, successors).raftAddr())
		}
	}
	o.c.Network.events.count("forgotten nodes that were switched on")
	forgotten.restart()
	for _, n := range successors { // so that it can take part in an election
		n.reboot()
	}
	time.Sleep(upTo(o.random, 10*time.Second))
	forgotten.stop()
	return nil
}

// recoverBesideMajority recovers one node alone, while the others run. If that is refused, it withdraws the plan.
// In a partition it succeeds, and the others must stop when they find out.
func (o *operator) recoverBesideMajority() error {
	nodes := o.c.existing()
	hasty := pick(o.random, nodes)
	if hasty.isNew() || slices.ContainsFunc(nodes, hasty.lacksOriginOf) {
		return nil
	}
	file, err := writePeers([]*Node{hasty})
	if err != nil {
		return err
	}
	defer os.Remove(file)

	o.c.Ledger.fork(false)
	hasty.hidden.Store(true)
	defer hasty.hidden.Store(false)
	hasty.stop()
	if o.random.IntN(3) == 0 {
		o.c.isolateFor(hasty, upTo(o.random, 10*time.Second))
	}
	err = o.repeat("plan the recovery", func() error {
		options := hasty.options()
		options.Ask = nil // so that the start must notice it
		_, err := replica.Recover(options, file, false)
		return err
	})
	if err != nil {
		return err
	}
	hasty.restart()
	time.Sleep(upTo(o.random, 6*time.Second))

	hasty.stop()
	withdrawn, interrupted := false, false
	err = o.repeat("withdraw the plan", func() error {
		hadPlan, err := replica.WithdrawRecovery(hasty.options())
		withdrawn = withdrawn || hadPlan // a write that has failed may have taken effect
		_, interrupted = errors.AsType[*replica.Refusal](err)
		if interrupted {
			return nil
		}
		return err
	})
	if interrupted { // its log has the recovery, so it can't go back
		return errors.Join(o.remove(hasty), o.grow())
	}
	hasty.restart()
	if withdrawn || err != nil {
		o.c.Network.events.count("recoveries that were withdrawn")
		return err
	}
	return o.leaveClusterTo(hasty, slices.DeleteFunc(nodes, func(n *Node) bool { return n == hasty }))
}

// lacksOriginOf reports whether the node has missed the restore that gave another one its origin. Its recovery would
// then be another cluster, for which no node stops.
func (n *Node) lacksOriginOf(other *Node) bool {
	own, later := n.recordedLife(), other.recordedLife()
	return later.Generation > own.Generation && later.Origin != own.Origin
}

// leaveClusterTo waits until the others have stopped for a recovered node, and adds new voters to that.
func (o *operator) leaveClusterTo(recovered *Node, others []*Node) error {
	o.c.Network.events.count("clusters that stopped for a later life")
	err := o.repeat("see the old nodes stop", func() error {
		var running []error
		for _, n := range others {
			running = append(running, n.hasYieldedTo(recovered))
		}
		return errors.Join(running...)
	})
	for _, n := range others {
		n.destroy()
	}
	time.Sleep(o.c.config.Timers.Grace)
	recovered.hidden.Store(false)
	for err == nil && len(o.c.existing()) < 3 {
		err = o.grow()
	}
	return err
}

// hasYieldedTo returns an error unless the node has stopped for a recovered one. A member that has missed a restore has
// another origin, for which no node stops. It is in a minority, so it only must not serve.
func (n *Node) hasYieldedTo(recovered *Node) error {
	old, successor := n.Replica(), recovered.Replica()
	if old == nil || successor == nil {
		return fmt.Errorf("%s or %s: %w", n.Name, recovered.Name, errDown)
	}
	st := old.Status()
	hasStopped := st.Role == replica.Stopped && (st.Successor != nil || st.Diverged)
	hasMissedRestore := st.Introduction.Origin != successor.Identity().Origin && !st.Ready
	if hasStopped || hasMissedRestore {
		return nil
	}
	return fmt.Errorf("%s still runs: %+v", n.Name, st)
}

// skippedTokens returns how many tokens the leader knows to be skipped.
func (o *operator) skippedTokens() (skipped uint64, err error) {
	err = o.repeat("find the leader", func() error {
		r, err := o.c.servingRun()
		if err == nil {
			skipped = r.skipped()
		}
		return err
	})
	return skipped, err
}

// revert copies all disks, lets the cluster go on, and then returns to the copies.
func (o *operator) revert() error {
	nodes := o.c.existing()
	skipped, err := o.skippedTokens()
	if err != nil {
		return err
	}
	stopAll(nodes)
	returns := []func(){o.c.Ledger.copy()}
	for _, n := range nodes {
		returns = append(returns, n.Disk.copy())
	}
	restartAll(nodes)
	time.Sleep(upTo(o.random, 8*time.Second))

	stopAll(nodes)
	wait := o.c.untilClockPassesTokens(skipped)
	if wait > maxClockWait { // the copy is older than a recovery
		restartAll(nodes)
		return nil
	}
	time.Sleep(max(wait, o.c.config.Timers.Grace))
	o.c.Network.rewind()
	for _, toCopy := range returns {
		toCopy()
	}
	o.c.Network.events.count("returns to a copy")

	// The copy would accept a late renewal of a lease that has ended since.
	o.c.hidden.Store(true)
	defer o.c.hidden.Store(false)
	restartAll(nodes)
	return o.command("see the locks of the copy expire", func(_ context.Context, r *replica.Replica) error {
		if held := r.Status().Held; held > 0 {
			return fmt.Errorf("%d are held", held)
		}
		return nil
	})
}

// startEmpty replaces all nodes by empty ones, whose machines have served before. The clients keep coming.
// The operator may restore a backup during their wait, or when they have granted locks.
func (o *operator) startEmpty() error {
	backup, err := o.saveBackup()
	if err != nil {
		return err
	}
	nodes := o.c.existing()
	stopAll(nodes)
	if o.c.untilClockPassesTokens(0) > 0 { // nothing tells the new cluster about skipped tokens
		restartAll(nodes)
		return nil
	}
	o.c.hasServed.Store(true)
	defer o.c.hasServed.Store(false)
	o.c.rebuild()
	return o.settleLoss(backup)
}

// settleLoss waits until empty nodes have started their cluster. It restores the backup during their wait, afterwards, or not at all.
func (o *operator) settleLoss(backup []byte) error {
	o.c.Network.events.count("starts on empty directories")
	restoresEarly := o.random.IntN(3) == 0
	if restoresEarly {
		o.restoreOnce(backup)
	}
	if err := o.repeat("see the new cluster start", o.c.keepsUp); err != nil {
		return err
	}

	restoresLate := !restoresEarly && o.random.IntN(4) > 0
	if !restoresLate {
		return nil
	}
	time.Sleep(upTo(o.random, 3*time.Second))
	o.c.Network.events.count("restores over a cluster with lost records")
	err := o.restoreOnLeader(backup)
	restoresAgain := o.random.IntN(2) == 0
	if err != nil || !restoresAgain {
		return err
	}
	time.Sleep(upTo(o.random, 2*o.c.config.Timers.Grace))
	o.c.Network.events.count("attempts to correct a restore")
	return o.restoreOnLeader(backup)
}

// restoreOnce sends a backup to any node. It ignores the result, because a failed restore must do no harm either.
func (o *operator) restoreOnce(backup []byte) {
	r := pick(o.random, o.c.existing()).Replica()
	if r == nil {
		return
	}
	time.Sleep(latency) // until it has found its stores empty
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	o.c.Network.events.count("restores that were sent to an empty node")
	_ = r.RestoreSnapshot(ctx, bytes.NewReader(backup), false)
}

// untilClockPassesTokens returns how long it takes until every node's clock, with these skipped tokens, is ahead of all
// tokens so far.
func (c *Cluster) untilClockPassesTokens(skipped uint64) time.Duration {
	var highest uint64
	for _, g := range c.Ledger.Grants() {
		highest = max(highest, g.Token)
	}
	clock := time.Now()
	if c.config.clockSteps {
		clock = clock.Add(-maxClockSkew)
	}
	return time.UnixMicro(int64(highest) - int64(skipped)).Sub(clock)
}

func stopAll(nodes []*Node) {
	for _, n := range nodes {
		n.stop()
	}
}

func restartAll(nodes []*Node) {
	for _, n := range nodes {
		n.restart()
	}
}

// copy copies the disk of a stopped node. The result returns the disk to that copy.
func (d *Disk) copy() (toCopy func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	log, values, snapshots := maps.Clone(d.log), maps.Clone(d.values), slices.Clone(d.snapshots)
	first, last, note, unsynced, torn, cut, batch := d.first, d.last, d.note, d.unsynced, d.torn, d.cut, d.batch
	return func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.log, d.values, d.snapshots = log, values, snapshots
		d.first, d.last, d.note, d.unsynced, d.torn, d.cut, d.batch = first, last, note, unsynced, torn, cut, batch
	}
}

// copy remembers what has been applied so far. The result returns the ledger to that, and gives up the single history.
func (l *Ledger) copy() (toCopy func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	outcomes, attempts := maps.Clone(l.outcomes), map[*Grant]uint32{}
	for _, g := range l.grants {
		attempts[g] = g.attempt
	}
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.forked, l.outcomes = true, outcomes
		for _, g := range l.grants {
			g.attempt = attempts[g] // 0 for a later one, whose entry may be in the copy
		}
	}
}
