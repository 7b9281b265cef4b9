package httpapi

import (
	"container/list"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/core/internal/sockopt"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/rawsocket"
)

// abandonedAfter is how long a request must have been in a closed socket to count as abandoned. A tool such as
// netcat closes its side right after a request, and still reads the answer.
const abandonedAfter = 100 * time.Millisecond

// conn is an accepted connection, below TLS.
type conn struct {
	net.Conn
	accepted       net.Conn             // below Conn, or the same
	polled         *rawsocket.Polled    // the same as Conn, if a rawsocket.Poller has adopted it; otherwise nil
	direct         rawsocket.TryWriter  // the same as Conn; nil if that can't write without waiting
	socket         sockopt.Socket       // nil for other networks than TCP
	tls            *tls.ConnectionState // set after the handshake; nil without TLS
	address        string               // of the client
	bearer         bearer               // belongs to the request in progress
	received, sent atomic.Uint64
	broken         atomic.Value // the server.CloseReason of the first read or write that showed the end
	untilClosed    context.Context
	noteClosed     context.CancelCauseFunc

	// isFast is set while a fastConn serves the connection. A read may then return in the goroutine that polls, and
	// a write never waits: it leaves in unsent what the system doesn't accept.
	isFast bool
	unsent rawsocket.Backlog

	// Guarded by connections.mu.
	view         server.Connection
	handshakeErr error
	spare        *list.Element // in unused or idle; nil during a request
}

func newConn(nc net.Conn) *conn {
	c := &conn{Conn: rawsocket.Conn(nc), accepted: nc, address: nc.RemoteAddr().String()}
	c.direct, _ = c.Conn.(rawsocket.TryWriter)
	c.polled, _ = nc.(*rawsocket.Polled)
	c.socket = sockopt.SocketOf(nc)
	c.untilClosed, c.noteClosed = context.WithCancelCause(context.Background())
	return c
}

// Close also ends the TLS handshake's wait for its turn.
func (c *conn) Close() error {
	c.noteClosed(net.ErrClosed)
	return c.Conn.Close()
}

// negotiateTLS takes at most readTime. It returns the TLS connection even after an error.
func (s *Server) negotiateTLS(c *conn) (*tls.Conn, error) {
	deadline := time.Now().Add(readTime)
	ctx, cancel := context.WithDeadlineCause(c.untilClosed, deadline, os.ErrDeadlineExceeded)
	defer cancel()
	c.SetDeadline(deadline)
	defer c.SetDeadline(time.Time{})
	return s.Handshake(ctx, c, s.TLS, func() bool { return sockopt.HasLeft(c.socket) })
}

// startReader runs the reader of the connection in the background.
func (c *conn) startReader(reader func()) {
	if c.polled == nil {
		go reader()
	} else {
		c.polled.Start(reader)
	}
}

// detach lets the reader block. Only the reader may call it.
func (c *conn) detach() {
	if c.polled != nil {
		c.polled.Detach()
	}
}

// share lets the goroutines of package http read the connection. Only the reader may call it.
func (c *conn) share() {
	if c.polled != nil {
		c.polled.Share()
	}
}

func (c *conn) Read(b []byte) (n int, err error) {
	if c.isFast && c.polled != nil {
		n, err = c.polled.ReadInPoller(b)
	} else {
		n, err = c.Conn.Read(b)
	}
	c.received.Add(uint64(n))
	if err != nil {
		c.readFailed(err)
	}
	return n, err
}

func (c *conn) Write(b []byte) (int, error) {
	if !c.isFast {
		return c.writeAll(b)
	}
	sent, err := c.unsent.Write(c.direct, b)
	if err != nil {
		c.writeFailed(err)
		return 0, err
	}
	c.sent.Add(uint64(sent))
	return len(b), nil
}

func (c *conn) writeAll(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	c.sent.Add(uint64(n))
	if err != nil {
		c.writeFailed(err)
	}
	return n, err
}

// drain waits until the system has accepted all writes, but at most for wire.WriteTimeout.
func (c *conn) drain() error {
	if c.unsent.IsEmpty() {
		return nil
	}
	c.SetWriteDeadline(time.Now().Add(wire.WriteTimeout))
	defer c.SetWriteDeadline(time.Time{})
	return c.unsent.Drain(c.writeAll)
}

// CloseWrite lets package http deliver an error before it closes a connection with unread input.
func (c *conn) CloseWrite() error { return closeWrite(c.accepted) }

func closeWrite(nc net.Conn) error {
	stream, ok := nc.(interface{ CloseWrite() error })
	if !ok {
		return errors.ErrUnsupported
	}
	return stream.CloseWrite()
}

// isAbandoned reports whether the caller left before its request was read, as happens while this process is frozen.
// The connection's reader notices that too, but only while the request is already on its way to the leader.
//
// A TLS client sends data when it closes, so the age of its request is unknown.
func (c *conn) isAbandoned(hasTLS bool) bool {
	isKnownOpen := c.polled != nil && !c.polled.MayBeClosed() // this saves a system call
	if c.socket == nil || isKnownOpen {
		return false
	}
	closed, silence := sockopt.PeerClosed(c.socket)
	return closed && (hasTLS || silence >= abandonedAfter)
}
