// Package httpapi implements the HTTP API for locks (docs/reference/http-api.md), which the Python, Java and Node libraries use.
//
// For speed, a node parses ordinary requests itself (fast.go), and hands all others to net/http (handover.go). It validates each
// request (handler.go) and sends it to the leader (route.go, stream.go). The leader then submits the request to core/service
// (decide.go).
package httpapi

import (
	"cmp"
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/core/internal/handshakes"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/loopback"
)

const (
	// maxBody and maxHeader are in bytes. The longest valid body fits even if all its text is escaped.
	maxBody   = 8 << 10
	maxHeader = 16 << 10
	// maxReleaseBody adds room for an output whose bytes are all escaped as \u0000.
	maxReleaseBody = maxBody + 6*wire.MaxOutput
	// readTime limits the TLS handshake, and the transfer of a request.
	readTime = 10 * time.Second
	// idleTime is longer than the usual minute of load balancers, so that they close a connection first.
	idleTime = 2 * time.Minute
	// waitPercent is the share of the connections that may wait. The rest is for renewals and releases.
	waitPercent = 75
)

// Node is the node that a Server belongs to.
type Node interface {
	Ready() error
	Draining() bool
}

// Observer receives events for metrics. Its methods are called concurrently and must not block.
type Observer interface {
	// HTTPAnswered counts an answer. Both texts are from fixed sets.
	HTTPAnswered(operation, code string, forwarded bool)
	// HTTPConnections reports each change of the number of connections.
	HTTPConnections(open, limit int)
}

type noObserver struct{}

func (noObserver) HTTPAnswered(string, string, bool) {}
func (noObserver) HTTPConnections(int, int)          {}

// Config configures a Server.
type Config struct {
	Service        *service.Service
	Node           Node
	Cluster        Cluster // nil on a single server
	Durable        bool    // tokens increase across restarts
	Tokens         []server.Token
	TLS            *tls.Config // nil means plain HTTP
	MaxConnections int
	Logger         *slog.Logger
	Observer       Observer    // optional
	Gate           server.Gate // optional
	// Report gets each closed connection and each invalid client token. It is optional.
	Report func(server.ClosedConnection)
	// Adopt may replace a new connection, as in server.Config. It is optional.
	Adopt func(net.Conn) net.Conn
	// Handshake negotiates TLS with a client, as in server.Config. It is optional.
	Handshake handshakes.Func
	// Refused is called with the name of a limit each time that refuses a connection or a waiter. It is optional.
	Refused func(limit string)
}

// Server answers HTTP clients, and the calls that other nodes forward.
type Server struct {
	Config
	http     http.Server
	local    bool // only this machine can reach the listener
	conns    connections
	waits    atomic.Int64 // HTTP requests in progress that have a wait
	places   places
	releases releases
	router   router
	lanes    map[wire.Op]*lane
	copies   copies

	identities latest[lock.Identity]

	running, waitable context.Context
	stop, endWaits    context.CancelFunc
	wg                sync.WaitGroup

	closing      context.Context // ends when connections must close after their answer
	startClosing context.CancelFunc
	fast         sync.WaitGroup // accept, and the connections on the fast path

	mu      sync.Mutex
	clients map[string]client // by digest
}

// New returns a Server. Call Shutdown to stop it.
func New(c Config) *Server {
	if c.Observer == nil {
		c.Observer = noObserver{}
	}
	if c.Report == nil {
		c.Report = func(server.ClosedConnection) {}
	}
	if c.Refused == nil {
		c.Refused = func(string) {}
	}
	if c.Handshake == nil {
		c.Handshake = handshakes.New().Handshake
	}
	if c.Adopt == nil {
		c.Adopt = func(nc net.Conn) net.Conn { return nc }
	}
	s := &Server{Config: c, conns: connections{limit: c.MaxConnections, observer: c.Observer, report: c.Report, open: map[uint64]*conn{}}}
	s.running, s.stop = context.WithCancel(context.Background())
	s.waitable, s.endWaits = context.WithCancel(s.running)
	s.closing, s.startClosing = context.WithCancel(s.running)
	s.http = http.Server{
		Handler: http.HandlerFunc(s.serveHTTP), ConnContext: withConn, ConnState: s.conns.changed,
		ReadTimeout: readTime, WriteTimeout: readTime, IdleTimeout: idleTime, MaxHeaderBytes: maxHeader,
		ErrorLog: slog.NewLogLogger(c.Logger.Handler(), slog.LevelDebug), // Report logs failed handshakes
	}
	s.lanes = newLanes()
	s.identities.toText = lock.Identity.String
	s.SetTokens(c.Tokens)
	s.releases.start = time.Now()
	s.leader()
	if c.Cluster != nil {
		s.background(s.watchLeader)
	}
	return s
}

// Serve accepts HTTP clients in the background. It calls fail if the listener breaks. Call it at most once.
func (s *Server) Serve(ln net.Listener, fail func(error)) {
	s.local = loopback.Is(ln.Addr().String())
	s.Observer.HTTPConnections(0, s.MaxConnections)
	h := handOver{ln, s.closing, make(chan accepted)}
	s.fast.Go(func() { s.accept(h) })
	s.background(func() {
		err := s.http.Serve(h)
		if s.closing.Err() == nil {
			fail(err)
		}
	})
}

// EndWaits interrupts all requests that wait. A draining node calls it last. It still answers renewals,
// releases and cancels, which may need a new connection.
func (s *Server) EndWaits() { s.endWaits() }

// Shutdown closes each connection after its answer, or when ctx ends.
func (s *Server) Shutdown(ctx context.Context) error {
	s.endWaits()
	s.startClosing()
	s.conns.closeUnused() // package http would wait 5 s for their first request
	err := s.http.Shutdown(ctx)
	s.awaitFast(ctx)
	s.http.Close()
	interrupted := s.conns.closeAll()
	if interrupted {
		err = cmp.Or(err, ctx.Err())
	}
	s.mu.Lock()
	s.stop()
	s.mu.Unlock()
	s.wg.Wait()
	return err
}

// awaitFast waits until no connection is on the fast path, or ctx ends.
func (s *Server) awaitFast(ctx context.Context) {
	done := make(chan struct{})
	go func() { // it ends soon after Shutdown has closed all connections
		s.fast.Wait()
		close(done)
	}()
	select {
	case <-done:
	case <-ctx.Done():
	}
}

// background runs a function that ends soon after s.running does.
func (s *Server) background(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.running.Err() != nil {
		go f() // it only cleans up, and Shutdown may already be waiting
		return
	}
	s.wg.Go(f)
}
