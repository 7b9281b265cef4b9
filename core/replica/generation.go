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

// generation is one run of the stores and raft, from opening to closing them.
type generation struct {
	r          *Replica
	stores     *Stores
	log        *parallelLog
	transport  Transport
	raft       *raftfix.Raft
	began      time.Time // when raft started
	fsm        *fsm
	leadership leadership
	ballots    ballots
	pace       pace
	replies    replies       // of the proposing loop
	polling    bool          // the proposing loop has taken over Options.Poller; only that loop uses it
	lastGrant  clockReading  // of the proposing loop
	tasks      chan func()   // run by the leading loop
	stop       chan struct{} // closed when the generation must end
	ready      chan struct{} // closed when raft has started or failed to start
	looked     chan struct{} // closed when lookForSuccessor has ended
	down       chan struct{} // closed when raft has stopped

	configuring sync.Mutex // held while raft's configuration changes

	reachedFailed time.Time // when recordReached last failed; zero after a success
	hasStored     bool      // checkEntries has seen a batch; logStore's mutex guards it

	awaitedReturn atomic.Pointer[string] // the last result of firstAbsentNode, for Status

	enteredTerm     atomic.Uint64 // ahead of raft's term while that is being written
	transferring    atomic.Bool   // a leadership transfer is in progress or has succeeded
	progress        atomic.Bool   // see progressed
	enqueueTimeouts atomic.Int32  // in a row
	failing         sync.Once
	err             error // why the generation ends; set before stop is closed
	wg              sync.WaitGroup
}

// fail ends the generation. Only the first error counts.
func (g *generation) fail(err error) {
	g.failing.Do(func() {
		g.err = err
		close(g.stop)
	})
}

// failOn ends the generation if err is not nil, and returns err.
func (g *generation) failOn(err error) error {
	if err != nil {
		g.fail(err)
	}
	return err
}

// runGeneration runs one generation and returns why it ended.
func (r *Replica) runGeneration() error {
	g := &generation{
		r: r, leadership: leadership{changed: make(chan struct{}, 1)},
		tasks: make(chan func()), stop: make(chan struct{}), ready: make(chan struct{}), down: make(chan struct{}),
		looked: make(chan struct{}),
	}
	go func() {
		select {
		case <-r.stop:
			g.fail(errStopped)
		case <-g.stop:
		}
	}()
	err := g.open()
	if err != nil {
		g.fail(err)
		return errors.Join(g.err, g.closeStores())
	}
	r.mu.Lock()
	again := r.outage != nil
	r.generation, r.outage = g, nil
	r.mu.Unlock()
	if again {
		r.log.Info("the data directory is open again")
	}
	g.wg.Go(g.lookForSuccessor)
	g.wg.Go(g.watchOmitted)
	g.wg.Go(g.lead)
	g.wg.Go(g.giveWay)
	g.wg.Go(g.watchDisk)
	g.wg.Go(g.propose)
	g.wg.Go(g.watchPeers)
	g.wg.Go(g.followMove)
	g.wg.Go(g.watchSilence)
	g.wg.Go(g.watchTail)
	g.wg.Go(g.boundLog)
	unobserve := g.observe()
	r.leaderNews.announce() // raft may have found a leader already
	<-g.stop
	unobserve()
	r.mu.Lock()
	r.generation, r.outage = nil, g.err
	r.mu.Unlock()
	r.leaderNews.announce()
	err = g.close()
	isCleanStop := err == nil && errors.Is(g.err, errStopped)
	if isCleanStop {
		r.outrankCopies()
	}
	return errors.Join(g.err, err)
}

// open opens the stores, waits until this node may join the cluster, and starts raft.
func (g *generation) open() error {
	r := g.r
	if err := r.currentNote().retirement(); err != nil {
		return err
	}
	stores, err := g.openStores()
	if err != nil {
		return err
	}
	g.stores = stores
	if err := stores.convertLegacy(); err != nil {
		return err
	}
	r.hints.watch(stores)
	log := &logStore{LogStore: stores.Log, check: g.checkEntries, onError: g.fail, observer: r.opts.Observer, progress: &r.progress}
	stable := stableStore{stores.Stable, g.timeWrite, g.stableFailed, g.enterTerm}
	if err := r.relearnLineage(stores); err != nil {
		return err
	}
	if err := g.takeOver(log, stable); err != nil {
		return err
	}
	if err := g.firstStart(log, stable); err != nil {
		return err
	}
	if err := r.forgetDisplacement(); err != nil {
		return err
	}
	if err := g.followPlan(log, stable); err != nil {
		return err
	}
	recent, err := raft.NewLogCache(recentEntries, log)
	if err != nil {
		return err // can't happen
	}
	g.log = &parallelLog{
		LogStore: recent, leads: g.leadsOthers, stalled: func() { g.fail(errStalled) }, stop: g.stop,
		race: writeRace{proven: make(chan struct{}, 1)},
	}
	if g.transport, err = g.openTransport(g); err != nil {
		return fmt.Errorf("open raft transport: %w", err)
	}
	g.fsm = newFSM(r.opts.Observer, g.fail, g.leadership.poke)
	g.fsm.hints, g.fsm.progress, g.fsm.learned = &r.hints, &r.progress, r.learnLineage
	g.fsm.batched = g.recordReached
	notify := make(chan bool)
	cfg := r.raftConfig()
	cfg.NotifyCh = notify
	go g.forward(notify)
	snapshots := watchedSnapshots{interruptibleSnapshots{stores.Snapshots, g}, r.snapshotStored}
	elections := pacedTransport{campaign{routedTransport{g.transport, &r.moving}, g}, g}
	transport := &parallelTransport{catchUpTransport{elections, &r.progress, &g.fsm.lastStep}, g.log}
	g.began = time.Now()
	g.raft, err = raftfix.New(cfg, g.fsm, &replayLog{LogStore: g.log, g: g}, stable, snapshots, transport, g.raftFailed)
	close(g.ready)
	if err != nil {
		close(g.down)
		return fmt.Errorf("start raft: %w", errors.Join(err, g.transport.Close()))
	}
	g.raft.AwaitOwnWrites(g.log.isStoring)
	r.fsm.Store(g.fsm)
	return nil
}

