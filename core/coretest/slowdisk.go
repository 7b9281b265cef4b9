package coretest

import (
	"cmp"
	"math/rand/v2"
	"time"
)

// handOverTime is long enough for a busy leader to notice that its disk is slow.
const handOverTime = 15 * time.Second

// slowLeader makes the leader's disk so slow that it hands over, and waits for that, because most faults end too soon.
func slowLeader(c *Cluster, n *Node, random *rand.Rand) (undo func()) {
	n = cmp.Or(c.Leader(), n)
	n.Disk.Slow(300*time.Millisecond + upTo(random, 1200*time.Millisecond))
	if n.Serves() {
		c.AwaitOther(n, handOverTime)
		if r := n.Replica(); r != nil && r.Status().SlowDiskHandOver {
			c.Network.events.count("hand-overs because of a slow disk")
		}
	}
	return func() { n.Disk.Slow(0) }
}
