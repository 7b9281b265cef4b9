package coretest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/replica"
)

// closeTimeout is how long the goroutines of a crashed node may take to end.
const closeTimeout = time.Minute

// Config configures a cluster.
type Config struct {
	Seed   uint64
	Nodes  int
	Timers replica.Timers // the zero value means replica.DefaultTimers
	Logger *slog.Logger   // nil disables logging

	single     bool // its only node is a single server
	quota      int  // of locks and of waiters for the keys with quotaPrefix; 0 for no namespace
	clockSteps bool // the wall clocks of the nodes step during the faults
	wildcards  bool // all nodes give the same address for themselves
}

// Cluster is a cluster in a synctest bubble.
type Cluster struct {
	Network *Network
	History *History
	Ledger  *Ledger

	config      Config
	wg          sync.WaitGroup
	periods     atomic.Int64 // number of serving periods so far
	hidden      atomic.Bool  // clients can't connect
	quiet       atomic.Bool  // the workload begins no acquire
	grants      atomic.Int64 // entries with grants that a leader has answered
	hasServed   atomic.Bool  // empty nodes find a sign of an earlier life
	lives       sync.Map     // each lock.Identity that a committed entry or a recovery has begun
	written     newestConfiguration
	proposals   *proposals
	crashPoints atomic.Pointer[crashPoints]
	exited      func(*Node, error) // called when a process has ended by itself; may be nil

	mu    sync.Mutex
	nodes []*Node
}

// Start starts a new cluster with the nodes n1, n2 and so on. Call Close when done.
func Start(c Config) *Cluster {
	cluster := prepare(c)
	for _, n := range cluster.nodes {
		n.Start()
	}
	return cluster
}

// prepare returns a new cluster without starting its nodes.
func prepare(c Config) *Cluster {
	if c.Timers == (replica.Timers{}) {
		c.Timers = replica.DefaultTimers()
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	cluster := &Cluster{Network: NewNetwork(c.Seed), History: NewHistory(), config: c, proposals: newProposals()}
	cluster.Ledger = NewLedger(cluster.History, cluster.durable)
	cluster.Ledger.quota = c.quota
	cluster.found()
	return cluster
}

// found returns the nodes of a new cluster, which have not started yet.
func (c *Cluster) found() (nodes []*Node) {
	if c.config.single {
		return []*Node{c.newNode(singleName, []replica.Member{{ID: singleName}})}
	}
	founders := make([]replica.Member, c.config.Nodes)
	for i := range founders {
		founders[i] = (&Node{Name: fmt.Sprintf("n%d", len(c.Nodes())+1+i)}).member()
	}
	for _, m := range founders {
		nodes = append(nodes, c.newNode(m.ID, founders))
	}
	return nodes
}

// rebuild destroys all nodes and starts a new cluster. The clients and their history continue.
func (c *Cluster) rebuild() {
	for _, n := range c.Nodes() {
		n.destroy()
	}
	time.Sleep(latency) // until the goroutines of the old nodes have noticed
	c.Ledger.fork(true)
	c.Network.rules.reset()
	for _, n := range c.found() {
		n.Start()
	}
}

func (c *Cluster) signOfEarlierLife() string {
	if c.hasServed.Load() {
		return "this machine has served before"
	}
	return ""
}

func (c *Cluster) nextName() string { return fmt.Sprintf("n%d", len(c.Nodes())+1) }

func (c *Cluster) newNode(name string, founders []replica.Member) *Node {
	c.mu.Lock()
	defer c.mu.Unlock()
	d := NewDisk(c.config.Seed<<8 + uint64(len(c.nodes)))
	n := &Node{Name: name, Disk: d, cluster: c, wasAdded: len(founders) == 0}
	n.listed.Store(&founders)
	d.stored = func(l *raft.Log) {
		c.Ledger.stored.note(l)
		if !n.destroyed.Load() { // a forgotten node recovers unsynced entries, whose indexes and terms a new cluster uses too
			c.Network.rules.stored(l)
		}
		c.written.note(l)
	}
	d.saved = func(index uint64, content []byte) { c.Ledger.Saved(name, index, content) }
	d.deleted = func(logs []raft.Log) { c.Ledger.deleted(name, logs) }
	d.crashes = func(kind writeKind, random *rand.Rand) bool {
		if at := c.crashPoints.Load(); at == nil || !(*at)(kind, random) {
			return false
		}
		c.Network.events.count("crashes during a write")
		c.wg.Go(n.reboot)
		return true
	}
	c.nodes = append(c.nodes, n)
	return n
}

// Add starts another node, which is not a member yet.
func (c *Cluster) Add(name string) *Node {
	n := c.newNode(name, nil)
	n.Start()
	return n
}

// Nodes returns all nodes.
func (c *Cluster) Nodes() []*Node {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.nodes
}

// existing returns the nodes that were not destroyed.
func (c *Cluster) existing() []*Node {
	return slices.DeleteFunc(slices.Clone(c.Nodes()), func(n *Node) bool { return n.destroyed.Load() })
}

// after calls do after a while.
func (c *Cluster) after(d time.Duration, do func()) { c.wg.Go(func() { time.Sleep(d); do() }) }

// Node returns the node with this name or client address, or nil.
func (c *Cluster) Node(name string) *Node {
	for _, n := range c.Nodes() {
		if n.Name == name || n.clientAddr() == name {
			return n
		}
	}
	return nil
}

// Leader returns the serving node, or nil. If an old leader has not noticed yet that it was
// replaced, Leader returns the new one.
func (c *Cluster) Leader() (leader *Node) {
	var newest int64
	for _, n := range c.Nodes() {
		if period := n.serving.Load(); period > newest {
			leader, newest = n, period
		}
	}
	return leader
}

// servingRun returns the process of the Leader.
func (c *Cluster) servingRun() (*run, error) {
	if n := c.Leader(); n != nil {
		if r := n.current(); r != nil {
			return r, nil
		}
	}
	return nil, replica.ErrNotLeader
}

// AwaitLeader returns the serving node, or nil if there is none within the timeout.
func (c *Cluster) AwaitLeader(timeout time.Duration) *Node {
	for deadline := time.Now().Add(timeout); time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		if n := c.Leader(); n != nil {
			return n
		}
	}
	return nil
}

