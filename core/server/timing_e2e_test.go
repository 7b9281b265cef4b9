//go:build e2e

package server

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// A client that keeps sending after an invalid frame still receives the E. No reset may
// destroy it. The client must finish within wire.LingerTimeout.
func TestTimingClientReceivesTheErrorBeforeTheClose(t *testing.T) {
	t.Parallel()
	overTCPAndTLS(t, func(t *testing.T, start func(Service, Config) *tcpServer) {
		s := start(nil, Config{})
		for i := range 20 {
			c := s.connect()
			c.send(acquire(fmt.Sprint("k", i), 0, 1, 7) + "Z" + strings.Repeat("x", 3000))
			for range 9 {
				c.send(strings.Repeat("x", 3000))
			}
			time.Sleep(10 * time.Millisecond) // enough time for a reset
			c.expect(granted(fmt.Sprint("k", i), uint64(i+1), 7) + "Ebad_op\n")
			c.expectEnd()
		}
	})
}

// If the socket doesn't accept all replies at once, the rest is sent later, completely and
// in order. The goroutine that caused them is not blocked. The client must read within wire.SlowWrite.
func TestTimingWriteContinuesInTheBackground(t *testing.T) {
	t.Parallel()
	svc := answering()
	s := newTCPServerWith(t, svc, Config{}, func(c *net.TCPConn) { c.SetWriteBuffer(4096) })
	c := s.dial()
	c.nc.(*net.TCPConn).SetReadBuffer(4096)
	c.authenticate("")
	testenv.Await(t, "the session is open", func() bool { return svc.anySink() != nil })
	for range 2 {
		before := time.Now()
		decide(svc.anySink(), 3000) // much more than both buffers can hold
		if took := time.Since(before); took > 5*time.Second {
			t.Errorf("the caller was blocked for %v", took)
		}
		time.Sleep(300 * time.Millisecond)
		c.expect(timeouts(3000))
		c.send(release("k", 1))
		c.expect(released("k", 1))
	}
}
