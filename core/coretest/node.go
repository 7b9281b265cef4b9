package coretest

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/service"
)

// rebootTime is short, so that a node is back while the term of its crash still lasts.
const rebootTime = 100 * time.Millisecond

// Node is one node of a cluster: its disk, and the process that runs on it, if any.
type Node struct {
	Name string
	Disk *Disk

	cluster   *Cluster
	listed    atomic.Pointer[[]replica.Member] // its cluster.members; at first empty for a node that was added
	wasAdded  bool                             // to a running cluster
	movedTo   atomic.Pointer[string]           // see address
	marker    atomic.Pointer[[]byte]           // its marker file
	alive     atomic.Pointer[[]byte]           // its signs of life
	stopped   atomic.Bool                      // by the operator: Start does nothing
	destroyed atomic.Bool
	hidden    atomic.Bool // clients can't connect
	clock     wallClock
	serving   atomic.Int64 // number of the current serving period; 0 if it does not serve

	mu     sync.Mutex
	run    *run
	paused bool
}

// run is one run of a node's process, from its start to its crash.
type run struct {
	node    *Node
	replica *replica.Replica
	service *service.Service
	notes   *watchedNotes
	opening atomic.Pointer[opening]  // the last one
	granted atomic.Pointer[position] // of the last applied entry; nil if that has no grants

	mu    sync.Mutex
	conns map[*conn]struct{}
	dead  atomic.Bool
}

func (n *Node) raftAddr() string   { return n.Name + ":5226" }
func (n *Node) clientAddr() string { return n.Name + ":5225" }

// address returns where the other nodes dial this one. That is raftAddr until it moves. The network keeps calling it raftAddr.
func (n *Node) address() string {
	if moved := n.movedTo.Load(); moved != nil {
		return *moved
	}
	return n.raftAddr()
}

func (n *Node) member() replica.Member {
	return replica.Member{ID: n.Name, Raft: n.address(), Client: n.clientAddr()}
}

// violation reports that the node has broken a rule.
func (n *Node) violation(format string, args ...any) {
	n.cluster.Network.rules.report("%12v: %s: %s", time.Since(n.cluster.History.began), n.Name, fmt.Sprintf(format, args...))
}

func (n *Node) current() *run {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.run
}

// Replica returns the node's replica, or nil if the node is not running.
func (n *Node) Replica() *replica.Replica {
	if r := n.current(); r != nil {
		return r.replica
	}
	return nil
}

// Serves reports whether the node serves clients.
func (n *Node) Serves() bool { return n.serving.Load() != 0 }

// Runs reports whether the node's process is running.
func (n *Node) Runs() bool { return n.current() != nil }

// Start starts the node's process with the data on its disk, unless it is running.
func (n *Node) Start() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.run != nil || n.stopped.Load() {
		return
	}
	r := &run{node: n, conns: make(map[*conn]struct{})}
	o := n.options()
	r.notes = o.Notes.(*watchedNotes)
	o.Transport, o.Observer, o.WallClock, o.Ask = r.openTransport, observer{r}, r.readClock, r.ask
	if o.Single {
		o.Transport, o.Stores = nil, r.notingOpenings(o.Stores)
	}
	o.Marker, o.Alive = smallFile{r, &n.marker}, smallFile{r, &n.alive}
	o.Fatal = func(err error) { n.cluster.wg.Go(func() { r.exit(err) }) }
	made, err := replica.New(o)
	if err != nil {
		panic("coretest: " + err.Error()) // only real files could fail
	}
	r.replica = made
	r.service = service.New(proposer{made, r}, service.Config{Limits: service.DefaultLimits(), Clustered: true, WallClock: &n.clock})
	r.service.SetNamespaces(n.cluster.config.namespaces())
	n.run = r
	if o.Single {
		made.Start(namedService{r.service, n.clientAddr()})
		return
	}
	made.Start(r.service)
}

