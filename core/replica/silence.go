package replica

import (
	"math/rand/v2"
	"time"

	"github.com/hashicorp/raft"
)

// silenceJitter: followers wait up to 1/4 longer than Timers.Heartbeat, so that they don't split the vote.
const silenceJitter = 4

// watchSilence makes a follower notice on time that its leader is silent. Raft itself looks only every
// one to two timeouts, and an election needs a majority that has noticed.
func (g *generation) watchSilence() {
	timeout := g.r.opts.Timers.Heartbeat
	for {
		left := timeout
		if _, leader := g.raft.LeaderWithID(); leader != "" && g.raft.State() == raft.Follower {
			left -= time.Since(g.raft.LastContact())
		}
		if left <= 0 {
			g.checkTimeouts()
			left = timeout
		}
		select {
		case <-time.After(left + rand.N(timeout/silenceJitter)):
		case <-g.stop:
			return
		}
	}
}
