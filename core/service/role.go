package service

import "time"

// ElectedTimeout is how long requests wait for an elected node to serve. Then their sessions end
// with not_active (docs/internals/PROTOCOL.md, section 2).
const ElectedTimeout = 5 * time.Second

// A node that took slowStart or longer from its election to serving has slow commits, and many requests wait for it. It
// proposes nothing for 1/startPauseDivisor of that time, up to maxStartPause, so that they all share its first entry.
// Otherwise, the first request to wake up would be committed alone.
const (
	slowStart         = 200 * time.Millisecond
	startPauseDivisor = 32
	maxStartPause     = 50 * time.Millisecond
)

// servingState decides what happens to requests.
type servingState uint8

const (
	// following: another node is the leader, or the leader is unknown. Requests end their sessions.
	following servingState = iota
	// elected: this node was elected but does not serve yet. Requests wait.
	elected
	// stalled: this node was elected, but did not serve within ElectedTimeout. Requests end their
	// sessions.
	stalled
	// steppingDown: this node stops serving and still answers its waiters. Requests wait.
	steppingDown
	// serving: requests are decided.
	serving
)

// role is the serving state of this node, and what it means for a request.
//
// Invariant: only a node that is serving or steppingDown has queues, watches, a backlog or an entry in flight, and
// only a serving one adds to them. draining and retired are never reset, and a retired node never serves again.
type role struct {
	state           servingState
	leader          string        // the leader's client address, or "" if unknown
	electedDeadline time.Duration // an elected node must serve by then
	servesSince     time.Duration // when it last began to serve
	firstEntryAt    time.Duration // it proposes nothing before then
	draining        bool          // all acquires are rejected
	retired         bool
}

func newRole(clustered bool) role {
	if clustered {
		return role{state: following}
	}
	return role{state: serving}
}

func (r *role) serves() bool { return r.state == serving }

func (r *role) knowsLeader() bool { return r.serves() || r.otherLeader() != "" }

// otherLeader returns the leader's address if this node follows, and otherwise "".
func (r *role) otherLeader() string {
	if r.state == following {
		return r.leader
	}
	return ""
}

// become changes the state and the leader.
func (r *role) become(state servingState, leader string, now time.Duration) {
	if r.state == elected && state == serving {
		r.firstEntryAt = now + startPause(now-(r.electedDeadline-ElectedTimeout))
	}
	r.state, r.leader = state, leader
	if state == elected {
		r.electedDeadline = now + ElectedTimeout
	}
}

// startPause returns how long a node proposes nothing after it took this long from its election to serving.
func startPause(took time.Duration) time.Duration {
	if took < slowStart {
		return 0
	}
	return min(took/startPauseDivisor, maxStartPause)
}

// stallsAt returns when an elected node has taken too long to serve, or never.
func (r *role) stallsAt() time.Duration {
	if r.state == elected {
		return r.electedDeadline
	}
	return never
}

// endReason returns why a session ends whose request this node can't answer. leader is another node's address, or "".
func (r *role) endReason(leader string) EndReason {
	switch {
	case leader != "":
		return EndMoved
	case r.draining, r.state == stalled:
		return EndNotActive
	}
	return EndNoLeader
}

// requestKind determines what a request waits for before it is processed.
type requestKind uint8

const (
	kindAcquire requestKind = iota
	kindRelease
	kindRenewal
	kindProbe
)

// turn says what happens to a request now.
type turn uint8

const (
	turnServed turn = iota
	turnRefused
	turnLater
)

// turnOf decides about a request of session c. hasRoom says whether the limits in flight allow it.
func (r *role) turnOf(c *Session, kind requestKind, hasRoom bool) turn {
	switch {
	case c.closed:
		return turnRefused
	case kind == kindAcquire && r.draining:
		return turnServed // admit answers it with Busy
	case c.ended && (kind == kindAcquire || !r.serves()):
		return turnRefused // a serving node still processes releases and renewals of an ended session
	case r.serves() && hasRoom:
		return turnServed
	case r.state == following, r.state == stalled:
		return turnRefused
	}
	return turnLater
}

// await blocks until a request of session c is served or refused. The caller must have locked the service with
// lock(c).
func (s *Service) await(c *Session, kind requestKind) (served bool) {
	for flushed := false; ; flushed = true {
		turn := s.role.turnOf(c, kind, s.usage.hasRoom(kind))
		if turn != turnLater {
			return turn == turnServed
		}
		s.giveWay(c, flushed)
	}
}

// giveWay lets other calls run while a request of session c can't go on. The first time, it only ends the call and
// starts it again, so that the session's earlier requests are proposed and answered meanwhile. After that, it waits.
func (s *Service) giveWay(c *Session, flushed bool) {
	if flushed {
		s.wait(c)
		return
	}
	s.unlock()
	c.sink.Flush()
	s.lock(c)
}

// turnAway ends the session of a request that await has refused, unless it has ended already.
func (s *Service) turnAway(c *Session) {
	leader := s.role.otherLeader()
	s.end(c, s.role.endReason(leader), leader)
}
