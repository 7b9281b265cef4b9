package replica

import (
	"cmp"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/replica/internal/raftfix"
)

const (
	// hungTimeout is how long the loops and raft may take to stop after a failure. If the disk hangs, they never do, and the
	// process must exit. A disk that is only slow must first finish a vote or a snapshot, which takes up to a dozen syncs.
	hungTimeout = 12 * outcomeTimeout
	// raftShutdownTimeout replaces hungTimeout when the process is stopping anyway.
	raftShutdownTimeout = 5 * time.Second
	// loopsTimeout is the part of raftShutdownTimeout for the loops. They wait for raft,
	// which answers them when it has lost the leadership. Unless the disk hangs, that takes
	// at most twice the leader lease after the transport was closed.
	loopsTimeout = 2 * time.Second
)

// commitTimeout is how soon an idle leader tells its followers the newest commit index.
// Raft adds up to 100 %. It can be long, because a new leader doesn't depend on it.
const commitTimeout = 250 * time.Millisecond

// recentEntries is how many entries stay in memory. Raft reads each new entry several times, to send
// and to apply it. Large entries have a few hundred KiB.
const recentEntries = 16

// raftInstance is one run of the stores and raft, from opening to closing them.
type raftInstance struct {
	r          *Replica
	stores     *Stores
	log        *parallelLog
	direct     *directLog
	transport  Transport
	raft       *raftfix.Raft
	began      time.Time // when raft started
	fsm        *fsm
	leadership leadership
	ballots    ballots
	electors   electors
	pace       pace
	replies    replies       // of the proposing loop
	polling    bool          // the proposing loop has taken over Options.Poller; only that loop uses it
	lingers    bool          // see Options.mayLinger
	yielded    time.Time     // when the proposing loop last ended its time slice
	lastGrant  clockReading  // of the proposing loop
	tasks      chan func()   // run by the leading loop
	stop       chan struct{} // closed when the raft instance must end
	ready      chan struct{} // closed when raft has started or failed to start
	looked     chan struct{} // closed when lookForSuccessor has ended
	down       chan struct{} // closed when raft has stopped

	configuring sync.Mutex // held while raft's configuration changes

	reachedFailed time.Time // when recordReached last failed; zero after a success
	begunTerm     uint64    // the last term in which this node has tried to serve; of the leading loop
	judgedTerm    uint64    // the last term whose election needs no further grace period; of the leading loop

	awaitedReturn atomic.Pointer[string] // the last result of firstAbsentNode, for Status
	absentMembers atomic.Pointer[string] // what awaitAllMembers is waiting for, or nil

	enteredTerm     atomic.Uint64 // ahead of raft's term while that is being written
	hasRecovered    atomic.Bool   // as the leader, it has applied the whole log and all recoveries that were due
	transferring    atomic.Bool   // a leadership transfer is in progress or has succeeded
	leaving         atomic.Bool   // the node is about to stop, and starts no more elections
	abstains        atomic.Bool   // its data is in doubt, and it leaves the election to the others
	progress        atomic.Bool   // see progressed
	enqueueTimeouts atomic.Int32  // in a row
	failing         sync.Once
	err             error // why the raft instance ends; set before stop is closed
	wg              sync.WaitGroup
}

// fail ends the raft instance. Only the first error counts.
func (ri *raftInstance) fail(err error) {
	ri.failing.Do(func() {
		ri.err = err
		close(ri.stop)
	})
}

// failOn ends the raft instance if err is not nil, and returns err.
func (ri *raftInstance) failOn(err error) error {
	if err != nil {
		ri.fail(err)
	}
	return err
}

// runInstance runs one raft instance and returns why it ended.
func (r *Replica) runInstance() error {
	ri := &raftInstance{
		r: r, leadership: leadership{changed: make(chan struct{}, 1)},
		tasks: make(chan func()), stop: make(chan struct{}), ready: make(chan struct{}), down: make(chan struct{}),
		looked: make(chan struct{}), lingers: r.opts.mayLinger(),
	}
	go func() {
		select {
		case <-r.stop:
			ri.fail(errStopped)
		case <-ri.stop:
		}
	}()
	err := ri.open()
	if err != nil {
		ri.fail(err)
		return errors.Join(ri.err, ri.closeStores())
	}
	r.mu.Lock()
	again := r.outage != nil
	r.instance, r.outage = ri, nil
	r.mu.Unlock()
	if again {
		r.log.Info("the data directory is open again")
	}
	ri.wg.Go(ri.lookForSuccessor)
	ri.wg.Go(ri.watchOmitted)
	ri.wg.Go(ri.lead)
	ri.wg.Go(ri.giveWay)
	ri.wg.Go(ri.watchDisk)
	ri.wg.Go(ri.propose)
	ri.wg.Go(ri.watchPeers)
	ri.wg.Go(ri.followMove)
	ri.wg.Go(ri.watchSilence)
	ri.wg.Go(ri.watchTail)
	ri.wg.Go(ri.watchDoubt)
	ri.wg.Go(ri.keepAlive)
	ri.wg.Go(ri.boundLog)
	unobserve := ri.observe()
	r.leaderNews.announce() // raft may have found a leader already
	<-ri.stop
	unobserve()
	r.mu.Lock()
	r.instance, r.outage = nil, ri.err
	r.mu.Unlock()
	r.leaderNews.announce()
	err = ri.close()
	isCleanStop := err == nil && errors.Is(ri.err, errStopped)
	if isCleanStop {
		r.stoppedIdle.Store(ri.isIdle())
		r.outrankCopies()
		r.recordCleanStop()
	}
	return errors.Join(ri.err, err)
}