// started reports whether raft has started.
func (g *generation) started() bool {
	select {
	case <-g.ready:
		return g.raft != nil
	default:
		return false
	}
}

// stableFailed ends the generation because raft can't write its term or vote. If no further attempt can
// succeed, it also ends raft's main loop, which calls it. Raft cleans up in deferred calls.
func (g *generation) stableFailed(err error) {
	if g.fail(err); errors.Is(err, ErrDamaged) && g.started() {
		runtime.Goexit()
	}
}

func (g *generation) openTransport(guard Guard) (Transport, error) {
	if g.r.opts.Transport != nil {
		return g.r.opts.Transport(guard)
	}
	if g.r.opts.Single {
		return newSingleTransport(), nil
	}
	return newTransport(g.r.opts.Link, g.r.opts.Self.Raft, guard, g.r.Identity, newRaftLogger(g.r.log)), nil
}

// MayVote implements Guard: a node without a configuration or an intact tail may not vote.
func (g *generation) MayVote() bool {
	return len(g.servers()) > 0 && g.r.tail() == TailIntact
}

// servers returns the members in raft's newest configuration.
func (g *generation) servers() []raft.Server {
	<-g.ready
	if g.raft == nil {
		return nil
	}
	f := g.raft.GetConfiguration()
	if f.Error() != nil {
		return nil
	}
	return f.Configuration().Servers
}

// checkEntries is called before a batch is stored, with its first entry. An error ends the generation.
func (g *generation) checkEntries(first *raft.Log) error {
	if err := g.checkReservedTerm(first); err != nil {
		return err
	}
	if !g.hasStored {
		g.hasStored = true
		g.r.outrankNewerData()
	}
	return g.checkReplaced(first.Index)
}

// isRaftLeader reports whether raft has elected this node. It waits until raft has started, or has failed to.
func (g *generation) isRaftLeader() bool {
	<-g.ready
	return g.raft != nil && g.raft.State() == raft.Leader
}

// leadsOthers reports whether this node is the leader and not the only voter.
func (g *generation) leadsOthers() bool {
	if !g.isRaftLeader() {
		return false
	}
	return slices.ContainsFunc(g.servers(), func(s raft.Server) bool {
		return s.Suffrage == raft.Voter && s.ID != raft.ServerID(g.r.opts.NodeID)
	})
}

// Removed implements Guard: it records that this node was removed, and ends the
// generation.
func (g *generation) Removed() {
	if err := g.r.updateNote(func(n *note) { n.Removed = true }); err != nil {
		g.r.log.Warn("cannot record that this node was removed from the cluster", "error", err)
	}
	g.fail(fmt.Errorf("%w: to add it again, use a new ID and an empty data directory", ErrRemoved))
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

// close ends the generation in this order:
//
//  1. The service stops serving.
//  2. The transport closes, so that the others elect a leader even if this node's disk
//     hangs.
//  3. The loops stop, then raft, then the stores close.
func (g *generation) close() error {
	start := time.Now()
	g.r.follow("", g.err.Error())
	err := g.transport.Close()
	loops := make(chan struct{})
	go func() { g.wg.Wait(); close(loops) }()
	// The loops stop before raft. At its shutdown, raft forgets entries that are committed
	// but not applied. A loop that waits for such an entry would never stop.
	waitClosed(loops, loopsTimeout)
	var shutdownErr error // set before down is closed
	go func() {
		defer close(g.down)
		shutdownErr = g.raft.Shutdown().Error()
		g.log.finish()
	}()
	if late := g.awaitShutdown(start); late != nil {
		return errors.Join(err, late) // leave the stores open: raft may be writing
	}
	// If the disk hung until now, a loop may still wait for a forgotten entry. It does
	// nothing any more, so don't wait for it longer than this.
	waitClosed(loops, loopsTimeout)
	g.r.follow("", g.err.Error()) // again: the leading loop may have called serve since
	return errors.Join(err, shutdownErr, g.closeStores())
}

// awaitShutdown waits until raft has stopped. Its timeouts count from start.
func (g *generation) awaitShutdown(start time.Time) error {
	select {
	case <-g.down:
		return nil
	case <-time.After(hungTimeout - time.Since(start)):
		return fmt.Errorf("%w: no result after %v", errHung, hungTimeout)
	case <-g.r.stop:
	}
	select {
	case <-g.down:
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

func (g *generation) closeStores() error {
	if g.stores == nil {
		return nil
	}
	if err := g.stores.Close(); err != nil {
		return fmt.Errorf("close the log: %w", err)
	}
	return nil
}
