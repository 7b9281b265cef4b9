package coretest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// Fault is a kind of fault. Do injects it into a node and returns a function that undoes it.
type Fault struct {
	Name string
	Do   func(c *Cluster, n *Node, random *rand.Rand) (undo func())
}

// transferTimeout limits a transfer of leadership.
const transferTimeout = 2 * time.Second

// Faults are the faults of DefaultSimulation.
var Faults = slices.Concat(localFaults, []Fault{
	{"isolate", func(c *Cluster, n *Node, _ *rand.Rand) func() {
		c.Isolate(n)
		return c.Network.Heal
	}},
	{"cut one way from", func(c *Cluster, n *Node, random *rand.Rand) func() {
		c.Network.Cut(n.raftAddr(), c.other(n, random).raftAddr())
		return c.Network.Heal
	}},
	{"cut one way to", func(c *Cluster, n *Node, random *rand.Rand) func() {
		c.Network.Cut(c.other(n, random).raftAddr(), n.raftAddr())
		return c.Network.Heal
	}},
	{"slow and lossy links of", func(c *Cluster, n *Node, random *rand.Rand) func() {
		for _, other := range c.Nodes() {
			c.Network.Slow(n.raftAddr(), other.raftAddr(), time.Duration(1+random.IntN(60))*time.Millisecond)
			c.Network.Lossy(other.raftAddr(), n.raftAddr(), 0.05*random.Float64())
		}
		return c.Network.Heal
	}},
	{"crash all, starting with", func(c *Cluster, n *Node, _ *rand.Rand) func() {
		n.Crash()
		for _, other := range c.Nodes() {
			other.Crash()
		}
		return func() {
			for _, other := range c.Nodes() {
				other.Start()
			}
		}
	}},
	{"very slow disk of the leader, or else of", slowLeader},
	{"slow disks everywhere, and crash", slowDisks},
	{"transfer from", func(_ *Cluster, n *Node, _ *rand.Rand) func() {
		_ = n.TransferTo("", transferTimeout) // fails if the node is not the leader
		return func() {}
	}},
	{"late transfer from", lateTransfer},
	{"repeated transfers to", func(c *Cluster, n *Node, random *rand.Rand) func() {
		if leader := c.Leader(); leader != nil {
			c.Network.Late(leader.raftAddr(), n.raftAddr(), upTo(random, 2*rpcTimeout))
			for range 3 {
				_ = leader.TransferTo(n.Name, transferTimeout)
			}
			c.Isolate(leader)
		}
		return c.Network.Heal
	}},
	{"split off a random half with", func(c *Cluster, n *Node, random *rand.Rand) func() {
		with := map[*Node]bool{}
		for _, other := range c.Nodes() {
			with[other] = other == n || random.IntN(3) == 0
		}
		for a := range with {
			for b := range with {
				if with[a] != with[b] {
					c.Network.Cut(a.raftAddr(), b.raftAddr())
				}
			}
		}
		return c.Network.Heal
	}},
})

// localFaults need no second node.
var localFaults = []Fault{
	{"crash", func(_ *Cluster, n *Node, _ *rand.Rand) func() {
		n.Crash()
		return n.Start
	}},
	{"slow disk of", func(_ *Cluster, n *Node, random *rand.Rand) func() {
		n.Disk.Slow(time.Duration(1+random.IntN(150)) * time.Millisecond)
		return func() { n.Disk.Slow(0) }
	}},
	{"failing syncs of", func(_ *Cluster, n *Node, _ *rand.Rand) func() {
		n.Disk.FailSyncs(true)
		return func() { n.Disk.FailSyncs(false) }
	}},
	{"long replay everywhere, starting with", longReplay},
	{"power cut during a write, starting with", powerCut},
	{"hanging disk of", func(_ *Cluster, n *Node, _ *rand.Rand) func() {
		n.Disk.Hang()
		return n.Disk.Resume
	}},
	{"full disk of", func(_ *Cluster, n *Node, _ *rand.Rand) func() {
		n.Disk.SetFull(true)
		return func() { n.Disk.SetFull(false) }
	}},
	{"pause", func(_ *Cluster, n *Node, _ *rand.Rand) func() {
		n.Pause()
		return n.Resume
	}},
	{"compact all, and crash", func(c *Cluster, n *Node, _ *rand.Rand) func() {
		n.Crash()
		return func() {
			for _, other := range c.Nodes() {
				other.Compact()
			}
			n.Start()
		}
	}},
}