// AwaitReady waits until a node serves and all running nodes are ready. It returns false after the timeout.
func (c *Cluster) AwaitReady(timeout time.Duration) bool {
	ready := func() bool {
		if c.Leader() == nil {
			return false // without asking for the nodes' status, which costs far more
		}
		for _, n := range c.Nodes() {
			if r := n.Replica(); r != nil && !r.Status().Ready {
				return false
			}
		}
		return c.Leader() != nil
	}
	for deadline := time.Now().Add(timeout); time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		if ready() {
			return true
		}
	}
	return false
}

// AwaitOther is like AwaitLeader, but waits for a leader other than the given node.
func (c *Cluster) AwaitOther(than *Node, timeout time.Duration) *Node {
	for deadline := time.Now().Add(timeout); time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		if n := c.Leader(); n != nil && n != than {
			return n
		}
	}
	return nil
}

// Isolate cuts the connections between a node and all others. Clients can still connect to it.
func (c *Cluster) Isolate(n *Node) {
	for _, other := range c.Nodes() {
		if other != n {
			c.Network.Cut(n.raftAddr(), other.raftAddr())
			c.Network.Cut(other.raftAddr(), n.raftAddr())
		}
	}
}

func (c *Cluster) isolateFor(n *Node, d time.Duration) {
	c.Isolate(n)
	c.after(d, c.Network.Heal)
}

// Run lets the cluster run for d in fake time.
func (c *Cluster) Run(d time.Duration) { time.Sleep(d) }

// durable returns an error if no majority has written an entry to disk.
func (c *Cluster) durable(index uint64, data []byte) error {
	if !c.onMostDisks(func(d *Disk) bool { return d.had(index, data) }) {
		return errors.New("no majority has it on disk")
	}
	return nil
}

