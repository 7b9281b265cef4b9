// Package node assembles the core packages into a working lock server according to its configuration, and starts and stops them
// in the right order. cmd/internal/instance adds the console and the telemetry. Start reading at Start.
package node

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/facts"
	"github.com/ticketing-io/ticketing/core/httpapi"
	"github.com/ticketing-io/ticketing/core/internal/handshakes"
	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/base/limits"
)

var _ replica.Settler = (*service.Service)(nil)

// Options has the parts of a node that don't come from its configuration.
type Options struct {
	// Version is that of the program, for the other nodes.
	Version string
	// Logger may be nil.
	Logger *slog.Logger
	// Level is the Logger's level, which Reload sets. It may be nil.
	Level *slog.LevelVar
	// Service, Server, HTTP and Replica receive events for metrics and traces. They may be nil.
	Service service.Observer
	Server  server.Observer
	HTTP    httpapi.Observer
	Replica replica.Observer
	// Profile is service.Config.Profile.
	Profile bool
	// Signs may be nil.
	Signs *Signs
	// Credentials may be nil.
	Credentials Credentials
}

// Signs reads and leaves the signs, outside the data directory, that a node has served.
type Signs struct {
	// EarlierLife is replica.Options.EarlierLife.
	EarlierLife func() string
	// HasServed is replica.Options.HasServed.
	HasServed func() bool
	// Marker is replica.Options.Marker.
	Marker replica.Notes
	// Serving is called before a node with a data directory opens its client port. It may be nil.
	Serving func()
}

// Node is one running server.
type Node struct {
	log      *slog.Logger
	level    *slog.LevelVar
	config   atomic.Pointer[config.Config]
	tls      atomic.Pointer[tls.Config]
	server   *server.Server
	service  *service.Service
	cluster  *cluster // nil if locks are only in memory
	served   chan error
	snapshot chan struct{} // semaphore: one snapshot at a time
	draining atomic.Bool
	drained  chan struct{} // closed when Drain is done
	closing  sync.Once
	closed   chan struct{} // closed when Close begins
	closeErr error

	lost     lostGrants
	refusals *limits.Record

	http         *httpapi.Server
	httpListener net.Listener // nil if the HTTP API is off

	reloading    sync.Mutex
	reloadFailed atomic.Bool
	facts        atomic.Pointer[facts.Facts]
	namespaces   atomic.Value // see namespaceDigest

	mu       sync.Mutex
	listener net.Listener // nil until the client port is open
}

// Start starts a node with a validated configuration.
//
// A server with its locks in memory accepts connections when Start returns. A durable one
// does so when it serves, and a cluster node when it serves or knows the leader
// (docs/internals/PROTOCOL.md, section 1).
//
// Start fails if a port or the data directory can't be used. Then it leaves nothing running.
func Start(ctx context.Context, cfg config.Config, o Options) (*Node, error) {
	n := &Node{
		refusals: new(limits.Record),
		log:      o.Logger, level: o.Level, served: make(chan error, 2), snapshot: make(chan struct{}, 1),
		drained: make(chan struct{}), closed: make(chan struct{}),
	}
	if n.log == nil {
		n.log = slog.New(slog.DiscardHandler)
	}
	n.lost.log = n.log
	if o.Signs == nil {
		o.Signs = &Signs{}
	}
	listenerTLS, err := cfg.ListenerTLS()
	if err != nil {
		return nil, err
	}
	n.config.Store(&cfg)
	listener, err := listenOrCheck(ctx, &cfg)
	if err != nil {
		return nil, err
	}
	err = n.listenHTTP(ctx, &cfg)
	if err == nil {
		withoutPlace := 2 * cfg.MaxConnections / wire.UnauthenticatedShare // they wait for one, or have just lost it
		raiseFileLimit(n.connectionLimit()+withoutPlace, n.log)
		err = n.startService(ctx, cfg, o)
	}
	if err != nil {
		for _, l := range []net.Listener{listener, n.httpListener} {
			if l != nil {
				l.Close()
			}
		}
		return nil, err
	}
	n.setNamespaces(&cfg)
	var adopt func(net.Conn) net.Conn // without a commit to wait for, Go's poller is faster
	if n.cluster != nil && n.cluster.poller != nil {
		adopt = n.cluster.poller.Adopt
	}
	handshake := handshakes.New().Handshake // one limit for both ports
	n.server = server.New(n.service, server.Config{
		MaxConnections: cfg.MaxConnections,
		Tokens:         tokens(cfg),
		TLS:            n.reloadable(listenerTLS),
		Logger:         n.log,
		Observer:       o.Server,
		Durable:        cfg.Durable(),
		Gate:           o.Credentials,
		Adopt:          adopt,
		Handshake:      handshake,
		Refused:        n.refusals.Note,
		ExplainTLS:     n.explainTLS,
	})
	n.startHTTP(cfg, o, listenerTLS, adopt, handshake)
	if n.cluster != nil {
		n.cluster.start(n.service)
		go n.serveWhenReady(cfg.Listen, o.Signs.Serving)
		return n, nil
	}
	n.serve(listener)
	n.log.Info("locks are kept in memory and are lost on restart; to keep them, start the server without --in-memory")
	return n, nil
}