// open opens the stores, waits until this node may join the cluster, and starts raft.
func (ri *raftInstance) open() error {
	r := ri.r
	if err := r.currentNote().retirement(); err != nil {
		return err
	}
	stores, err := ri.openStores()
	if err != nil {
		return err
	}
	ri.stores = stores
	if err := r.judgeAge(stores); err != nil {
		return err
	}
	ri.abstains.Store(r.alive.isInDoubt())
	if err := stores.convertLegacy(); err != nil {
		return err
	}
	r.hints.watch(stores)
	log := &logStore{LogStore: stores.Log, check: ri.checkEntries, onError: ri.fail, observer: r.opts.Observer, progress: &r.progress}
	stable := stableStore{stores.Stable, ri.timeWrite, ri.stableFailed, ri.enterTerm, ri.hasTerm}
	if err := r.relearnLineage(stores); err != nil {
		return err
	}
	if err := ri.takeOver(log, stable); err != nil {
		return err
	}
	if err := ri.firstStart(log, stable); err != nil {
		return err
	}
	if err := r.forgetDisplacement(); err != nil {
		return err
	}
	if err := ri.followPlan(log, stable); err != nil {
		return err
	}
	recent, err := raft.NewLogCache(recentEntries, log)
	if err != nil {
		return err // can't happen
	}
	ri.direct = &directLog{LogStore: recent, fail: ri.fail, due: make(chan struct{}, 1)}
	ri.log = &parallelLog{
		LogStore: ri.direct, leads: ri.leadsOthers, stalled: func() { ri.fail(errStalled) }, stop: ri.stop,
		race: writeRace{proven: make(chan struct{}, 1)},
	}
	if ri.transport, err = ri.openTransport(ri); err != nil {
		return fmt.Errorf("open raft transport: %w", err)
	}
	ri.fsm = newFSM(r.opts.Observer, ri.fail, ri.leadership.poke)
	ri.fsm.hints, ri.fsm.progress, ri.fsm.learned = &r.hints, &r.progress, r.learnLineage
	ri.fsm.batched, ri.fsm.longest, ri.fsm.isAdrift = ri.recordReached, &r.alive.longest, ri.direct.isAdrift
	notify := make(chan bool)
	cfg := r.raftConfig()
	cfg.NotifyCh = notify
	go ri.forward(notify)
	snapshots := watchedSnapshots{interruptibleSnapshots{stores.Snapshots, ri}, r.snapshotStored}
	elections := pacedTransport{campaign{routedTransport{ri.transport, &r.moving}, ri}, ri}
	parallel := &parallelTransport{catchUpTransport{elections, &r.progress, &ri.fsm.lastStep}, ri.log}
	transport := newTermTransport{parallel, ri}
	ri.began = time.Now()
	ri.raft, err = raftfix.New(cfg, ri.fsm, &replayLog{LogStore: ri.log, ri: ri}, stable, snapshots, transport, ri.raftFailed)
	close(ri.ready)
	if err != nil {
		close(ri.down)
		return fmt.Errorf("start raft: %w", errors.Join(err, ri.transport.Close()))
	}
	ri.raft.AwaitOwnWrites(ri.log.isStoring)
	r.fsm.Store(ri.fsm)
	return nil
}

// started reports whether raft has started.
func (ri *raftInstance) started() bool {
	select {
	case <-ri.ready:
		return ri.raft != nil
	default:
		return false
	}
}

// stableFailed ends the raft instance because raft can't write its term or vote. If no further attempt can
// succeed, it also ends raft's main loop, which calls it. Raft cleans up in deferred calls.
func (ri *raftInstance) stableFailed(err error) {
	if ri.fail(err); errors.Is(err, ErrDamaged) && ri.started() {
		runtime.Goexit()
	}
}

func (ri *raftInstance) openTransport(guard Guard) (Transport, error) {
	if ri.r.opts.Transport != nil {
		return ri.r.opts.Transport(guard)
	}
	if ri.r.opts.Single {
		return newSingleTransport(), nil
	}
	return newTransport(ri.r.opts.Link, ri.r.opts.Self.Raft, guard, ri.r.Identity, newRaftLogger(ri.r.log)), nil
}

// MayVote implements Guard: a node without a configuration or an intact tail may not vote, nor may one that abstains.
func (ri *raftInstance) MayVote() bool {
	return len(ri.servers()) > 0 && ri.r.tail() == TailIntact && !ri.abstains.Load()
}

