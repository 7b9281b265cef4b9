package client

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/internal/clientlib/follow"
)

// Behind a load balancer, the only way to the leader is to dial again (DESIGN.md).
const (
	// searchStep is the first pause between two dials, and what each dial adds to it. Doubling would
	// give up too soon: among five nodes, one search in ten needs more than ten dials.
	searchStep = 25 * time.Millisecond
	// searchSilence is how long the serving session may owe an answer before the search starts. No
	// session to a follower may be open that would name a new leader. With the default timers, the
	// followers start an election after this time.
	searchSilence = 500 * time.Millisecond
	// firstHandshakeDelay is how long a handshake delays the next dial, because its node may be frozen. Each
	// dial adds handshakeDelayStep, up to redialTimeout, so that handshakes also succeed on a slow network. The
	// first delay outlasts the 250 ms after which a server rejects a client token.
	firstHandshakeDelay = 300 * time.Millisecond
	handshakeDelayStep  = 50 * time.Millisecond
)

// search is the progress of the search for the leader at one address.
type search struct {
	dials int
	next  time.Duration // time of the next dial; 0 if none is planned
}

func (s *search) handshakeDelay() time.Duration {
	return min(firstHandshakeDelay+time.Duration(s.dials)*handshakeDelayStep, redialTimeout)
}

// searchLeader starts or schedules the dials of the search. Callers hold b.mu, as for all functions
// below.
func (b *Broker) searchLeader(now time.Duration) {
	noLeaderWouldDo := b.decision.Block == follow.Conflict && !b.decision.HasTarget
	if noLeaderWouldDo || slices.Contains(b.addrs, b.named.addr) {
		return
	}
	if s := b.serving; s != nil && !b.isForeign(s) { // otherwise, the address may also lead to the followed identity
		if s.leader == "" || s.silentSince == never {
			return
		}
		if at := max(s.silentSince, s.confirmedAt) + searchSilence; now < at {
			b.sweepBy(at)
			return
		}
	}
	for _, n := range b.nodes {
		if n.configured {
			b.searchAt(n, now)
		}
	}
}

func (b *Broker) searchAt(n *node, now time.Duration) {
	var handshakes []*session
	var notBefore time.Duration
	worthwhile := false // without a connection, the slot dials by itself
	for _, sl := range n.slots {
		if sl.dialing {
			notBefore = max(notBefore, sl.since+n.search.handshakeDelay())
		}
		if s := sl.sess; s != nil && s.state != sessionEnded {
			worthwhile = worthwhile || n.extended || s.state == sessionOpening && len(b.addrs) == 1
			if s.state == sessionOpening {
				handshakes = append(handshakes, s)
			}
		}
		if s := sl.sess; s != nil && s.state == sessionStandby && !s.extended {
			notBefore = max(notBefore, s.readyAt+redialTimeout) // its S may say that it leads
		}
	}
	if !worthwhile {
		return
	}
	if n.search.next == 0 {
		pause := min(time.Duration(n.search.dials+1)*searchStep, backoffLongest)
		n.search.next = now + pause*3/4 + rand.N(pause/2)
	}
	if b.leaseAtRisk(n) {
		n.search.next = min(n.search.next, now+redialInterval)
	}
	switch at := max(n.search.next, notBefore); {
	case now < at:
		b.sweepBy(at)
	case len(handshakes) > 1:
		b.end(handshakes[1], errReplaced, now) // the first stays, because the server may only be slow
	case n.hasRoom():
		n.search = search{dials: n.search.dials + 1}
		b.addSlot(n)
		b.sweepBy(now + n.search.handshakeDelay())
	}
}

// restartSearch makes the next search start with short pauses.
func (b *Broker) restartSearch() {
	for _, n := range b.nodes {
		n.search = search{}
	}
}
