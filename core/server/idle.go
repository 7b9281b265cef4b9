package server

import (
	"cmp"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

const (
	// idleTime is how long a spare session keeps its place on a full server. A new one needs a round trip and up to
	// 250 ms from its hello to its first request.
	idleTime = time.Second
	// censusInterval is the least time between two scans of all sessions.
	censusInterval = 50 * time.Millisecond
)

// census is the last scan for spare sessions. Only a server that is near a limit takes one. Server.mu guards it.
//
// Invariant: Server.spares counts the connections with conn.spare. The census sets that, and a request or the end of the
// connection clears it. So the count may be too low, but is never too high.
type census struct {
	next time.Duration // the earliest time of the next scan
	idle []idleSession // the last one is closed first

	holderHosts map[string]bool // the machines of present and absent holders
}

type idleSession struct {
	conn      *conn
	usesLocks bool
	since     time.Duration
}

// byNeed puts the sessions first that are the most likely to have work soon.
//
// Among those that have never used a lock, the newest is closed first. Released libraries dial again at once, and back
// off only while their sessions are short. So the same few clients take turns slowly, and all others stay connected.
func byNeed(a, b idleSession) int {
	switch {
	case a.usesLocks && b.usesLocks:
		return cmp.Compare(b.since, a.since)
	case a.usesLocks:
		return -1
	case b.usesLocks:
		return 1
	}
	return cmp.Compare(a.since, b.since)
}

// uptime returns the time since the server was created.
func (s *Server) uptime() time.Duration { return time.Since(s.created) }

// takeCensus scans the sessions, unless the last scan is recent. The caller holds mu, as for closeIdle.
func (s *Server) takeCensus(at time.Time) {
	now := at.Sub(s.created)
	if now < s.census.next {
		return
	}
	holderHosts := make(map[string]bool)
	for _, h := range s.absent {
		if h.any(now) {
			holderHosts[h.host] = true
		}
	}

	var idle []idleSession
	for c := range s.conns {
		c.mu.Lock()
		c.setSpare(c.activity.isSpare(now) && !c.ending)
		if c.activity.holdings.any(now) {
			holderHosts[c.host] = true
		}
		if c.isIdle(now) {
			idle = append(idle, idleSession{c, c.activity.usesLocks, c.activity.idleSince})
		}
		c.mu.Unlock()
	}
	slices.SortFunc(idle, byNeed)
	s.census = census{next: now + censusInterval, idle: idle, holderHosts: holderHosts}
}

// closeIdle begins to close an idle session, and returns it. It returns nil if none is idle.
func (s *Server) closeIdle(at time.Time) *conn {
	s.takeCensus(at)
	for len(s.census.idle) > 0 {
		last := len(s.census.idle) - 1
		c := s.census.idle[last].conn
		s.census.idle = slices.Delete(s.census.idle, last, last+1)
		closed := c.endIfIdle(at.Sub(s.created))
		if closed {
			return c
		}
	}
	return nil
}

// endIfIdle ends the session unless it has become active since the census. No later request reaches the service.
func (c *conn) endIfIdle(now time.Duration) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.isIdle(now) {
		return false
	}
	c.setSpare(false)
	c.dismissed = true
	return c.endWithTimeoutLocked(wire.WriteTimeout, ClosedIdle, errorReply(wire.Idle))
}

// isIdle and setSpare are called with c.mu held.
func (c *conn) isIdle(now time.Duration) bool {
	return c.spare && !c.ending && now-c.activity.idleSince >= idleTime
}

func (c *conn) setSpare(spare bool) {
	switch {
	case spare == c.spare:
	case spare:
		c.server.spares.Add(1)
	default:
		c.server.spares.Add(-1)
	}
	c.spare = spare
}

// isCrowded reports whether so many sessions can't be closed that the remaining places are needed for holders.
func (s *Server) isCrowded() bool {
	if !s.isAbove(wire.CrowdedPercent) {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.takeCensus(time.Now())
	needed := len(s.conns) - s.unauthenticated.Len() - int(s.spares.Load())
	return 100*needed > wire.CrowdedPercent*s.max
}

// isAbove reports whether more than a percentage of the connections is in use. It takes no lock.
func (s *Server) isAbove(percent int) bool { return 100*int(s.load.Load()) > percent*s.max }

// updateLoad is called with mu held, when the number of connections has changed.
func (s *Server) updateLoad() { s.load.Store(int64(len(s.conns))) }
