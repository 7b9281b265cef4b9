package client

import (
	"sync/atomic"
	"time"
)

// patience learns how long a slow leader needs to answer. Only the latest attempt of an acquire can get the lock, so a
// client that always gave up after the same time would never get one from a slower leader.
type patience struct {
	lateness atomic.Int64 // in nanoseconds; written only while the broker's mu is held
}

// noteAnswer records how long the leader took for a request that needed a commit, and didn't wait for a lock.
func (p *patience) noteAnswer(took time.Duration) { p.lateness.Store(int64(took)) }

// noteSilence records that the client has stopped waiting for an answer after d.
func (p *patience) noteSilence(d time.Duration) { p.lateness.Store(max(p.lateness.Load(), int64(d))) }

// limit returns how long the next answer may take.
func (p *patience) limit() time.Duration {
	return min(2*time.Duration(p.lateness.Load()), silenceTimeout)
}

// reachesSilentLeader reports whether s leads to the same node as the serving session, which owes an answer. Either that
// node is slow, or the serving session's connection is dead. Callers hold b.mu, as for replaceUnlessSlow.
func (b *Broker) reachesSilentLeader(s *session) bool {
	old := b.serving
	return old != nil && old.silentSince != never && old.leader == s.leader && old.credentials == s.credentials
}

// replaceUnlessSlow lets s take over from the silent serving session, or ends s if the answer may still come.
func (b *Broker) replaceUnlessSlow(s *session, now time.Duration) {
	old := b.serving
	silence := now - old.silentSince
	hasOverdueRenewal := old.replacedAt > old.lastRead
	if hasOverdueRenewal || silence >= b.patience.limit() {
		b.patience.noteSilence(silence)
		b.startServing(s, now)
		return
	}
	old.confirmedAt = now
	b.restartSearch()
	b.end(s, errReplaced, now)
}