// options returns the options for a process that starts now.
func (n *Node) options() replica.Options {
	notes := &watchedNotes{NoteStore: n.Disk.OpenNote(), node: n}
	return replica.Options{
		Single: n.cluster.config.single, NodeID: n.Name, Members: *n.listed.Load(), Self: n.member(),
		Timers:      n.cluster.config.Timers,
		Logger:      n.cluster.config.Logger.With("node", n.Name),
		Stores:      func() (*replica.Stores, error) { return n.openStores(notes.run) },
		Notes:       notes,
		WallClock:   n.clock.Now,
		EarlierLife: n.cluster.signOfEarlierLife,
		HasServed:   n.cluster.hasServed.Load,
		Ask: func(ctx context.Context, m replica.Member) (replica.Status, error) {
			return n.cluster.status(ctx, n, m)
		},
	}
}

func (n *Node) openStores(run int) (*replica.Stores, error) {
	d := n.Disk
	closed, err := d.open(run)
	if errors.Is(err, errMisused) {
		n.cluster.Ledger.Violation("%s: %v", n.Name, err)
	}
	if err != nil {
		return nil, err
	}
	stable := votingStore{&StableStore{d, run}}
	s := &replica.Stores{Log: &LogStore{disk: d, run: run}, Stable: stable, Snapshots: &SnapshotStore{d, run}, Close: closed}
	s.Repair, s.Unsynced = d.repair(run)
	if s.Repair != nil {
		n.cluster.Network.events.count("starts with a torn tail")
	}
	// The rules know only the current cluster, and its vote requests.
	if !n.destroyed.Load() && !n.cluster.config.single {
		n.cluster.Network.rules.opened(n.claimedAddr(), s.Stable)
	}
	return s, nil
}

// openTransport connects the process to the network, unless it has crashed.
func (r *run) openTransport(g replica.Guard) (replica.Transport, error) {
	r.node.mu.Lock()
	defer r.node.mu.Unlock()
	if r.dead.Load() {
		return nil, errCrashed
	}
	r.noteOpening()
	return candidate{r.node.cluster.Network.join(r.node.raftAddr(), r.node.claimedAddr(), g, r.replica.Introduction), r}, nil
}

func (r *run) noteOpening() {
	r.opening.Store(&opening{note: r.notes.current.Load(), voters: r.node.Disk.voters()})
}

// claimedAddr returns the address that the node gives for itself. One that is not in its own list of members knows
// only where it listens.
func (n *Node) claimedAddr() string {
	if n.cluster.config.wildcards || n.wasAdded {
		return "[::]:5226"
	}
	return n.address()
}

// candidate is a transport that tells the ledger about elections for a recovery.
type candidate struct {
	replica.Transport
	run *run
}

func (c candidate) RequestVote(id raft.ServerID, a raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	switch cluster, st := c.run.node.cluster, c.run.replica.Status(); {
	case st.Tail != replica.TailRecovering:
	case st.Lossless: // all checks stay in force
		cluster.Network.events.count("vote requests for a recovery without a grace period")
	default:
		cluster.Ledger.recovering()
		cluster.Network.events.count("vote requests for an automatic recovery")
	}
	return c.Transport.RequestVote(id, a, args, resp)
}

// skipped returns how many tokens the process knows to be skipped.
func (r *run) skipped() (skipped uint64) {
	r.replica.Read(func(m *lock.Machine) { skipped = m.Skipped() })
	return skipped
}

// exit ends a process that can't continue.
func (r *run) exit(err error) {
	if r.dead.Load() {
		return
	}
	r.node.crash(r)
	if exited := r.node.cluster.exited; exited != nil {
		exited(r.node, err)
	}
}

// reboot crashes the node and starts it again a moment later. It also interrupts a command that uses the disk
// of a stopped node.
func (n *Node) reboot() {
	n.mu.Lock()
	r := n.run
	if r == nil {
		n.Disk.Crash()
	}
	n.mu.Unlock()
	n.crash(r)
	n.cluster.after(rebootTime, n.Start)
}

// stop crashes the node, and keeps it from starting.
func (n *Node) stop() {
	n.stopped.Store(true)
	n.Crash()
}

