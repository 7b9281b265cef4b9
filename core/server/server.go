package server

import (
	"container/list"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/ticketing-io/ticketing/core/internal/handshakes"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/limits"
)

// Service decides the requests of the connections. The methods of service.Service describe
// the details.
type Service interface {
	// Open starts a session. It may call sink.Leader before it returns. The connection
	// makes no requests before sink.Leader was called.
	Open(sink service.Sink, holder lock.Holder) *service.Session
	// Acquire, Release and Renew may block until Leave is called for the session.
	Acquire(*service.Session, service.Acquire)
	Release(c *service.Session, key string, token uint64)
	Renew(c *service.Session, key string, token uint64, lease time.Duration)
	Cancel(c *service.Session, key string, owner uint64)
	Identify(c *service.Session, name string)
	Abandon(key string, token uint64)
	// Leave may be called from any goroutine, and more than once per session.
	Leave(*service.Session)
	// TokenRevoked says that a session is being closed because its client token was removed.
	TokenRevoked(*service.Session)
}

// Config configures a Server.
type Config struct {
	MaxConnections int         // includes connections in their handshake
	Tokens         []Token     // client tokens; if there are none, only the empty token is valid
	TLS            *tls.Config // nil means plain TCP
	Logger         *slog.Logger
	Observer       Observer // optional
	// Durable means that this is a single server that keeps its locks on disk. Its ready
	// frame tells clients so (docs/internals/PROTOCOL.md, section 1).
	Durable bool
	// ExplainTLS adds what its owner knows to the error of a TLS handshake, for the log. It may be nil.
	ExplainTLS func(error) error
	Gate       Gate // optional
	// Adopt may replace a new connection. A node uses it to move connections to its own poller,
	// which must run until Shutdown has returned. It is optional.
	Adopt func(net.Conn) net.Conn
	// Handshake negotiates TLS with a client. A node uses it to share one limit on handshakes with its HTTP API.
	// By default, the server has a limit of its own.
	Handshake func(ctx context.Context, nc net.Conn, c *tls.Config, hasLeft func() bool) (*tls.Conn, error)
	// Refused is called with the name of a limit each time that refuses a connection or a waiter. It is optional,
	// and must not block.
	Refused func(limit string)
}

// Server accepts and serves connections.
type Server struct {
	service  Service
	extended extendedService // the service, or nil
	created  time.Time
	load     atomic.Int64 // len(conns)
	spares   atomic.Int64 // see census
	max      int
	durable  bool
	tls      *tls.Config
	log      *slog.Logger
	observer Observer
	tokens   atomic.Pointer[tokenSet] // set with mu held
	answered atomic.Uint64            // number of reads after which the reader sent replies

	handshake  handshakes.Func
	explainTLS func(error) error
	refused    func(limit string)
	gate       Gate                    // may be nil
	adopt      func(net.Conn) net.Conn // may be nil

	processors uint64 // that Go uses; see conn.yield

	mu              sync.Mutex
	listeners       map[*net.Listener]struct{} // keys are pointers, because not every listener type is hashable
	conns           map[*conn]struct{}
	displaced       map[*conn]struct{}              // removed from conns to make room, but not closed yet
	unauthenticated list.List                       // *conn values in their handshake, oldest first
	closedTraffic   struct{ received, sent uint64 } // bytes of closed connections
	lastID          uint64                          // ID of the latest connection
	closedConns     ring                            // the latest closed connections
	closedHTTP      ring
	lobby           lobby
	census          census
	absent          absentHolders
	stopping        bool
	stop            chan struct{} // closed when stopping
	wg              sync.WaitGroup
}

// New returns a server that passes all requests to service.
func New(service Service, cfg Config) *Server {
	s := &Server{
		service: service, max: cfg.MaxConnections, durable: cfg.Durable, tls: cfg.TLS,
		log: cfg.Logger, observer: cfg.Observer, explainTLS: cfg.ExplainTLS, gate: cfg.Gate, refused: cfg.Refused,
		adopt:     cfg.Adopt,
		handshake: cfg.Handshake,
		created:   time.Now(),
		lobby:     lobby{wake: make(chan struct{}, 1)},
		absent:    make(absentHolders),
		listeners: make(map[*net.Listener]struct{}),
		conns:     make(map[*conn]struct{}),
		displaced: make(map[*conn]struct{}),
		stop:      make(chan struct{}),

		processors: uint64(runtime.GOMAXPROCS(0)),
	}
	s.extended, _ = service.(extendedService)
	if s.log == nil {
		s.log = slog.New(slog.DiscardHandler)
	}
	if s.observer == nil {
		s.observer = noopObserver{}
	}
	if s.handshake == nil {
		s.handshake = handshakes.New().Handshake
	}
	if s.explainTLS == nil {
		s.explainTLS = func(err error) error { return err }
	}
	if s.refused == nil {
		s.refused = func(string) {}
	}
	s.SetTokens(cfg.Tokens)
	return s
}