// listenOrCheck opens the client port of a server in memory. Any other server listens once it is ready, so it gets no
// listener yet, but an error if its address can't be used.
func listenOrCheck(ctx context.Context, cfg *config.Config) (net.Listener, error) {
	if cfg.Clustered() || cfg.Durable() {
		return nil, server.CheckAddress(ctx, cfg.Listen)
	}
	return server.Listen(ctx, cfg.Listen)
}

func (n *Node) explainTLS(err error) error { return certs.Explain(err, certs.Served(n.tls.Load())) }

// startService creates the service, and the cluster unless locks are only in memory.
func (n *Node) startService(ctx context.Context, cfg config.Config, o Options) error {
	sc := service.Config{Limits: service.DefaultLimits(), Observer: o.Service, Profile: o.Profile, Losses: &n.lost, Overload: overload{n}}
	sc.Limits.WaitersPerKey, sc.Limits.Waiters = cfg.MaxWaiters, cfg.MaxTotalWaiters
	if !cfg.Clustered() && !cfg.Durable() {
		n.service = service.New(local.New(uint64(time.Now().UnixMicro())), sc)
		return nil
	}
	c, err := newCluster(ctx, cfg, n.log, n.fail, o)
	if err != nil {
		return err
	}
	sc.Limits.Keys, sc.Clustered = wire.MaxKeysCluster, true
	n.cluster, c.namespaces, c.reloadFailed = c, n.namespaceDigest, n.reloadFailed.Load
	c.facts, c.lostGrants, c.limitsReached = n.facts.Load, n.lost.recent, n.refusals.Reached
	n.service = service.New(c.replica, sc)
	return nil
}

// serve accepts clients in the background.
func (n *Node) serve(listener net.Listener) {
	n.mu.Lock()
	n.listener = listener
	n.mu.Unlock()
	cfg := n.config.Load()
	attrs := []any{"listen", listener.Addr().String(), "tls", n.tls.Load() != nil,
		"client_tokens", len(cfg.ClientTokens), "max_connections", cfg.MaxConnections}
	if addr := n.HTTPAddr(); addr != nil {
		attrs = append(attrs, "http", addr.String())
	}
	n.log.Info("serving", attrs...)
	go func() {
		err := n.server.Serve(listener)
		if err == nil {
			<-n.closed // after a drain, the node still runs until Close
		}
		n.served <- err
	}()
}

// serveWhenReady opens the client port when the node serves or knows the leader.
func (n *Node) serveWhenReady(listen string, serving func()) {
	if !n.cluster.awaitReady() || n.Draining() {
		return
	}
	if serving != nil {
		serving()
	}
	listener, err := server.Listen(n.cluster.ctx, listen)
	if err != nil {
		n.fail(err)
		return
	}
	n.serve(listener)
	if n.cluster.single {
		n.log.Info("locks are stored on disk and survive a restart", "data_dir", n.config.Load().DataDir, "locks", n.service.Stats().Held)
	}
}

// fail reports on Served that the node can't continue.
func (n *Node) fail(err error) {
	select {
	case n.served <- err:
	default: // an error was reported before
	}
}

func tokens(cfg config.Config) []server.Token {
	list := make([]server.Token, 0, len(cfg.ClientTokens))
	for _, t := range cfg.ClientTokens {
		list = append(list, server.Token{Name: t.Name(), Secret: t.Secret()})
	}
	return list
}

// reloadable returns a configuration with which new connections use the certificates of
// the last Reload.
func (n *Node) reloadable(c *tls.Config) *tls.Config {
	if c == nil {
		return nil
	}
	n.tls.Store(c)
	return &tls.Config{
		MinVersion:         c.MinVersion,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return n.tls.Load(), nil },
	}
}

// Addr returns the address of the client port, or nil while it isn't open yet.
func (n *Node) Addr() net.Addr {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.listener == nil {
		return nil
	}
	return n.listener.Addr()
}

// ServiceStats returns the figures about locks and requests.
func (n *Node) ServiceStats() service.Stats { return n.service.Stats() }

// ServerStats returns the figures about connections.
func (n *Node) ServerStats() server.Stats { return n.server.Stats() }

// overload is the node's service.OverloadObserver.
type overload struct{ node *Node }

func (o overload) Refused(limit string) { o.node.refusals.Note(limit) }