// servers returns the members in raft's newest configuration.
func (ri *raftInstance) servers() []raft.Server {
	<-ri.ready
	if ri.raft == nil {
		return nil
	}
	f := ri.raft.GetConfiguration()
	if f.Error() != nil {
		return nil
	}
	return f.Configuration().Servers
}

// checkEntries is called before a batch is stored, with its first entry. An error ends the raft instance.
func (ri *raftInstance) checkEntries(first *raft.Log) error {
	if err := ri.checkReservedTerm(first); err != nil {
		return err
	}
	if ri.r.replacesNewerData.Load() {
		ri.r.outdateNewerData()
	}
	return ri.checkReplaced(first.Index)
}

// isRaftLeader reports whether raft has elected this node. It waits until raft has started, or has failed to.
func (ri *raftInstance) isRaftLeader() bool {
	<-ri.ready
	return ri.raft != nil && ri.raft.State() == raft.Leader
}

// leadsOthers reports whether this node is the leader and not the only voter.
func (ri *raftInstance) leadsOthers() bool {
	if !ri.isRaftLeader() {
		return false
	}
	return slices.ContainsFunc(ri.servers(), func(s raft.Server) bool {
		return s.Suffrage == raft.Voter && s.ID != raft.ServerID(ri.r.opts.NodeID)
	})
}

// Removed implements Guard: it records that this node was removed, and ends the
// raft instance.
func (ri *raftInstance) Removed() {
	if err := ri.r.updateNote(func(n *note) { n.Removed = true }); err != nil {
		ri.r.log.Warn("cannot record that this node was removed from the cluster", "error", err)
	}
	ri.fail(fmt.Errorf("%w: to add it again, use a new ID and an empty data directory", ErrRemoved))
}

func (r *Replica) raftConfig() *raft.Config {
	cfg := raft.DefaultConfig()
	cfg.LocalID = raft.ServerID(r.opts.NodeID)
	cfg.HeartbeatTimeout = r.opts.Timers.Heartbeat
	cfg.ElectionTimeout = r.opts.Timers.Election
	cfg.LeaderLeaseTimeout = r.opts.Timers.LeaderLease
	cfg.SnapshotInterval = r.opts.Timers.SnapshotInterval
	cfg.SnapshotThreshold = r.opts.Timers.SnapshotThreshold
	cfg.TrailingLogs = cmp.Or(r.opts.Timers.TrailingLogs, trailingLogs)
	cfg.CommitTimeout = commitTimeout
	// If raft stopped by itself after a removal, close could not wait for that before it
	// closes the stores. A removed leader becomes a follower that never starts an election.
	cfg.ShutdownOnRemove = false
	cfg.NoLegacyTelemetry = true
	cfg.Logger = newRaftLogger(r.log)
	return cfg
}

// close ends the raft instance in this order:
//
//  1. The service stops serving.
//  2. The transport closes, so that the others elect a leader even if this node's disk
//     hangs.
//  3. The loops stop, then raft, then the stores close.
func (ri *raftInstance) close() error {
	start := time.Now()
	ri.r.follow("", ri.err.Error())
	err := ri.transport.Close()
	loops := make(chan struct{})
	go func() { ri.wg.Wait(); close(loops) }()
	// The loops stop before raft. At its shutdown, raft forgets entries that are committed
	// but not applied. A loop that waits for such an entry would never stop.
	waitClosed(loops, loopsTimeout)
	var shutdownErr error // set before down is closed
	go func() {
		defer close(ri.down)
		shutdownErr = ri.raft.Shutdown().Error()
		ri.log.finish()
		ri.direct.pause()
	}()
	if late := ri.awaitShutdown(start); late != nil {
		return errors.Join(err, late) // leave the stores open: raft may be writing
	}
	// If the disk hung until now, a loop may still wait for a forgotten entry. It does
	// nothing any more, so don't wait for it longer than this.
	waitClosed(loops, loopsTimeout)
	ri.r.follow("", ri.err.Error()) // again: the leading loop may have called serve since
	return errors.Join(err, shutdownErr, ri.closeStores())
}

// awaitShutdown waits until raft has stopped. Its timeouts count from start.
func (ri *raftInstance) awaitShutdown(start time.Time) error {
	select {
	case <-ri.down:
		return nil
	case <-time.After(hungTimeout - time.Since(start)):
		return fmt.Errorf("%w: no result after %v", errHung, hungTimeout)
	case <-ri.r.stop:
	}
	select {
	case <-ri.down:
		return nil
	case <-time.After(raftShutdownTimeout - time.Since(start)):
		return errStopped
	}
}

// waitClosed waits until a channel is closed, or until the timeout.
func waitClosed(closed <-chan struct{}, timeout time.Duration) {
	select {
	case <-closed:
	case <-time.After(timeout):
	}
}

func (ri *raftInstance) closeStores() error {
	if ri.stores == nil {
		return nil
	}
	if err := ri.stores.Close(); err != nil {
		return fmt.Errorf("close the log: %w", err)
	}
	return nil
}
