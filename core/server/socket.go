package server

import (
	"errors"
	"net"
	"os"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/rawsocket"
)

// errSlow means that the client doesn't read its replies.
var errSlow = rawsocket.ErrBacklogFull

// writeCheckInterval is how often a blocked write checks whether it must fail.
const writeCheckInterval = 250 * time.Millisecond

// socket is the socket of a connection. It counts the bytes, and its writes fail with errSlow
// when the client doesn't read (docs/internals/PROTOCOL.md, section 4). It is below TLS, because a TLS
// connection can't continue after a write deadline has expired.
//
// Invariant: if direct is set, Write never waits. It keeps what the system doesn't accept, and drain waits for that.
type socket struct {
	net.Conn
	of     *conn
	direct directSocket      // nil if not available
	polled *rawsocket.Polled // the same as Conn, if a rawsocket.Poller has adopted it; otherwise nil

	// Used only by the reader.
	inHandshake  bool
	stayInPoller bool // see conn.readRequests
	requests     int  // handled since the last read

	unsent rawsocket.Backlog
}

// directSocket is a *rawsocket.Socket or a *rawsocket.Polled.
type directSocket interface {
	Read([]byte) (int, error)
	rawsocket.TryWriter
}

// newSocket takes over a connection. One that the poller can't adopt stays with Go's poller.
func newSocket(of *conn, nc net.Conn) *socket {
	if adopt := of.server.adopt; adopt != nil {
		nc = adopt(nc)
	}
	if polled, ok := nc.(*rawsocket.Polled); ok {
		return &socket{Conn: polled, of: of, direct: polled, polled: polled}
	}
	s := &socket{Conn: nc, of: of}
	if d := rawsocket.New(nc); d != nil {
		s.direct = d
	}
	return s
}

// startReader runs the reader of the connection in the background.
func (s *socket) startReader(reader func()) {
	if s.polled == nil {
		go reader()
	} else {
		s.polled.Start(reader)
	}
}

// inPoller reports whether the reader runs in a goroutine that polls. Only the reader may call it.
func (s *socket) inPoller() bool { return s.polled != nil && s.polled.InPoller() }

// detach lets the reader block. Only the reader may call it. See conn.readRequests.
func (s *socket) detach() {
	if s.polled != nil {
		s.polled.Detach()
	}
}

// Read implements net.Conn.
func (s *socket) Read(b []byte) (n int, err error) {
	if !s.inHandshake {
		return s.read(b)
	}
	err = s.drain() // the client may be waiting for it
	if err != nil {
		return 0, err
	}
	s.of.patience.await(s.of, func() { n, err = s.read(b) })
	return n, err
}

func (s *socket) read(b []byte) (n int, err error) {
	switch {
	case s.stayInPoller:
		n, err = s.polled.ReadInPoller(b)
	case s.direct != nil:
		n, err = s.direct.Read(b)
	default:
		n, err = s.Conn.Read(b)
	}
	s.requests = 0
	if n > 0 {
		s.of.traffic.received.Add(uint64(n))
		s.of.traffic.heardAt.Store(int64(time.Since(s.of.opened)))
	}
	return n, err
}

// Write accepts all of b, or fails. Call drain afterwards. Most writes reach the system at once and need no deadline.
func (s *socket) Write(b []byte) (int, error) {
	if s.direct == nil {
		return s.writeInTime(b)
	}
	sent, err := s.unsent.Write(s.direct, b)
	if err != nil {
		return 0, err
	}
	s.of.traffic.sent.Add(uint64(sent))
	return len(b), nil
}

// drain blocks until the system has accepted all writes. Only one goroutine may call it at a time, as conn.writing ensures.
func (s *socket) drain() error { return s.unsent.Drain(s.writeInTime) }

// writeInTime writes all of b. It fails with errSlow if the client accepts nothing for WriteTimeout, or if the queue is
// full and the current batch has taken SlowWrite.
func (s *socket) writeInTime(b []byte) (int, error) {
	defer s.Conn.SetWriteDeadline(time.Time{})
	batchStart := s.of.batchBlocked()
	written, progress := 0, time.Now()
	for {
		s.Conn.SetWriteDeadline(time.Now().Add(writeCheckInterval))
		n, err := s.Conn.Write(b[written:])
		s.of.traffic.sent.Add(uint64(n))
		written += n
		if written == len(b) || !errors.Is(err, os.ErrDeadlineExceeded) {
			return written, err
		}
		now := time.Now()
		if n > 0 {
			progress = now
		}
		if now.Sub(progress) >= wire.WriteTimeout || now.Sub(batchStart) >= wire.SlowWrite && s.of.queueBlocked() {
			return written, errSlow
		}
	}
}

// batchBlocked returns when the current batch first had to wait for the client. Over TLS, a batch
// can take several writes.
func (c *conn) batchBlocked() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.blockedSince.IsZero() {
		c.blockedSince = time.Now()
	}
	return c.blockedSince
}

// queueBlocked reports whether the queue is full behind the current batch.
func (c *conn) queueBlocked() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.writing && c.session != nil && c.queueFull()
}