// tailFaults destroy entries that nodes may have acknowledged. Only some runs have them, because a recovery
// after them ends the stricter checks.
var tailFaults = []Fault{
	{"damaged last batch of", func(c *Cluster, n *Node, _ *rand.Rand) func() { return c.damageTails(n) }},
	{"damaged last batch of another node and", func(c *Cluster, n *Node, random *rand.Rand) func() {
		return c.damageTails(n, c.other(n, random))
	}},
}

// damageTails crashes nodes and damages the last batches of their logs.
func (c *Cluster) damageTails(nodes ...*Node) (undo func()) {
	c.Ledger.expectLoss()
	for _, n := range nodes {
		if n.Crash(); n.Disk.damageTail() {
			c.Network.events.count("damaged last batches")
		}
	}
	return func() {
		for _, n := range nodes {
			n.Start()
		}
	}
}

// slowDisks forces an election while all syncs are slow.
func slowDisks(c *Cluster, n *Node, random *rand.Rand) (undo func()) {
	nodes, delay := c.Nodes(), upTo(random, 250*time.Millisecond)
	for _, each := range nodes {
		each.Disk.Slow(delay)
	}
	n.Crash()
	return func() {
		for _, each := range nodes {
			each.Disk.Slow(0)
		}
		n.Start()
	}
}

// longReplay restarts all nodes, which then read their logs slowly.
func longReplay(c *Cluster, _ *Node, random *rand.Rand) (undo func()) {
	nodes := c.Nodes()
	for _, n := range nodes {
		n.Disk.SlowReads(anyScale(random, time.Second))
		n.reboot()
	}
	return func() {
		for _, n := range nodes {
			n.Disk.SlowReads(0)
		}
	}
}

// powerCut crashes all nodes while they write. All but n start again at once.
func powerCut(c *Cluster, n *Node, _ *rand.Rand) (undo func()) {
	nodes := c.Nodes()
	for _, each := range nodes {
		each.Disk.Hang()
	}
	time.Sleep(time.Second) // a leader with grants writes at least this often
	for _, each := range nodes {
		each.Crash()
		each.Disk.Resume()
	}
	for _, each := range nodes {
		if each != n {
			each.Start()
		}
	}
	return n.Start
}

// lateTransfer makes another node start an election although n may lead. Until the undo, n hears of the new
// leader only by heartbeats, because the other requests are late.
func lateTransfer(c *Cluster, n *Node, random *rand.Rand) (undo func()) {
	next := c.other(n, random)
	c.Network.Late(next.raftAddr(), n.raftAddr(), time.Duration(random.IntN(300))*time.Millisecond)

	// No leader can call a founder before its first start. It would conclude that it has lost its data.
	isFounding := len(*next.listed.Load()) > 0 && next.isNew()
	if !isFounding {
		c.Network.Elect(next.raftAddr())
	}
	return c.Network.Heal
}

func (c *Cluster) other(n *Node, random *rand.Rand) *Node {
	for {
		if other := pick(random, c.Nodes()); other != n {
			return other
		}
	}
}

// Schedule configures when faults happen.
type Schedule struct {
	Faults   []Fault
	MaxCalm  time.Duration // maximum time before each fault
	MaxLasts time.Duration // maximum duration of each fault
}

// run injects one fault after the other until ctx ends. About half of them hit the leader. It
// reports each fault to log, and undoes it before it returns or injects the next one.
func (s Schedule) run(ctx context.Context, c *Cluster, random *rand.Rand, log func(string)) {
	for ctx.Err() == nil {
		pause(ctx, upTo(random, s.MaxCalm))
		if ctx.Err() != nil {
			return
		}
		nodes := c.existing()
		if len(nodes) == 0 {
			nodes = c.Nodes() // a new cluster is about to start
		}
		n := pick(random, nodes)
		if leader := c.Leader(); random.IntN(2) == 0 && leader != nil {
			n = leader
		}
		fault := s.Faults[random.IntN(len(s.Faults))]
		lasts := upTo(random, s.MaxLasts>>random.IntN(4))
		log(fmt.Sprintf("%s %s for %v", fault.Name, n.Name, lasts))
		undo := fault.Do(c, n, rand.New(rand.NewPCG(random.Uint64(), 0)))
		pause(ctx, lasts)
		undo()
	}
}
