//go:build unix

package rawsocket

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"syscall"
	"testing"
	"time"
)

// connect returns both ends of a TCP connection.
func connect(t *testing.T) (*Socket, *net.TCPConn, *net.TCPConn) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	near, err := net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { near.Close() })
	far, err := ln.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { far.Close() })
	near.SetDeadline(time.Now().Add(time.Minute))
	return New(near), near.(*net.TCPConn), far.(*net.TCPConn)
}

// There are enough reads for both kinds of system calls.
func TestReadReturnsAllDataAndThenEOF(t *testing.T) {
	s, _, far := connect(t)
	want := make([]byte, 4000)
	rand.NewChaCha8([32]byte{}).Read(want)
	go func() {
		far.Write(want)
		far.CloseWrite()
	}()
	var got []byte
	for buf := make([]byte, 3); ; {
		n, err := s.Read(buf)
		got = append(got, buf[:n]...)
		if err == io.EOF {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if !bytes.Equal(got, want) {
		t.Errorf("read %d bytes that differ from the %d that were sent", len(got), len(want))
	}
}

func TestTryWriteDoesNotWaitForAFullSocket(t *testing.T) {
	s, near, far := connect(t)
	written := 0
	for chunk := make([]byte, 64<<10); ; {
		n, err := s.TryWrite(chunk)
		if err != nil {
			t.Fatal(err)
		}
		if n == 0 {
			break
		}
		written += n
	}
	near.CloseWrite()
	if n, err := io.Copy(io.Discard, far); err != nil || n != int64(written) {
		t.Errorf("the peer read %d bytes, %v; want %d", n, err, written)
	}
}

func TestErrorsAreThoseOfPackageNet(t *testing.T) {
	for _, c := range []struct {
		want  error
		cause func(near, far *net.TCPConn)
	}{
		{os.ErrDeadlineExceeded, func(near, _ *net.TCPConn) { near.SetDeadline(time.Now()) }},
		{net.ErrClosed, func(near, _ *net.TCPConn) { near.Close() }},
		{syscall.ECONNRESET, func(_, far *net.TCPConn) { far.SetLinger(0); far.Close() }},
	} {
		s, near, far := connect(t)
		go c.cause(near, far)
		_, err := s.Read(make([]byte, 1))
		failure, ok := errors.AsType[*net.OpError](err)
		if !errors.Is(err, c.want) || !ok || failure.Op != "read" || failure.Timeout() != (c.want == os.ErrDeadlineExceeded) {
			t.Errorf("read: got %v, want %v", err, c.want)
		}
		if n, err := s.TryWrite([]byte("x")); n != 0 || err == nil {
			t.Errorf("write after %v: got %d, %v", c.want, n, err)
		}
	}
}

func TestOtherConnectionsHaveNoSocket(t *testing.T) {
	pipe, _ := net.Pipe()
	defer pipe.Close()
	if New(pipe) != nil {
		t.Error("got a socket for a pipe")
	}
}