// onMostDisks reports whether a condition holds for a majority. After a change of members, a majority of any configuration is enough.
func (c *Cluster) onMostDisks(holds func(*Disk) bool) bool {
	for _, voters := range c.Network.rules.configurations() {
		have := 0
		for _, id := range voters {
			if holds(c.Node(id).Disk) {
				have++
			}
		}
		if 2*have > len(voters) {
			return true
		}
	}
	return false
}

// agrees returns an error unless a node serves, and all nodes are ready and have its state.
func (c *Cluster) agrees() error { return c.agreesWithin(0) }

// keepsUp is agrees for a cluster with working clients. A follower learns of a commit with the next entry, or after a
// pause that the clients may never leave. So it can be one entry behind all the time.
func (c *Cluster) keepsUp() error { return c.agreesWithin(1) }

// agreesWithin lets a node be up to lag entries behind the leader, if it has them in its log.
func (c *Cluster) agreesWithin(lag uint64) error {
	run, err := c.servingRun()
	if err != nil {
		return err
	}
	want := *run.replica.Status().State
	for _, n := range c.existing() {
		r := n.Replica()
		if r == nil {
			return fmt.Errorf("%s: %w", n.Name, errDown)
		}
		st := r.Status()
		if st.Diverged { // checkAlarms decides whether it may
			continue
		}
		if !st.Ready || st.Tail != replica.TailIntact {
			return fmt.Errorf("%s is not ready: %+v", n.Name, st)
		}
		got := *st.State
		aboutToApply := got.Index < want.Index && got.Index+lag >= want.Index && st.Last >= want.Index
		if got != want && !aboutToApply {
			return fmt.Errorf("%s has the state %v, but the leader %v: %+v", n.Name, got, want, st)
		}
	}
	return nil
}

// checkAlarms reports a node that finds a difference between states. Either there is one, or the alarm is false.
func (c *Cluster) checkAlarms() {
	for _, n := range c.Nodes() {
		r := n.Replica()
		if r == nil {
			continue
		}
		for _, m := range r.Members() {
			if m.Health == replica.Diverged && !c.lostToDamage() {
				c.Ledger.Violation("%s reports that the state hash of %s differs", n.Name, m.ID)
			}
		}
	}
}

// Heal undoes all faults and starts all nodes.
func (c *Cluster) Heal() {
	c.Network.Heal()
	c.Network.setMishaps(nil)
	c.crashPoints.Store(nil)
	for _, n := range c.Nodes() {
		n.Resume()
		n.Disk.SetFull(false)
		n.Disk.FailSyncs(false)
		n.Disk.Slow(0)
		n.Disk.SlowReads(0)
		n.Disk.Resume()
		n.Start()
	}
}

// Close stops all nodes and waits until they have ended.
func (c *Cluster) Close() {
	for _, n := range c.Nodes() {
		n.Resume()
		n.stop()
	}
	c.wg.Wait()
	c.Network.Close()
}

var errDown = errors.New("the node is not running")

// status returns the status of a member, over the simulated network.
func (c *Cluster) status(ctx context.Context, from *Node, m replica.Member) (replica.Status, error) {
	for _, n := range c.Nodes() {
		if n.raftAddr() != c.Network.resolve(m.Raft) {
			continue
		}
		if !c.Network.connected(from.raftAddr(), n.raftAddr()) {
			<-ctx.Done()
			return replica.Status{}, ctx.Err()
		}
		if r := n.Replica(); r != nil {
			if asker := from.Replica(); asker != nil {
				_ = r.Admit(from.Name, asker.Introduction()) // the asker refuses the answer in turn
			}
			return c.answerStatus(ctx, n, r)
		}
	}
	return replica.Status{}, errDown
}

// answerStatus returns a node's status. Reading it changes nothing, so only lost and late answers matter.
func (c *Cluster) answerStatus(ctx context.Context, n *Node, r *replica.Replica) (replica.Status, error) {
	st, m := r.Status(), c.Network.mishapOf(n.raftAddr(), nil)
	switch m.kind {
	case lateReply:
		pause(ctx, m.delay)
		return st, ctx.Err()
	case lostRequest, lostReply, lateRequest:
		pause(ctx, m.delay)
		return replica.Status{}, errReset
	}
	return st, nil
}
