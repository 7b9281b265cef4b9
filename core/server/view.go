package server

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// Connection describes a connection for operators.
type Connection struct {
	ID       uint64 // unique for the life of the server
	Address  string // remote host:port
	Client   string // name of the client token; may be empty
	Name     string // as the client identified itself (docs/internals/PROTOCOL.md, section 2, I); may be empty
	Subject  string // subject of the client certificate, if there is one
	TLS      bool
	HTTP     bool      // to the HTTP API instead of the lock port
	Open     bool      // authenticated
	Since    time.Time // time of the accept
	Received uint64    // bytes, including the handshake and TLS
	Sent     uint64
	Pending  int // replies that are in no write yet
}

// ClosedConnection describes a closed connection.
type ClosedConnection struct {
	Connection
	Reason CloseReason
	At     time.Time
	Err    error // why its handshake failed; nil if the server itself ended that
}

// view describes the connection. The caller passes c.token, because Server.mu guards it.
func (c *conn) view(token *clientToken) Connection {
	v := Connection{
		ID: c.id, Address: c.socket.RemoteAddr().String(), TLS: c.server.tls != nil, Open: token != nil, Since: c.opened,
		Received: c.traffic.received.Load(), Sent: c.traffic.sent.Load(),
	}
	if token != nil {
		v.Client = token.name
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	v.Subject, v.Name, v.Pending = c.subject, c.name, len(c.queue)
	return v
}

// OpenConnections returns the open connections sorted by ID, including those in their handshake.
func (s *Server) OpenConnections() []Connection {
	type open struct {
		c     *conn
		token *clientToken
	}
	s.mu.Lock()
	all := make([]open, 0, len(s.conns))
	for c := range s.conns {
		all = append(all, open{c, c.token})
	}
	s.mu.Unlock()
	list := make([]Connection, 0, len(all))
	for _, o := range all {
		list = append(list, o.c.view(o.token))
	}
	slices.SortFunc(list, func(a, b Connection) int { return cmp.Compare(a.ID, b.ID) })
	return list
}

// CloseConnection ends a connection after its queued replies are sent, but at the latest
// after wire.WriteTimeout. It doesn't block. It returns false if the connection doesn't
// exist or is already ending.
func (s *Server) CloseConnection(id uint64) bool {
	c := s.connection(id)
	return c != nil && c.endWithTimeout(wire.WriteTimeout, ClosedOperator, noReply)
}

func (s *Server) connection(id uint64) *conn {
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.conns {
		if c.id == id {
			return c
		}
	}
	return nil
}

// maxEnded is how many closed connections are kept for display.
const maxEnded = 256

// ring holds the latest closed connections. It has its own lock, because the HTTP API adds to it during commits.
type ring struct {
	mu   sync.Mutex
	list [maxEnded]ClosedConnection
	n    uint64 // number of connections added
}

func (r *ring) put(e ClosedConnection) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.list[r.n%maxEnded] = e
	r.n++
}

// listClosed keeps the ports apart, so that HTTP clients without keep-alive can't push the lock port's connections out.
func (s *Server) listClosed(c ClosedConnection) {
	switch {
	case !c.HTTP:
		s.closedConns.put(c)
	case c.Reason != ClosedAuth: // a 401 leaves its connection open
		s.closedHTTP.put(c)
	}
}

// ClosedConnections returns the latest closed connections, at most 256 for each port, newest first. It includes
// connections that were rejected, but no health checks.
func (s *Server) ClosedConnections() []ClosedConnection {
	list := append(s.closedConns.newestFirst(), s.closedHTTP.newestFirst()...)
	slices.SortStableFunc(list, func(a, b ClosedConnection) int { return b.At.Compare(a.At) })
	return list
}

func (r *ring) newestFirst() []ClosedConnection {
	r.mu.Lock()
	defer r.mu.Unlock()
	n := min(r.n, maxEnded)
	list := make([]ClosedConnection, 0, n)
	for i := range n {
		list = append(list, r.list[(r.n-1-i)%maxEnded])
	}
	return list
}
