package node

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"slices"
	"sync"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/httpapi"
	"github.com/ticketing-io/ticketing/core/internal/handshakes"
	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/server"
)

// listenHTTP opens the port of the HTTP API, if that is on.
func (n *Node) listenHTTP(ctx context.Context, cfg *config.Config) (err error) {
	if cfg.HTTP.Listen == "" {
		return nil
	}
	n.httpListener, err = server.Listen(ctx, cfg.HTTP.Listen)
	if err != nil && cfg.HTTPIsOptional() {
		n.log.Warn("cannot serve the HTTP API, which Python, Java and Node.js need; "+
			"choose another port with --http-listen", "error", err)
		return nil
	}
	return err
}

// startHTTP starts the HTTP API. A cluster node without a port for it still answers what the others forward.
func (n *Node) startHTTP(cfg config.Config, o Options, listenerTLS *tls.Config, adopt func(net.Conn) net.Conn, handshake handshakes.Func) {
	c := httpapi.Config{
		Service: n.service, Node: n, Durable: n.cluster != nil, Tokens: tokens(cfg), TLS: n.reloadable(listenerTLS),
		MaxConnections: cfg.HTTP.MaxConnections, Logger: n.log, Gate: o.Credentials, Refused: n.refusals.Note, Adopt: adopt,
		Report: n.reportHTTP, Handshake: handshake, Observer: o.HTTP,
	}
	if cfg.Clustered() {
		c.Cluster = n.cluster
	}
	n.http = httpapi.New(c)
	if cfg.Clustered() {
		n.http.ServeNodes(n.cluster.link.Locks())
	}
	listener := n.httpListener
	if listener == nil {
		return
	}
	if cfg.Durable() && !cfg.Clustered() {
		listener = startingListener{listener, sync.OnceFunc(n.awaitStart)}
	}
	n.http.Serve(listener, func(err error) { n.fail(fmt.Errorf("HTTP API: %w", err)) })
}

// reportHTTP lists and logs a connection of the HTTP API like those of the lock port.
func (n *Node) reportHTTP(c server.ClosedConnection) {
	if c.TLS && c.Err != nil {
		c.Err = n.explainTLS(c.Err)
	}
	n.server.Report(c)
}

// HTTPAddr returns the address of the HTTP API, or nil if it is off.
func (n *Node) HTTPAddr() net.Addr {
	if n.httpListener == nil {
		return nil
	}
	return n.httpListener.Addr()
}

// Leader implements httpapi.Cluster.
func (c *cluster) Leader() httpapi.Leader {
	st := c.replica.Status()
	return httpapi.Leader{ID: st.Leader.ID, Addr: st.Leader.Raft, Self: st.Role == replica.Leader, Term: st.Term}
}

// LeaderChanged implements httpapi.Cluster.
func (c *cluster) LeaderChanged() <-chan struct{} { return c.replica.LeaderChanged() }

// Dial implements httpapi.Cluster.
func (c *cluster) Dial(ctx context.Context, to httpapi.Leader) (net.Conn, error) {
	return c.link.Dial(ctx, link.Locks, to.Addr, to.ID)
}

// Clients is the Server, but its open connections include those of the HTTP API.
type Clients struct {
	*server.Server
	http  *httpapi.Server
	limit int
}

// Clients returns the connections of both ports for clients.
func (n *Node) Clients() Clients { return Clients{n.server, n.http, n.connectionLimit()} }

func (n *Node) connectionLimit() int {
	cfg := n.config.Load()
	if n.httpListener == nil {
		return cfg.MaxConnections
	}
	return cfg.MaxConnections + cfg.HTTP.MaxConnections
}

// ConnectionLimit returns the sum of the limits of both ports.
func (c Clients) ConnectionLimit() int { return c.limit }

// OpenConnections returns the open connections, oldest first.
func (c Clients) OpenConnections() []server.Connection {
	all := append(c.Server.OpenConnections(), c.http.OpenConnections()...)
	slices.SortStableFunc(all, func(a, b server.Connection) int { return a.Since.Compare(b.Since) })
	return all
}

// CloseConnection ends a connection. It returns false if that doesn't exist or is already ending.
func (c Clients) CloseConnection(id uint64) bool {
	return c.Server.CloseConnection(id) || c.http.CloseConnection(id)
}
