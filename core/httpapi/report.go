package httpapi

import (
	"bufio"
	"cmp"
	"errors"
	"io"
	"net"
	"os"
	"time"

	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/jsonbody"
)

// closedFinished means that the server closed a connection that was unused for too long, or after its last response.
const closedFinished server.CloseReason = "http_finished"

// tlsHandshake is the first byte that a TLS client sends.
const tlsHandshake = 0x16

var errUnexpectedTLS = errors.New("the client uses https, but this server has no TLS")

func beginsTLS(in *bufio.Reader) bool {
	arrived, _ := in.Peek(in.Buffered())
	return len(arrived) > 0 && arrived[0] == tlsHandshake
}

// readFailed notes whether the client has ended the connection. Package http also interrupts reads with a deadline.
func (c *conn) readFailed(err error) {
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, net.ErrClosed):
	case errors.Is(err, io.EOF):
		c.broken.CompareAndSwap(nil, server.ClosedByClient)
	default:
		c.broken.CompareAndSwap(nil, server.ClosedReset)
	}
}

func (c *conn) writeFailed(err error) {
	reason := server.ClosedWrite
	if errors.Is(err, os.ErrDeadlineExceeded) {
		reason = server.ClosedSlow
	}
	c.broken.CompareAndSwap(nil, reason)
}

// endReason returns why a connection has ended by itself. The caller holds connections.mu.
func (c *conn) endReason() server.CloseReason {
	switch {
	case errors.Is(c.handshakeErr, os.ErrDeadlineExceeded):
		return server.ClosedHandshakeTimeout
	case c.handshakeErr != nil:
		return server.ClosedTLS
	}
	reason, _ := c.broken.Load().(server.CloseReason)
	return cmp.Or(reason, closedFinished)
}

// describe needs connections.mu.
func (c *conn) describe() server.Connection {
	v := c.view
	v.Received, v.Sent = c.received.Load(), c.sent.Load()
	return v
}

// noteEnd needs mu.
func (cs *connections) noteEnd(c *conn, reason server.CloseReason) {
	cs.ended = append(cs.ended, server.ClosedConnection{Connection: c.describe(), Reason: reason, At: time.Now(), Err: c.handshakeErr})
}

// unlockAndReport unlocks mu first, because every request needs it, and a report may have to wait for the log.
func (cs *connections) unlockAndReport() {
	ended := cs.ended
	cs.ended = nil
	cs.mu.Unlock()
	for _, c := range ended {
		cs.report(c)
	}
}

func (cs *connections) handshakeFailed(c *conn, err error) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	c.handshakeErr = err
}

// tokenRejected reports a request with an invalid client token. Its connection stays open.
func (s *Server) tokenRejected(in *incoming) {
	view := server.Connection{Address: in.conn.address, Name: claimedName(in), TLS: s.TLS != nil, HTTP: true, Since: time.Now()}
	s.Report(server.ClosedConnection{Connection: view, Reason: server.ClosedAuth, At: view.Since})
}

// claimedName returns the client's name in a request that was rejected, or "". It never waits for a stranger's body.
func claimedName(in *incoming) string {
	if jsonbody.Check(in.arrived) != nil {
		return ""
	}
	for field, v := range value(in.arrived).fields {
		if field == "name" {
			name, _ := v.text(1, wire.MaxKey, "\n")
			return name
		}
	}
	return ""
}
