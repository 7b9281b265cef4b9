package coretest

import (
	"context"
	"math/rand/v2"
	"time"
)

const (
	// maxClockSkew is how far a node's wall clock can be wrong. That is longer than any cooldown, and too
	// short for a job to be rejected.
	maxClockSkew = 5 * maxCooldown
	// maxClockCalm is the longest time between two steps. It is short, so that most cooldowns see one.
	maxClockCalm = maxCooldown / 4
)

// wallClock returns the node's time of day. A restart doesn't correct it.
func (n *Node) wallClock() time.Time { return time.Now().Add(time.Duration(n.clockSkew.Load())) }

// stepClocks steps the wall clocks of random nodes, forward and back, until ctx ends.
func (c *Cluster) stepClocks(ctx context.Context, random *rand.Rand) {
	for ctx.Err() == nil {
		skew := upTo(random, 2*maxClockSkew) - maxClockSkew
		pick(random, c.Nodes()).clockSkew.Store(int64(skew))
		c.Network.events.count("steps of a wall clock")
		pause(ctx, upTo(random, maxClockCalm))
	}
}