// Limits of the delay after a failed accept. Without a delay, a server without free file
// descriptors would use a whole core. A long delay would keep it unreachable after
// descriptors are free again.
const (
	minAcceptDelay = 5 * time.Millisecond
	maxAcceptDelay = time.Second
)

// Serve accepts connections from ln until StopAccepting or Shutdown is called, and then
// returns nil. It retries failed accepts. If the listener was closed by other code, it
// returns an error.
func (s *Server) Serve(ln net.Listener) error {
	if !s.addListener(&ln) {
		ln.Close()
		return nil
	}
	defer s.removeListener(&ln)
	var failures int
	delay := minAcceptDelay
	for {
		nc, err := ln.Accept()
		switch {
		case err == nil:
			if failures > 0 {
				s.log.Info("accepting connections again", "failed_accepts", failures)
			}
			failures, delay = 0, minAcceptDelay
			s.admit(nc)
			continue
		case s.isStopping():
			return nil
		case errors.Is(err, net.ErrClosed):
			return fmt.Errorf("accept on %s: %w", ln.Addr(), err)
		}
		s.observer.AcceptFailed(err)
		if errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) {
			s.refused(limits.OpenFiles)
		}
		if failures++; failures == 1 {
			s.log.Warn("cannot accept new connections; existing connections are not affected",
				"error", err, "max_retry_delay", maxAcceptDelay)
		}
		select {
		case <-time.After(delay):
		case <-s.stop:
		}
		delay = min(2*delay, maxAcceptDelay)
	}
}

// markAuthenticated records that the connection proved token t of the given set. It returns
// displaced if the connection was displaced in the meantime. It returns stale if the set is
// no longer current. The caller must then check the token again, because it may have been
// removed.
func (s *Server) markAuthenticated(c *conn, set *tokenSet, t *clientToken) (displaced, stale bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case c.handshaking == nil:
		return true, false
	case s.tokens.Load() != set:
		return false, true
	}
	s.removeUnauthenticated(c)
	s.lobby.notify()
	c.token = t
	return false, false
}

func (s *Server) removeUnauthenticated(c *conn) {
	if c.handshaking != nil {
		s.unauthenticated.Remove(c.handshaking)
		c.handshaking = nil
	}
}

// unregister removes a connection that has ended.
func (s *Server) unregister(c *conn, reason CloseReason) {
	s.mu.Lock()
	s.removeUnauthenticated(c)
	delete(s.conns, c)
	delete(s.displaced, c)
	s.updateLoad()
	s.lobby.notify()
	s.rememberHolder(c)
	s.addTraffic(c)
	closed := ClosedConnection{c.view(c.token), reason, time.Now(), c.handshakeErr}
	s.mu.Unlock()
	s.Report(closed)
}

func (s *Server) addListener(ln *net.Listener) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopping {
		return false
	}
	s.listeners[ln] = struct{}{}
	return true
}

func (s *Server) removeListener(ln *net.Listener) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.listeners, ln)
}

func (s *Server) isStopping() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stopping
}

// StopAccepting closes the listeners. Existing connections stay open.
func (s *Server) StopAccepting() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.stopping {
		s.stopping = true
		close(s.stop)
	}
	for ln := range s.listeners {
		(*ln).Close()
	}
}

// Shutdown stops accepting, and closes every connection after its queued replies are sent.
// If ctx ends first, Shutdown closes the remaining connections at once and returns the
// error of ctx.
func (s *Server) Shutdown(ctx context.Context) error {
	s.StopAccepting()
	s.each(func(c *conn) { c.endGracefully(ClosedDrain, noReply) })
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.wg.Wait()
	}()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
	}
	s.each(func(c *conn) { c.abort(ClosedDrain) })
	<-done
	return ctx.Err()
}

func (s *Server) each(f func(*conn)) {
	s.mu.Lock()
	conns := slices.AppendSeq(slices.Collect(maps.Keys(s.conns)), maps.Keys(s.displaced))
	s.mu.Unlock()
	for _, c := range conns {
		f(c)
	}
}
