package client

import (
	"slices"
	"time"
)

// After the first serving answer, the other addresses get as long as that answer took, within these limits.
const (
	shortestRoundWait = 50 * time.Millisecond
	longestRoundWait  = 250 * time.Millisecond
)

// round is the wait for the identities of all addresses (docs/internals/CLIENT.md, "Rule 1: Ask all"). Open sessions report each change
// by themselves, so only a broker that has none needs a round, and a change of leader doesn't.
type round struct {
	open    bool
	askedAt time.Duration // when the dial of the first serving answer began
	endsAt  time.Duration // 0 until that answer
}

// advanceRound starts or ends the round, and returns whether none is open. Callers hold b.mu, as for awaits.
func (b *Broker) advanceRound(now time.Duration) (complete bool) {
	var connected bool
	var announcing *session
	for s := range b.sessions {
		connected = connected || s.state == sessionServing || s.state == sessionStandby
		if s.announces() {
			announcing = s
		}
	}

	r := &b.round
	if !connected {
		*r = round{open: len(b.addrs) > 1}
	}
	if r.open && r.endsAt == 0 && announcing != nil {
		r.askedAt = announcing.slot.since
		r.endsAt = now + min(max(now-r.askedAt, shortestRoundWait), longestRoundWait)
		b.endBackoffs()
	}
	if r.open && r.endsAt > 0 {
		r.open = now < r.endsAt && slices.ContainsFunc(b.nodes, r.awaits)
	}
	return !r.open
}

// awaits reports whether n is a configured address that has neither answered nor failed in this round.
func (r *round) awaits(n *node) bool {
	s := n.current()
	answered := s != nil && s.extended
	failed := s == nil && n.failedAt >= r.askedAt
	return n.configured && !answered && !failed
}
