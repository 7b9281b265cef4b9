package handshakes_test

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/httpapi"
	"github.com/ticketing-io/ticketing/core/internal/handshakes"
	"github.com/ticketing-io/ticketing/core/internal/testca"
	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/rawsocket"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// ports are the lock port and the HTTP API with one turn. The handshake of the client "slow" keeps that until goOn.
type ports struct {
	t                  *testing.T
	locks              *server.Server
	http               *httpapi.Server
	lockAddr, httpAddr string
	goOn               context.CancelFunc
	computed           atomic.Int64 // handshakes
	left, interrupted  atomic.Int64
}

type readyNode struct{}

func (readyNode) Ready() error   { return nil }
func (readyNode) Draining() bool { return false }

func startPorts(t *testing.T, adopt func(net.Conn) net.Conn) *ports {
	p := &ports{t: t}
	held, goOn := context.WithCancel(t.Context())
	p.goOn = goOn
	certificate := testca.New(t).Server(t).TLS()
	secure := &tls.Config{GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		p.computed.Add(1)
		if hello.ServerName == "slow" {
			<-held.Done()
		}
		return &certificate, nil
	}}
	limit := handshakes.WithTurns(1)
	handshake := func(ctx context.Context, nc net.Conn, c *tls.Config, hasLeft func() bool) (*tls.Conn, error) {
		conn, err := limit.Handshake(ctx, nc, c, hasLeft)
		if errors.Is(err, handshakes.ErrClientLeft) {
			p.left.Add(1)
		} else if ctx.Err() != nil {
			p.interrupted.Add(1)
		}
		return conn, err
	}

	locks := service.New(local.New(1), service.Config{Limits: service.DefaultLimits()})
	t.Cleanup(locks.Close)
	p.locks = server.New(locks, server.Config{MaxConnections: 100, TLS: secure, Handshake: handshake, Adopt: adopt})
	p.http = httpapi.New(httpapi.Config{
		Service: locks, Node: readyNode{}, MaxConnections: 100, Logger: slog.New(slog.DiscardHandler),
		TLS: secure, Handshake: handshake, Adopt: adopt,
	})
	t.Cleanup(func() { p.locks.Shutdown(t.Context()) })
	t.Cleanup(func() { p.http.Shutdown(t.Context()) })
	lockPort, httpPort := p.listen(), p.listen()
	p.lockAddr, p.httpAddr = lockPort.Addr().String(), httpPort.Addr().String()
	go p.locks.Serve(lockPort)
	p.http.Serve(httpPort, func(err error) { t.Error(err) })
	return p
}

func (p *ports) listen() net.Listener {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		p.t.Fatal(err)
	}
	return listener
}

// connect starts a handshake, and returns when the server has read from it.
func (p *ports) connect(addr, name string) *tls.Conn {
	nc, err := net.Dial("tcp", addr)
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() { nc.Close() })
	nc.SetDeadline(time.Now().Add(testenv.Patience))
	conn := tls.Client(nc, &tls.Config{ServerName: name, InsecureSkipVerify: true})
	go conn.Handshake()
	testenv.Await(p.t, "the server reads the hello", func() bool { return p.serverSide(conn).Received > 0 })
	return conn
}

func (p *ports) serverSide(client net.Conn) server.Connection {
	for _, c := range append(p.locks.OpenConnections(), p.http.OpenConnections()...) {
		if c.Address == client.LocalAddr().String() {
			return c
		}
	}
	return server.Connection{}
}

func (p *ports) expectReady(conn *tls.Conn) {
	p.t.Helper()
	io.WriteString(conn, "GET /v1/ready HTTP/1.1\r\nHost: localhost\r\n\r\n")
	status, err := bufio.NewReader(conn).ReadString('\n')
	if status != "HTTP/1.1 200 OK\r\n" {
		p.t.Fatalf("got %q, %v", status, err)
	}
}

func (p *ports) await(what string, count *atomic.Int64, want int64) {
	p.t.Helper()
	testenv.Await(p.t, what, func() bool { return count.Load() == want })
}

func TestBothPortsWaitForTheSameTurn(t *testing.T) {
	poller, err := rawsocket.NewPoller()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(poller.Close)
	for name, adopt := range map[string]func(net.Conn) net.Conn{"in memory": nil, "with a poller": poller.Adopt} {
		t.Run(name, func(t *testing.T) {
			p := startPorts(t, adopt)
			open := p.connect(p.httpAddr, "open")
			p.expectReady(open)
			p.connect(p.lockAddr, "slow")
			p.await("the slow handshake computes", &p.computed, 2)

			stays := p.connect(p.httpAddr, "stays")
			p.connect(p.lockAddr, "leaves").NetConn().Close()
			p.connect(p.httpAddr, "leaves").NetConn().Close()
			p.locks.CloseConnection(p.serverSide(p.connect(p.lockAddr, "closed")).ID)
			p.http.CloseConnection(p.serverSide(p.connect(p.httpAddr, "closed")).ID)
			p.await("closed connections stop waiting", &p.interrupted, 2)
			p.expectReady(open)
			if computed := p.computed.Load(); computed != 2 {
				t.Fatalf("%d handshakes have computed beside the slow one", computed-2)
			}

			p.goOn()
			p.expectReady(stays)
			p.await("clients that have left are skipped", &p.left, 2)
			if computed := p.computed.Load(); computed != 3 {
				t.Errorf("%d handshakes have computed, want 3", computed)
			}
		})
	}
}
