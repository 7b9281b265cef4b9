package admin

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
)

// Limits for each client. They protect the server, because anybody who reaches the address can
// connect. Long-lived requests like the feed set limits of their own.
const (
	headerTimeout          = 5 * time.Second  // to receive the header of a request
	unauthenticatedTimeout = 5 * time.Second  // to receive a whole request without a valid credential
	requestTimeout         = 30 * time.Second // to receive a whole request
	answerTimeout          = 30 * time.Second // to handle a request and send the answer; a scrape takes 10 s at most
	profileTime            = 5 * time.Minute  // to record and send a profile
	idleTimeout            = 2 * time.Minute  // between two requests; longer than the usual scrape interval
	headerMax              = 16 << 10         // bytes
	bodyMax                = 64 << 10         // bytes
	connectionsMax         = 256              // open connections; they share the file descriptors with the lock clients
)

// Config configures a Server.
type Config struct {
	// Metrics handles GET /metrics.
	Metrics http.Handler
	// Ready returns why the node can't serve clients, or nil if it can. It must not block.
	Ready func() error
	// Votes reports whether the node has a vote, for /readyz?voter. It must not block. It may be nil outside a cluster.
	Votes func() bool
	// Caveat returns a problem that /readyz mentions although the node is ready, or "". It may be nil.
	Caveat func() string
	// Access authenticates the requests.
	Access *access.Access
	// Delay is called before Access, and returns when the credentials can decide about a request. It may be nil.
	Delay func(*http.Request)
	// API handles all paths below /api/v1 except the session requests.
	API http.Handler
	// Support handles all paths below /debug/support/, for the role admin; nil if there are none.
	Support http.Handler
	// Files are the files of the console; nil if there are none.
	Files fs.FS
	// Manual handles /manual and all paths below it, for anybody; nil if there is none.
	Manual http.Handler
	// Local means that only this machine can connect. Metrics then need no credential.
	Local bool
	// TLS is nil for plain HTTP.
	TLS    *tls.Config
	Logger *slog.Logger // nil discards the log
}

// Server is the admin server of a node.
type Server struct {
	config Config
	http   http.Server
}

// New returns a server. It accepts no connections before Serve.
func New(c Config) *Server {
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	return &Server{config: c, http: http.Server{
		ReadHeaderTimeout: headerTimeout,
		ReadTimeout:       requestTimeout,
		WriteTimeout:      answerTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    headerMax,
		ErrorLog:          slog.NewLogLogger(c.Logger.Handler(), slog.LevelDebug),
		// WebSockets need HTTP/1.1. With so few clients, HTTP/2 has no benefit for the other
		// requests.
		TLSNextProto: map[string]func(*http.Server, *tls.Conn, http.Handler){},
		ConnContext:  withConn,
		ConnState:    setIdle,
	}}
}

// Serve answers requests until Shutdown is called, and then returns nil. It closes the listener.
// Call it only once.
func (s *Server) Serve(ln net.Listener) error {
	s.http.Handler = s.handler()
	addr := ln.Addr()
	ln = &limitedListener{Listener: ln, max: connectionsMax}
	if s.config.TLS != nil {
		ln = tls.NewListener(ln, s.config.TLS)
	}
	err := s.http.Serve(ln)
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return fmt.Errorf("admin server on %s: %w", addr, err)
}

// Shutdown stops accepting connections and waits for the requests in progress, except WebSockets.
// If ctx ends first, it closes all connections and returns the error of ctx.
func (s *Server) Shutdown(ctx context.Context) error {
	if err := s.http.Shutdown(ctx); err != nil {
		return errors.Join(fmt.Errorf("stop the admin server: %w", err), s.http.Close())
	}
	return nil
}

// extend sets the deadlines of a request to the given time from now.
func extend(w http.ResponseWriter, by time.Duration) error {
	c, until := http.NewResponseController(w), time.Now().Add(by)
	return errors.Join(c.SetReadDeadline(until), c.SetWriteDeadline(until))
}
