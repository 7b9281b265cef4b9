package client

import (
	"cmp"
	"log/slog"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/internal/clientlib/follow"
)

// naming is a node's word on who leads.
type naming struct {
	addr     string // empty for a single server
	identity follow.Identity
	order    uint64 // among all namings
}

// handleLeader handles an L that arrived on s. Unless its node leads, the address is a hint where to
// find the leader (DESIGN.md). Callers hold b.mu, as for all functions below.
func (b *Broker) handleLeader(s *session, addr string, now time.Duration) {
	b.namings++
	s.durable, s.namedLeaderAt, s.leader, s.naming = true, 0, addr, b.namings
	if !s.extended {
		s.leads = addr == s.node.addr
	}
	b.review(now)
	b.chooseServing(s, now)
	if !s.leads {
		b.hint(s, addr)
	}
}

// noteLeader takes over the last naming of the identity that takes the requests. What another cluster says about its
// leader must neither stop the search nor restart it.
func (b *Broker) noteLeader() {
	target, before := b.decision.Target, b.named.addr
	for s := range b.sessions {
		isLater := s.naming > b.named.order || s.naming > 0 && b.named.identity != target
		if s.identity == target && isLater {
			b.named = naming{addr: s.leader, identity: target, order: s.naming}
		}
	}
	if b.named.addr != before && target == b.following.Followed() {
		b.restartSearch()
	}
}

// chooseServing lets s start or stop serving after news from its node.
func (b *Broker) chooseServing(s *session, now time.Duration) {
	// Two addresses of one leader would replace each other forever.
	secondRoute := b.serving != nil && b.serving.node != s.node && b.serving.leader == s.leader
	s.heldBack = s.leads && s.state == sessionStandby && !b.admits(s)
	mayServe := s.leads && s.state == sessionStandby && !secondRoute
	switch {
	case s.heldBack:
		s.askIdentity()
	case mayServe && b.reachesSilentLeader(s):
		b.replaceUnlessSlow(s, now)
	case mayServe:
		b.startServing(s, now)
	case !s.leads && s.state == sessionServing:
		b.retireOthers(nil, now)
		b.leader = nil
	}
	b.searchLeader(now)
}

// admitHeldBack gives the leaders that had to wait for a decision their turn, in the order of their claims. What other
// nodes have named meanwhile may be outdated, and a leader doesn't repeat its L.
func (b *Broker) admitHeldBack(now time.Duration) {
	byNaming := func(x, y *session) int { return cmp.Compare(x.naming, y.naming) }
	for _, s := range slices.SortedFunc(b.sessions, byNaming) {
		if s.heldBack && b.admits(s) {
			b.chooseServing(s, now)
		}
	}
}

// useOtherRoute lets a second session to the leader serve if none does.
func (b *Broker) useOtherRoute(now time.Duration) {
	for s := range b.sessions {
		if b.serving == nil && s.state == sessionStandby && s.leads && s.leader == b.named.addr && b.admits(s) {
			b.startServing(s, now)
		}
	}
}

// startServing sends new calls to s from now on. The previous session may still answer its
// requests: for a second, or longer if it belongs to the same node. Unsent requests and
// unanswered renewals move to s at once.
func (b *Broker) startServing(s *session, now time.Duration) {
	before := b.serving
	s.state, b.serving = sessionServing, s
	b.term++
	if b.leader != s.node {
		b.retireOthers(s.node, now)
		b.leader = s.node
		b.note(note{Event: Event{Kind: EventLeader, Node: s.node.addr}, text: "node is serving", level: slog.LevelInfo})
	} else if before != nil && before.leader != s.leader { // one address for several nodes
		b.retire(before, retireTimeout, errRetired, now)
	} else if before != nil {
		b.retire(before, replaceTimeout, errReplaced, now)
	}
	if b.follows(s) {
		b.restartSearch()
	}
	b.unpark(now)
	b.signal()
}

// retireOthers retires the sessions with calls to all nodes except the leader. They end within a
// second. leader may be nil.
func (b *Broker) retireOthers(leader *node, now time.Duration) {
	for _, n := range b.nodes {
		if n == leader {
			continue
		}
		for _, sl := range n.slots {
			s := sl.sess
			switch {
			case s == nil:
			case s.state == sessionServing:
				b.retire(s, retireTimeout, errRetired, now)
			case s.state == sessionRetiring:
				if s.retireAt > now+retireTimeout {
					s.retireAt, s.retireErr = now+retireTimeout, errRetired
					b.sweepBy(s.retireAt)
				}
				if b.serving != nil {
					s.transferCalls(now)
				}
			}
		}
	}
}

// hint handles the address of the leader that another node named. It adds an unknown node, and
// ends the backoff of a known one. If the node has an open session, it must confirm with an L
// of its own. Without that L, no session could serve.
func (b *Broker) hint(from *session, addr string) {
	if addr == from.node.addr {
		return // a node must not end its own backoff
	}
	for _, n := range b.nodes {
		if n.addr != addr {
			continue
		}
		if s := n.current(); s != nil && s.state == sessionStandby && s.namedLeaderAt == 0 {
			s.namedLeaderAt = b.clock.mono()
			b.sweepBy(s.namedLeaderAt + silenceTimeout)
		}
		n.endBackoff()
		return
	}
	if full, err := parseAddress(addr); err == nil && full == addr && len(b.nodes) < maxNodes {
		b.addNode(addr, false)
	}
}