// restart starts the node after stop.
func (n *Node) restart() {
	n.stopped.Store(false)
	n.Start()
}

// isNew reports whether the node has stored no entry yet.
func (n *Node) isNew() bool { return n.Disk.Last() == 0 && !n.Disk.Has(1, nil) }

// destroy stops the node for good.
func (n *Node) destroy() {
	n.destroyed.Store(true)
	n.stop()
}

// Crash ends the process like kill -9. Unsynced data is lost, and all connections break.
func (n *Node) Crash() { n.crash(n.current()) }

func (n *Node) crash(r *run) {
	n.mu.Lock()
	if r == nil || n.run != r {
		n.mu.Unlock()
		return
	}
	n.run = nil
	r.dead.Store(true)
	n.serving.Store(0)
	n.cluster.Network.leave(n.raftAddr())
	n.Disk.Crash()
	n.mu.Unlock()

	r.mu.Lock()
	for c := range r.conns {
		c.disconnect()
	}
	r.mu.Unlock()
	// The process is already cut off from the network, its disk and its clients. Wait for its goroutines.
	n.cluster.wg.Go(func() {
		ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
		defer cancel()
		if err := r.replica.Close(ctx); err != nil {
			panic("coretest: the goroutines of a crashed node do not end: " + err.Error())
		}
		r.service.Close()
	})
}

// Pause stops the process like SIGSTOP, as far as a synctest bubble can. Until Resume, the node
// sends and receives nothing, and its disk and clients wait. But its timers continue; those of a
// real process would fire when it resumes.
func (n *Node) Pause() {
	n.mu.Lock()
	n.paused = true
	n.mu.Unlock()
	n.cluster.Network.Hold(n.raftAddr())
	n.Disk.Hang()
}

// Resume continues a paused process, like SIGCONT.
func (n *Node) Resume() {
	n.mu.Lock()
	was := n.paused
	n.paused = false
	r := n.run
	n.mu.Unlock()
	if !was {
		return
	}
	n.Disk.Resume()
	n.cluster.Network.Resume(n.raftAddr())
	if r != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		for c := range r.conns {
			c.deliverDelayed()
		}
	}
}

func (n *Node) isPaused() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.paused
}

// Compact deletes the log entries before the node's newest snapshot. A follower that lacks them
// must then install the snapshot.
func (n *Node) Compact() {
	if r := n.Replica(); r != nil {
		n.Disk.compact(r.Status().Applied)
	}
}

// TransferTo asks the node to transfer its leadership to another one, or to any node if name is
// empty. It fails if the node is not the leader.
func (n *Node) TransferTo(name string, timeout time.Duration) error {
	r := n.Replica()
	if r == nil {
		return errDown
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return r.TransferLeadership(ctx, name)
}

// observer passes the events of a replica to the ledger, until its process crashes.
type observer struct{ run *run }

func (o observer) Applied(index uint64, e *lock.Entry, out *lock.Outcome, _ time.Duration) {
	o.run.node.cluster.noteLives(e, out)
	if !o.run.dead.Load() {
		o.run.checkEntry(index, e, out)
		o.run.noteGrants(out)
		o.run.node.cluster.Ledger.Applied(o.run.node.Name, index, e, out)
	}
}

func (o observer) Restored(m *lock.Machine) {
	if !o.run.dead.Load() {
		o.run.node.cluster.Ledger.Restored(o.run.node.Name, m)
	}
}

func (o observer) Committed(int, time.Duration) {
	if !o.run.dead.Load() {
		o.run.checkTailJump()
	}
}

func (o observer) Stored(int, time.Duration)           {}
func (o observer) SnapshotStored(time.Duration, error) {}

func (o observer) ServingChanged(serving bool) {
	n := o.run.node
	n.mu.Lock()
	defer n.mu.Unlock()
	if o.run.dead.Load() {
		return
	}
	period := n.cluster.periods.Add(1)
	if serving {
		o.run.checkMayServe()
	} else {
		period = 0
	}
	n.serving.Store(period)
}
