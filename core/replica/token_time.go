package replica

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// Without its skipped tokens, the counter is a time in microseconds: the time that it has reached. That is in the future
// after a grant under a fast clock, and the server can't know it then. So every node records it in grantedFile, and a
// state that has lost it gets it back.
//
// Invariant: before a node answers a grant, the token is less than reachedStep above the sum of the two numbers in its
// grantedFile, unless writing that has failed. The recorded time is never more than a counter has really reached, and
// doesn't count as skipped tokens. So no restart or change of leader adds to a lead, and the clock catches up with it.

const (
	// reachedStep is the unit of the recorded time, in microseconds. So the file changes once in 4.5 minutes.
	reachedStep = 16 * lock.TailJump
	// reachedRetry is the pause after a failure to record it.
	reachedRetry = 10 * time.Second
)

// reachedBy returns the time that the counter of a machine has reached, or 0 if it has no next token.
func reachedBy(m *lock.Machine) uint64 {
	if m.NextToken() == 0 {
		return 0
	}
	return m.NextToken() - 1 - m.Skipped()
}

// TokenTime returns the time of day that the fencing tokens have reached. If that is in the future, they don't follow
// the clock until then.
func (r *Replica) TokenTime() time.Time {
	var reached uint64
	r.view(func(m *lock.Machine) { reached = reachedBy(m) })
	return time.UnixMicro(int64(min(reached, lock.MaxClockToken)))
}

// recordReached keeps the time in grantedFile up to date. Only the goroutine that applies entries calls it.
//
// A failure doesn't end the raft instance. The log has the counter too, and may still work without free space, descriptors
// or its directory.
func (ri *raftInstance) recordReached(m *lock.Machine) {
	if !m.HasGranted() || time.Since(ri.reachedFailed) < reachedRetry {
		return
	}
	err := ri.r.hints.granted.raiseBoth(m.Skipped(), reachedBy(m)/reachedStep*reachedStep)
	if err == nil {
		ri.reachedFailed = time.Time{}
		return
	}
	if ri.reachedFailed.IsZero() {
		ri.r.log.Warn("cannot record the fencing tokens outside the log; until that works, discarding the data under a wrong clock can lower them", "error", err)
	}
	ri.reachedFailed = time.Now()
}
