package server

import "sync/atomic"

// traffic counts the bytes of a connection. Each connection has its own counters, because
// shared ones would move between the caches of the cores with every request.
type traffic struct {
	received, sent atomic.Uint64 // on the socket
	heardAt        atomic.Int64  // the time from the accept until the last input
}

// Stats are the current figures of a Server.
type Stats struct {
	Connections, Limit int    // open connections, including those in their handshake; their limit
	Received, Sent     uint64 // bytes on the sockets since the start, including handshakes and TLS
	Pending            int    // replies that are in no write yet
}

// Stats returns the current figures. It locks each connection only briefly.
func (s *Server) Stats() Stats {
	s.mu.Lock()
	defer s.mu.Unlock()
	st := Stats{Connections: len(s.conns), Limit: s.max, Received: s.closedTraffic.received, Sent: s.closedTraffic.sent}
	for c := range s.conns {
		st.add(c)
	}
	for c := range s.displaced {
		st.add(c)
	}
	return st
}

func (st *Stats) add(c *conn) {
	st.Received += c.traffic.received.Load()
	st.Sent += c.traffic.sent.Load()
	c.mu.Lock()
	st.Pending += len(c.queue)
	c.mu.Unlock()
}

// addTraffic adds the bytes of a closed connection to the total. The caller holds s.mu.
func (s *Server) addTraffic(c *conn) {
	s.closedTraffic.received += c.traffic.received.Load()
	s.closedTraffic.sent += c.traffic.sent.Load()
}

// Connections returns the number of open connections.
func (s *Server) Connections() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.conns)
}
