package server

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/rawsocket"
)

// tcpServer is a server on a real port.
type tcpServer struct {
	t        *testing.T
	server   *Server
	addr     string
	observer *countingObserver
	tls      *tls.Config // of the clients; nil for plain TCP
}

// newTCPServer starts a server with the real service. It passes every accepted connection
// to the given functions first.
func newTCPServer(t *testing.T, cfg Config, accepted ...func(*net.TCPConn)) *tcpServer {
	t.Helper()
	svc := service.New(local.New(1), service.Config{Limits: service.DefaultLimits()})
	t.Cleanup(svc.Close)
	return newTCPServerWith(t, svc, cfg, accepted...)
}

// newTCPServerWith does the same with the given service.
func newTCPServerWith(t *testing.T, svc Service, cfg Config, accepted ...func(*net.TCPConn)) *tcpServer {
	t.Helper()
	ln, err := Listen(context.Background(), "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &tcpServer{t: t, addr: ln.Addr().String(), observer: newCountingObserver()}
	cfg.Observer = s.observer
	if cfg.MaxConnections == 0 {
		cfg.MaxConnections = wire.DefaultConnections
	}
	s.server = New(svc, cfg)
	served := make(chan error, 1)
	go func() { served <- s.server.Serve(hookedListener{ln, accepted}) }()
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
		defer cancel()
		s.server.Shutdown(ctx)
		if err := <-served; err != nil {
			t.Errorf("Serve returned %v after Shutdown", err)
		}
		s.observer.checkAllClosed(t)
	})
	return s
}

// newPoller returns a Poller that is closed after the servers that the test starts later. It skips the test if the
// system has none.
func newPoller(t *testing.T) *rawsocket.Poller {
	t.Helper()
	p, err := rawsocket.NewPoller()
	if errors.Is(err, errors.ErrUnsupported) {
		t.Skip("this system has no poller")
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	return p
}

// hookedListener passes accepted connections to the functions of a test.
type hookedListener struct {
	net.Listener
	accepted []func(*net.TCPConn)
}

func (l hookedListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err == nil {
		for _, f := range l.accepted {
			f(c.(*net.TCPConn))
		}
	}
	return c, err
}

// dial connects, and negotiates TLS if the server uses it.
func (s *tcpServer) dial() *client {
	s.t.Helper()
	nc, err := net.Dial("tcp", s.addr)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { nc.Close() })
	c := &client{t: s.t, nc: nc, stream: nc, timeout: 20 * time.Second}
	if s.tls != nil {
		c.negotiate(s.tls)
	}
	return c
}

// connect connects and authenticates with the empty token.
func (s *tcpServer) connect() *client {
	s.t.Helper()
	c := s.dial()
	c.authenticate("")
	return c
}
