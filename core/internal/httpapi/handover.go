package httpapi

import (
	"bufio"
	"context"
	"errors"
	"net"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/limits"
)

// handOver is the listener of package http. It returns the connections that leave the fast path, and the errors of
// the real listener. Package http knows which of those to retry.
type handOver struct {
	net.Listener
	closing context.Context // see Server.closing
	next    chan accepted
}

type accepted struct {
	conn net.Conn
	err  error
}

func (h handOver) Accept() (net.Conn, error) {
	select {
	case a := <-h.next:
		return a.conn, a.err
	case <-h.closing.Done():
		return nil, net.ErrClosed
	}
}

// pass returns false if the server is shutting down.
func (h handOver) pass(a accepted) bool {
	select {
	case h.next <- a:
		return true
	case <-h.closing.Done():
		return false
	}
}

// accept starts the fast path for each new connection for which the server has room.
func (s *Server) accept(h handOver) {
	for s.closing.Err() == nil {
		nc, err := h.Listener.Accept()
		if err != nil {
			h.pass(accepted{err: err})
			continue
		}
		c := s.conns.add(nc)
		if c == nil {
			s.Refused(limits.HTTPConnections)
			nc.Close()
			continue
		}
		s.fast.Go(func() { s.serveConn(c, h) })
	}
}

func (s *Server) serveConn(c *conn, h handOver) {
	rest := s.serveFast(c)
	if rest == nil {
		return
	}
	passed := h.pass(accepted{conn: rest})
	if !passed {
		s.CloseConnection(c.view.ID)
	}
}

// handedOver is a connection in the middle of a request that the fast path has not consumed.
type handedOver struct {
	net.Conn
	in       *bufio.Reader
	deadline time.Time // of that request; zero once its answer has begun
}

func (c *handedOver) Read(b []byte) (int, error) { return c.in.Read(b) }

func (c *handedOver) Write(b []byte) (int, error) {
	c.deadline = time.Time{}
	return c.Conn.Write(b)
}

// SetReadDeadline keeps package http from giving the request its time again.
func (c *handedOver) SetReadDeadline(t time.Time) error {
	extends := !c.deadline.IsZero() && t.After(c.deadline)
	if extends {
		t = c.deadline
	}
	return c.Conn.SetReadDeadline(t)
}

// CloseWrite lets package http deliver an error before it closes a connection with unread input.
func (c *handedOver) CloseWrite() error {
	stream, ok := c.Conn.(interface{ CloseWrite() error })
	if !ok {
		return errors.ErrUnsupported
	}
	return stream.CloseWrite()
}
