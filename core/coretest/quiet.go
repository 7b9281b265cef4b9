package coretest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"
)

const (
	// minQuiet and maxQuiet bound a quiet period. They lie on both sides of the time that lock.TailJump covers.
	minQuiet = 10 * time.Second
	maxQuiet = 40 * time.Second
)

// tearAfterQuiet keeps the workload from acquiring locks for a while, and then damages the last batches of a majority right
// after the next grant. It repeats that until ctx ends.
func (c *Cluster) tearAfterQuiet(ctx context.Context, random *rand.Rand, log func(string)) {
	for ctx.Err() == nil {
		pause(ctx, upTo(random, minQuiet))
		length := minQuiet + upTo(random, maxQuiet-minQuiet)
		log(fmt.Sprintf("no acquires for %v", length))
		c.quiet.Store(true)
		pause(ctx, length)
		c.quiet.Store(false)

		c.awaitGrant(ctx)
		nodes := c.existing()
		if ctx.Err() != nil || len(nodes) == 0 {
			return
		}
		random.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
		torn := nodes[:max(len(nodes)/2+1, len(nodes)-random.IntN(3))]
		log(fmt.Sprintf("damaged last batches of %d nodes after the first grant", len(torn)))
		c.Network.events.count("torn logs after a quiet period")
		restart := c.damageTails(torn...)
		restart()
	}
}

// awaitGrant waits until a leader has answered another grant, or ctx ends.
func (c *Cluster) awaitGrant(ctx context.Context) {
	before := c.grants.Load()
	for ctx.Err() == nil && c.grants.Load() == before {
		pause(ctx, 10*latency)
	}
}
