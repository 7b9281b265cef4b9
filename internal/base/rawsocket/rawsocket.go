// Package rawsocket reads and writes TCP sockets with less overhead than package net, and can write without waiting.
// Its Poller reads many sockets without waking a goroutine for each.
package rawsocket

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
)

// Socket is the socket of a TCP connection, whose deadlines apply. One read and one write may be in progress at a time.
type Socket struct {
	conn             net.Conn
	raw              syscall.RawConn
	reading, writing transfer
}

// transfer is the state of one direction. It is stored, so that a call allocates nothing.
type transfer struct {
	try   func(fd uintptr) bool // for RawConn: false waits until the socket is ready, and tries again
	calls calls
	buf   []byte
	n     int
	err   error
}

// New returns nil if nc is not a TCP socket, or if the system is not a Unix.
func New(nc net.Conn) *Socket {
	tcp, ok := nc.(*net.TCPConn)
	if !ok || !supported {
		return nil
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return nil
	}
	s := &Socket{conn: nc, raw: raw}
	s.reading.try, s.writing.try = s.readOnce, s.writeOnce
	return s
}

// Read waits for data, like the Read of net.Conn.
func (s *Socket) Read(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	t := &s.reading
	t.buf = b
	err := s.raw.Read(t.try)
	t.buf = nil
	switch {
	case err != nil || t.err != nil:
		return 0, s.failure("read", err, t.err)
	case t.n == 0:
		return 0, io.EOF
	}
	return t.n, nil
}

func (s *Socket) readOnce(fd uintptr) (done bool) {
	t := &s.reading
	for {
		t.n, t.err = t.calls.read(fd, t.buf)
		if t.err != syscall.EINTR {
			return t.err != syscall.EAGAIN
		}
	}
}

// TryWrite writes as much of b as the socket accepts at once. A partial write is not an error.
func (s *Socket) TryWrite(b []byte) (int, error) {
	t := &s.writing
	t.buf = b
	err := s.raw.Write(t.try)
	t.buf = nil
	switch {
	case err == nil && t.err == nil:
		return t.n, nil
	case err == nil && t.err == syscall.EAGAIN:
		return 0, nil
	}
	return 0, s.failure("write", err, t.err)
}

func (s *Socket) writeOnce(fd uintptr) (done bool) {
	t := &s.writing
	for {
		t.n, t.err = t.calls.write(fd, t.buf)
		if t.err != syscall.EINTR {
			return true
		}
	}
}

// failure returns the error that package net would return. rawErr is that of RawConn, such as an expired deadline.
// If it is nil, the system call has failed with callErr.
func (s *Socket) failure(op string, rawErr, callErr error) error {
	cause := os.NewSyscallError(op, callErr)
	if rawErr != nil {
		cause = errors.Unwrap(rawErr)
	}
	return &net.OpError{Op: op, Net: "tcp", Source: s.conn.LocalAddr(), Addr: s.conn.RemoteAddr(), Err: cause}
}
