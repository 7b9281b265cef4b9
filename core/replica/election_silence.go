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
//
// The time in which a dead leader is noticed rests on this timer. It is not a shared tick, which would also make the
// followers split the vote. A node that follows nobody needs no timer.
func (ri *raftInstance) watchSilence() {
	timeout := ri.r.opts.Timers.Heartbeat
	for {
		changed := ri.r.LeaderChanged()
		left := timeout
		if _, leader := ri.raft.LeaderWithID(); leader != "" && ri.raft.State() == raft.Follower {
			left -= time.Since(ri.raft.LastContact())
		} else {
			select {
			case <-changed: // a new leader has just called, so it has the whole timeout
			case <-ri.stop:
				return
			}
		}
		if left <= 0 {
			ri.checkTimeouts()
			left = timeout
		}
		select {
		case <-time.After(left + rand.N(timeout/silenceJitter)):
		case <-ri.stop:
			return
		}
	}
}
