package coretest

import (
	"context"
	"math/rand/v2"
	"sync/atomic"
	"time"
)

const (
	// maxClockSkew is how far a node's wall clock can be wrong. That is longer than any cooldown, and too
	// short for a job to be rejected.
	maxClockSkew = 5 * maxCooldown
	// maxClockCalm is the longest time between two steps. It is short, so that most cooldowns see one.
	maxClockCalm = maxCooldown / 4
)

// wallClock is a node's time of day. A restart doesn't correct it.
type wallClock struct {
	skew atomic.Int64 // how far it is ahead, in nanoseconds
}

// Now returns the time of day.
func (c *wallClock) Now() time.Time { return time.Now().Add(time.Duration(c.skew.Load())) }

// stepClocks steps the wall clocks of random nodes, forward and back, until ctx ends.
func (c *Cluster) stepClocks(ctx context.Context, random *rand.Rand) {
	for ctx.Err() == nil {
		skew := upTo(random, 2*maxClockSkew) - maxClockSkew
		pick(random, c.Nodes()).clock.skew.Store(int64(skew))
		c.Network.events.count("steps of a wall clock")
		pause(ctx, upTo(random, maxClockCalm))
	}
}