func (o overload) Dropped(key string) {
	o.node.log.Warn("the room for watched jobs is full, so a job that has been late for 30 days was forgotten", "key", key)
}

// Refusals returns how often each limit has refused work since the start.
func (n *Node) Refusals() map[string]uint64 { return n.refusals.Totals() }

// ReplicaStats returns the figures about raft. They are zero if locks are only in memory.
func (n *Node) ReplicaStats() replica.Stats {
	if n.cluster == nil {
		return replica.Stats{}
	}
	return n.cluster.replica.Stats()
}

// Ready returns nil if clients can connect and the node serves or knows the leader.
// Otherwise it returns the reason, for example ErrDraining.
func (n *Node) Ready() error {
	if n.Draining() {
		return ErrDraining
	}
	if n.cluster == nil {
		return nil
	}
	if err := n.cluster.ready(); err != nil {
		return err
	}
	if n.Addr() == nil {
		return errNotListening
	}
	return nil
}

// Opened reports whether the node's data is open. A cluster's node can wait for the others then.
func (n *Node) Opened() bool { return n.cluster == nil || n.cluster.replica.Opened() }

// Opening returns a number that changes while the node gets on with opening its data. ok is false if an
// attempt has failed: further attempts repeat its work, which doesn't count as progress.
func (n *Node) Opening() (progress uint64, ok bool) {
	if n.cluster == nil {
		return 0, true
	}
	st := n.cluster.replica.Status()
	return st.Progress, st.Role != replica.Stopped
}

// errNotListening is returned shortly before serveWhenReady opens the client port.
var errNotListening = errors.New("the client port is not open yet")

// SetReloadFailed records whether the last reload has failed, for State and the other members. Most
// failures occur before Reload, when the files are read.
func (n *Node) SetReloadFailed(failed bool) { n.reloadFailed.Store(failed) }

// SetFacts publishes what the node tells about its files, in State and to the other members.
func (n *Node) SetFacts(f *facts.Facts) { n.facts.Store(f) }

// Reload applies new client tokens, namespaces, certificates and the log level. It closes only the
// sessions whose client token was removed. Other changed settings need a restart, so it
// logs their names. If it returns an error, nothing has changed.
func (n *Node) Reload(cfg config.Config) error {
	n.reloading.Lock()
	defer n.reloading.Unlock()
	c, err := cfg.ListenerTLS()
	if err != nil {
		return fmt.Errorf("reload: %w", err)
	}
	if n.cluster != nil {
		if err := n.cluster.reload(cfg); err != nil {
			return fmt.Errorf("reload: %w", err)
		}
	}
	if names := config.NeedRestart(*n.config.Load(), cfg); len(names) > 0 {
		n.log.Warn("some changed settings take effect only after a restart", "settings", strings.Join(names, ", "))
	}
	n.setNamespaces(&cfg) // first, so that a new token never meets the old rules
	ended := n.server.SetTokens(tokens(cfg))
	n.http.SetTokens(tokens(cfg))
	if c != nil && n.tls.Load() != nil {
		n.tls.Store(c)
	}
	if n.level != nil {
		n.level.Set(cfg.LogLevel)
	}
	n.log.Info("configuration reloaded", "client_tokens", len(cfg.ClientTokens), "sessions_closed", ended, "log_level", cfg.LogLevel)
	return nil
}

// Served returns a channel that receives a value when the node no longer serves clients:
// nil after Close, and otherwise the error that stopped it.
func (n *Node) Served() <-chan error { return n.served }

// Close drains the node, unless Drain was called before. Then it closes each connection
// when its replies are sent, and leaves the cluster. If ctx ends first, Close cuts the
// remaining connections and returns an error. A second call waits for the first one and
// returns the same result.
func (n *Node) Close(ctx context.Context) error {
	n.closing.Do(func() {
		close(n.closed)
		n.closeErr = n.close(ctx)
	})
	return n.closeErr
}

func (n *Node) close(ctx context.Context) error {
	start := time.Now()
	n.log.Info("stopping", "connections", n.server.Connections())
	n.Drain(ctx)
	err := errors.Join(n.server.Shutdown(ctx), n.http.Shutdown(ctx))
	if err != nil {
		err = fmt.Errorf("connections closed before all responses were sent: %w", err)
	}
	held := n.service.Stats().Held
	if n.cluster == nil {
		n.service.Close()
		n.log.Info("stopped", "duration", time.Since(start).Round(time.Millisecond), "locks_lost", held)
		return err
	}
	n.cluster.awaitSuccession(ctx, start)
	err = errors.Join(err, n.cluster.close(ctx))
	n.service.Close()
	n.log.Info("stopped", "duration", time.Since(start).Round(time.Millisecond))
	return err
}
