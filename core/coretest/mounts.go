package coretest

import (
	"bytes"
	"slices"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/core/replica"
)

// smallFile is a file of a node that the faults of its Disk don't affect. A crashed process can't write it.
type smallFile struct {
	run     *run
	content *atomic.Pointer[[]byte]
}

func (s smallFile) Read() ([]byte, error) {
	if data := s.content.Load(); data != nil {
		return *data, nil
	}
	return nil, nil
}

func (s smallFile) Write(data []byte) error {
	if s.run.dead.Load() {
		return errCrashed
	}
	s.content.Store(new(bytes.Clone(data)))
	return nil
}

// loseMounts starts all nodes without their disks, and lets the operator deal with the loss. Then the disks come back, and
// the nodes start one after the other. The clients keep coming all the time, and no check is relaxed for them.
func (o *operator) loseMounts() error {
	backup, err := o.saveBackup()
	if err != nil {
		return err
	}
	skipped, err := o.skippedTokens()
	if err != nil {
		return err
	}
	nodes := o.c.existing()
	stopAll(nodes)
	wait := o.c.untilClockPassesTokens(skipped)
	if wait > maxClockWait || !agreeOnVoters(nodes) {
		restartAll(nodes)
		return nil
	}
	time.Sleep(wait)

	mount := o.c.unmount(nodes)
	o.c.hasServed.Store(true)
	defer o.c.hasServed.Store(false)
	restartAll(nodes)
	if err := o.settleLoss(backup); err != nil {
		return err
	}
	time.Sleep(upTo(o.random, 3*o.c.config.Timers.Grace))

	stopAll(nodes)
	mount()
	o.c.Network.events.count("mounts that came back")
	for _, n := range nodes {
		n.restart()
		time.Sleep(anyScale(o.random, 8*time.Second))
	}
	return o.repeat("see the old data in service", o.c.keepsUp)
}

// unmount gives stopped nodes empty disks and an up-to-date list of members. The result gives them their disks back.
func (c *Cluster) unmount(nodes []*Node) (mount func()) {
	time.Sleep(latency) // until the goroutines of the stopped nodes have noticed
	returns := []func(){c.Ledger.copy(), c.Network.rewind}
	for _, n := range nodes {
		returns = append(returns, n.Disk.copy())
		n.Disk.clear()
	}
	listAll(nodes)
	c.Ledger.fork(true)
	c.Network.rewind()
	return func() {
		time.Sleep(latency)
		for _, toCopy := range returns {
			toCopy()
		}
	}
}

// clear empties the disk of a stopped node.
func (d *Disk) clear() {
	d.mu.Lock()
	defer d.mu.Unlock()
	clear(d.log)
	clear(d.values)
	d.snapshots, d.note, d.unsynced = nil, nil, nil
	d.first, d.last, d.batch, d.torn, d.cut = 0, 0, 0, false, false
}

// listAll configures stopped nodes as each other's members.
func listAll(nodes []*Node) {
	var members []replica.Member
	for _, n := range nodes {
		members = append(members, n.member())
	}
	for _, n := range nodes {
		n.listed.Store(&members)
	}
}

// agreeOnVoters reports whether each of the stopped nodes has stored exactly these nodes as its voters.
func agreeOnVoters(nodes []*Node) bool {
	var names []string
	for _, n := range nodes {
		names = append(names, n.Name)
	}
	slices.Sort(names)
	return !slices.ContainsFunc(nodes, func(n *Node) bool {
		return !slices.Equal(names, slices.Sorted(slices.Values(n.Disk.voters())))
	})
}
