package httpapi

import (
	"bufio"
	"context"
	"net"
	"net/http"
	"strconv"
	"time"

	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/wire"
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
		c := newConn(s.Adopt(nc))
		c.view = server.Connection{Address: c.address, TLS: s.TLS != nil, HTTP: true}
		hasRoom := s.conns.add(c)
		if !hasRoom {
			s.Refused(limits.HTTPConnections)
			c.Close()
			continue
		}
		s.fast.Add(1)
		c.startReader(func() {
			defer s.fast.Done()
			s.serveConn(c, h)
		})
	}
}

func (s *Server) serveConn(c *conn, h handOver) {
	rest := s.serveFast(c)
	if rest == nil {
		return
	}
	c.share()
	passed := h.pass(accepted{conn: rest})
	if !passed {
		s.closeConnection(c.view.ID, server.ClosedDrain)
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
func (c *handedOver) CloseWrite() error { return closeWrite(c.Conn) }

// serveHTTP answers a request that package http has read.
func (s *Server) serveHTTP(w http.ResponseWriter, req *http.Request) {
	var memory account
	defer memory.close()
	readBody := func(o *operation) ([]byte, error) {
		memory = s.openAccount(o.op)
		return memory.readAll(http.MaxBytesReader(w, req.Body, int64(o.bodyLimit())))
	}
	r := s.serve(&incoming{head: headOf(req), ctx: req.Context(), conn: connOfRequest(req), readBody: readBody})
	r.eachHeader(w.Header().Set)
	// Without a length, package http would send a long body in chunks.
	w.Header().Set("Content-Length", strconv.Itoa(len(r.Body)))
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(wire.WriteTimeout)) // else the write fails too
	w.WriteHeader(r.Status)
	_, _ = w.Write(r.Body) // as if the answer were lost on its way
}

func headOf(req *http.Request) *head {
	h := &head{method: req.Method, path: req.URL.Path, host: req.Host}
	for name, values := range req.Header {
		for _, value := range values {
			h.add(name, value)
		}
	}
	return h
}
