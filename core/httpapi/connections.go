package httpapi

import (
	"cmp"
	"container/list"
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/internal/handshakes"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

const (
	// firstID keeps the IDs of HTTP connections apart from those of the lock port.
	firstID = 1_000_000_000_000
	// maxSubject is how many bytes of a client certificate's subject are kept for display.
	maxSubject = 256
)

// connections limits the open connections. At the limit, a new one replaces one without a request in progress.
// So neither pools of idle connections nor silent strangers can lock out a holder.
type connections struct {
	limit    int
	observer Observer
	report   func(server.ClosedConnection)

	mu       sync.Mutex
	ended    []server.ClosedConnection // since mu was locked
	accepted uint64
	open     map[uint64]*conn
	// unused connections have never sent a valid request, and idle ones have. Both are oldest first.
	unused, idle list.List
}

type connKey struct{}

func connOfRequest(req *http.Request) *conn { return req.Context().Value(connKey{}).(*conn) }

func withConn(ctx context.Context, nc net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, connOf(nc))
}

func connOf(nc net.Conn) *conn {
	rest, isHandedOver := nc.(*handedOver)
	if isHandedOver {
		nc = rest.Conn
	}
	if t, ok := nc.(*tls.Conn); ok {
		nc = handshakes.Below(t)
	}
	return nc.(*conn)
}

// add returns false if all connections have a request in progress.
func (cs *connections) add(c *conn) bool {
	cs.mu.Lock()
	defer cs.unlockAndReport()
	cs.accepted++
	c.view.ID, c.view.Since = firstID+cs.accepted, time.Now()
	if len(cs.open) >= cs.limit {
		oldest := cs.idle.Front()
		if oldest == nil || cs.unused.Len() > cs.limit/wire.UnauthenticatedShare {
			oldest = cs.unused.Front()
		}
		if oldest == nil {
			cs.noteEnd(c, server.ClosedLimit)
			return false
		}
		cs.close(oldest.Value.(*conn), server.ClosedIdle)
	}
	cs.open[c.view.ID], c.spare = c, cs.unused.PushBack(c)
	cs.observer.HTTPConnections(len(cs.open), cs.limit)
	return true
}

// begin protects the connection of a valid request until its answer is written.
func (cs *connections) begin(c *conn, token, name string) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	cs.unlist(c)
	if !c.view.Open && c.tls != nil && len(c.tls.PeerCertificates) > 0 {
		c.view.Subject = input.Truncate(c.tls.PeerCertificates[0].Subject.String(), maxSubject)
	}
	c.view.Open, c.view.Client, c.view.Name = true, token, cmp.Or(name, c.view.Name)
}

func (cs *connections) changed(nc net.Conn, state http.ConnState) {
	cs.mu.Lock()
	defer cs.unlockAndReport()
	switch c := connOf(nc); {
	case cs.open[c.view.ID] == nil:
	case state == http.StateClosed:
		cs.close(c, c.endReason())
	case state == http.StateIdle && c.spare == nil:
		c.spare = cs.idle.PushBack(c)
	}
}

func (cs *connections) closeUnused() {
	cs.mu.Lock()
	defer cs.unlockAndReport()
	for cs.unused.Len() > 0 {
		cs.close(cs.unused.Front().Value.(*conn), server.ClosedDrain)
	}
}

// closeAll reports whether a connection had a valid request in progress.
func (cs *connections) closeAll() (interrupted bool) {
	cs.mu.Lock()
	defer cs.unlockAndReport()
	for _, c := range cs.open {
		interrupted = interrupted || c.spare == nil
		cs.close(c, server.ClosedDrain)
	}
	return interrupted
}

// close and unlist are called with mu held. After close, call unlockAndReport.
func (cs *connections) close(c *conn, reason server.CloseReason) {
	cs.unlist(c)
	delete(cs.open, c.view.ID)
	c.Close()
	cs.noteEnd(c, reason)
	cs.observer.HTTPConnections(len(cs.open), cs.limit)
}

func (cs *connections) unlist(c *conn) {
	if c.spare != nil {
		cs.unused.Remove(c.spare) // a list ignores the elements of another
		cs.idle.Remove(c.spare)
		c.spare = nil
	}
}

// OpenConnections returns the connections of HTTP clients, sorted by ID.
func (s *Server) OpenConnections() (open []server.Connection) {
	s.conns.mu.Lock()
	for _, c := range s.conns.open {
		open = append(open, c.describe())
	}
	s.conns.mu.Unlock()
	slices.SortFunc(open, func(a, b server.Connection) int { return cmp.Compare(a.ID, b.ID) })
	return open
}

// CloseConnection closes one of the OpenConnections, and reports whether it existed.
func (s *Server) CloseConnection(id uint64) bool { return s.closeConnection(id, server.ClosedOperator) }

func (s *Server) closeConnection(id uint64, reason server.CloseReason) bool {
	s.conns.mu.Lock()
	defer s.conns.unlockAndReport()
	c := s.conns.open[id]
	if c != nil {
		s.conns.close(c, reason)
	}
	return c != nil
}
