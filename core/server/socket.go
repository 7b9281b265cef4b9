package server

import (
	"errors"
	"net"
	"os"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/direct"
)

// errSlow means that the client doesn't read its replies.
var errSlow = errors.New("client does not read its responses")

// writeCheckInterval is how often a blocked write checks whether it must fail.
const writeCheckInterval = 250 * time.Millisecond

// socket is the socket of a connection. It counts the bytes, and its writes fail with errSlow
// when the client doesn't read (docs/PROTOCOL.md, section 4). It is below TLS, because a TLS
// connection can't continue after a write deadline has expired.
type socket struct {
	net.Conn
	of     *conn
	direct directSocket   // nil if not available
	polled *direct.Polled // the same as Conn, if a direct.Poller has adopted it; otherwise nil

	inHandshake bool // used only by the reader
}

// directSocket is a *direct.Socket or a *direct.Polled.
type directSocket interface {
	Read([]byte) (int, error)
	TryWrite([]byte) (int, error)
}

// newSocket takes over a connection. One that the poller can't adopt stays with Go's poller.
func newSocket(of *conn, nc net.Conn) *socket {
	if adopt := of.server.adopt; adopt != nil {
		nc = adopt(nc)
	}
	if polled, ok := nc.(*direct.Polled); ok {
		return &socket{Conn: polled, of: of, direct: polled, polled: polled}
	}
	s := &socket{Conn: nc, of: of}
	if d := direct.New(nc); d != nil {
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

// readInPoller is like Read, for a socket that is polled.
func (s *socket) readInPoller(b []byte) (int, error) {
	n, err := s.polled.ReadInPoller(b)
	s.of.traffic.received.Add(uint64(n))
	return n, err
}

// Read implements net.Conn.
func (s *socket) Read(b []byte) (n int, err error) {
	if s.inHandshake {
		s.of.patience.await(s.of, func() { n, err = s.read(b) })
		return n, err
	}
	return s.read(b)
}

func (s *socket) read(b []byte) (n int, err error) {
	if s.direct != nil {
		n, err = s.direct.Read(b)
	} else {
		n, err = s.Conn.Read(b)
	}
	s.of.traffic.received.Add(uint64(n))
	return n, err
}

// Write writes all of b. It fails with errSlow if the client accepts nothing for
// WriteTimeout, or if the queue is full and the current batch has taken SlowWrite. Most
// writes succeed at once and need no deadline. Only one goroutine may write at a time, as
// conn.writing and TLS ensure.
func (s *socket) Write(b []byte) (int, error) {
	if s.direct == nil {
		return s.writeInTime(b)
	}
	n, err := s.writeDirectly(b)
	if err != nil || n == len(b) {
		return n, err
	}
	more, err := s.writeInTime(b[n:])
	return n + more, err
}

// writeDirectly writes as much as the socket accepts at once.
func (s *socket) writeDirectly(b []byte) (int, error) {
	n, err := s.direct.TryWrite(b)
	s.of.traffic.sent.Add(uint64(n))
	return n, err
}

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
