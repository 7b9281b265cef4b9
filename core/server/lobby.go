package server

import (
	"net"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/limits"
)

const (
	// maxLobbyWait is how long a new connection waits for a place. It outlasts firstBytePatience and idleTime.
	// Released libraries take a close within 4 s for a refusal.
	maxLobbyWait = 3 * time.Second
	// lobbyInterval is how often the lobby looks for places that have become free only because time has passed.
	lobbyInterval = 50 * time.Millisecond
)

// lobby has the connections that wait for a place. Nothing reads or writes them. Server.mu guards it.
//
// Invariant: waiting is in the order of arrival, and no longer than Server.share after each round. While it is not
// empty, the goroutine of attendLobby runs.
type lobby struct {
	waiting  []*conn
	attended bool
	wake     chan struct{} // capacity 1: a place may be free
}

func (l *lobby) take(i int) *conn {
	c := l.waiting[i]
	l.waiting = slices.Delete(l.waiting, i, i+1)
	return c
}

func (l *lobby) notify() {
	if !l.attended {
		return
	}
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// share is how many connections may be in their handshake. The same number may wait in the lobby, and may be displaced
// but not closed yet.
func (s *Server) share() int { return max(1, s.max/wire.UnauthenticatedShare) }

// admit takes a new connection into the lobby. Usually it leaves that at once.
func (s *Server) admit(nc net.Conn) {
	c := newConn(s, nc)
	s.observer.ConnectionOpened()
	s.mu.Lock()
	s.lastID++
	c.id = s.lastID
	s.lobby.waiting = append(s.lobby.waiting, c)
	steps := s.decideLobby()
	needsAttendant := len(s.lobby.waiting) > 0 && !s.lobby.attended
	if needsAttendant {
		s.lobby.attended = true
		s.wg.Go(s.attendLobby)
	}
	s.mu.Unlock()
	runAll(steps)
}

// attendLobby returns when the lobby is empty.
func (s *Server) attendLobby() {
	ticker := time.NewTicker(lobbyInterval)
	defer ticker.Stop()
	for attended := true; attended; {
		select {
		case <-ticker.C:
		case <-s.lobby.wake:
		case <-s.stop:
		}
		s.mu.Lock()
		steps := s.decideLobby()
		attended = len(s.lobby.waiting) > 0
		s.lobby.attended = attended
		s.mu.Unlock()
		runAll(steps)
	}
}

func runAll(steps []func()) {
	for _, step := range steps {
		step()
	}
}

// decideLobby admits or refuses connections until the rest may wait. The caller holds mu, as for the functions below, and
// runs the steps after it has released mu.
//
// A full lobby refuses its oldest connection. So each client soon has a place or an answer, and a holder, which dials
// again without backoff, gets many more attempts than other clients. The machines of known holders go first, and are
// refused last.
func (s *Server) decideLobby() (steps []func()) {
	l, now := &s.lobby, time.Now()
	for len(l.waiting) > 0 {
		if s.stopping {
			steps = append(steps, s.refuse(l.take(0), ClosedDrain, ""))
			continue
		}
		hasPlace := s.makeRoom(now, &steps)
		switch {
		case hasPlace:
			c := l.take(s.oldestWaiting(true, now))
			s.register(c)
			steps = append(steps, c.start)
		case now.Sub(l.waiting[0].opened) >= maxLobbyWait, !s.expectsRoom(now):
			steps = append(steps, s.refuseAtLimit(l.take(0)))
		case len(l.waiting) > s.share():
			steps = append(steps, s.refuseAtLimit(l.take(s.oldestWaiting(false, now))))
		default:
			return steps
		}
	}
	return steps
}

// oldestWaiting returns the index of the oldest connection from a holder's machine, or from another one. If the lobby
// has none, it returns 0.
func (s *Server) oldestWaiting(ofHolder bool, now time.Time) int {
	if len(s.lobby.waiting) == 1 {
		return 0
	}
	s.takeCensus(now)
	return max(0, slices.IndexFunc(s.lobby.waiting, func(c *conn) bool { return s.census.holderHosts[c.host] == ofHolder }))
}

// makeRoom reports whether a further handshake may begin. If necessary, it displaces a stalled handshake or an idle
// session, and appends the step that closes it.
func (s *Server) makeRoom(now time.Time, steps *[]func()) bool {
	hasHandshakeRoom := s.unauthenticated.Len() < s.share()
	if hasHandshakeRoom && len(s.conns) < s.max {
		return true
	}

	stalled := s.stalledHandshake(now)
	if stalled != nil {
		s.displace(stalled)
		*steps = append(*steps, func() { stalled.abort(ClosedDisplaced) })
		return true
	}

	mayCloseIdle := hasHandshakeRoom && len(s.displaced) < s.share()
	if !mayCloseIdle {
		return false
	}
	idle := s.closeIdle(now)
	if idle != nil {
		s.displace(idle)
	}
	return idle != nil
}

// expectsRoom reports whether a place may soon be free: a handshake may end or stall, or a session may stay idle.
func (s *Server) expectsRoom(now time.Time) bool {
	s.takeCensus(now)
	return s.unauthenticated.Len() > 0 || s.spares.Load() > 0
}

// stalledHandshake returns the oldest handshake that may be displaced, or nil.
func (s *Server) stalledHandshake(now time.Time) *conn {
	for e := s.unauthenticated.Front(); e != nil; e = e.Next() {
		c := e.Value.(*conn)
		if c.patience.isOver(now.Sub(c.opened)) {
			return c
		}
	}
	return nil
}

// displace frees the place of a connection before that has closed.
func (s *Server) displace(c *conn) {
	s.removeUnauthenticated(c)
	delete(s.conns, c)
	s.displaced[c] = struct{}{}
}

// register gives a connection its place. The caller must start it.
func (s *Server) register(c *conn) {
	s.conns[c] = struct{}{}
	c.handshaking = s.unauthenticated.PushBack(c)
	s.updateLoad()
	s.wg.Add(1)
}

func (s *Server) refuseAtLimit(c *conn) func() {
	if len(s.conns) >= s.max {
		return s.refuse(c, ClosedLimit, limits.Connections)
	}
	return s.refuse(c, ClosedDisplaced, limits.Handshakes)
}

// refuse returns the step that closes a connection without an answer. limit is "" if no limit is the cause.
func (s *Server) refuse(c *conn, reason CloseReason, limit string) func() {
	closed := ClosedConnection{c.view(nil), reason, time.Now(), nil}
	return func() {
		if limit != "" {
			s.refused(limit)
		}
		c.socket.Close()
		s.Report(closed)
	}
}
