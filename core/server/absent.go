package server

import (
	"maps"
	"time"
)

// absentHolders has the holdings of sessions that have ended, by the names of their clients. With them, a holder's next
// session is not idle before its first renewal. Each entry serves one session, so a shared name protects no further ones.
// Server.mu guards it.
type absentHolders map[string]absentHolder

type absentHolder struct {
	holdings
	host string
}

// rememberHolder keeps the holdings of a connection that has ended. The caller holds mu.
func (s *Server) rememberHolder(c *conn) {
	now := s.uptime()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.setSpare(false)
	isHolder := c.name != "" && c.activity.holdings.any(now)
	if !isHolder {
		return
	}
	if len(s.absent) >= s.max {
		s.forgetHolders(now)
	}
	s.absent[c.name] = absentHolder{c.activity.holdings, c.host}
}

// forgetHolders makes room in absent, which has at most as many entries as the server has connections. If few have
// expired, it removes others too, so that it seldom runs.
func (s *Server) forgetHolders(now time.Duration) {
	maps.DeleteFunc(s.absent, func(_ string, h absentHolder) bool { return !h.any(now) })
	maps.DeleteFunc(s.absent, func(string, absentHolder) bool { return len(s.absent) > s.max-s.share() })
}

// recognizeHolder gives a session that holds nothing the holdings of its client's previous one.
func (s *Server) recognizeHolder(c *conn, name string) {
	now := s.uptime()
	s.mu.Lock()
	defer s.mu.Unlock()
	h := s.absent[name]
	delete(s.absent, name)

	c.mu.Lock()
	defer c.mu.Unlock()
	own := &c.activity.holdings
	inherits := h.any(now) && !own.any(now)
	if inherits {
		h.lease = max(h.lease, own.lease)
		*own = h.holdings
		c.setSpare(false)
	}
}
