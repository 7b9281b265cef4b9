package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/ticketing-io/ticketing/core/server"
)

// Connections counts the connections of both client ports.
type Connections struct {
	accepted, failed prometheus.Counter
	closed           map[server.CloseReason]prometheus.Counter
	handshakes       map[server.CloseReason]prometheus.Counter // only handshakeFailures
	http             httpAPI
}

// handshakeFailures are the close reasons that occur only during the handshake.
var handshakeFailures = []server.CloseReason{
	server.ClosedAuth, server.ClosedHandshake, server.ClosedHandshakeTimeout, server.ClosedTLS, server.ClosedDisplaced,
}

func newConnections(f factory) *Connections {
	c := &Connections{
		http: newHTTPAPI(f),
		accepted: f.counter("ticketing_connections_accepted_total",
			"Total number of accepted client connections, counted before the handshake."),
		failed: f.counter("ticketing_accept_failures_total",
			"Total number of connections that the server failed to accept, for example because it had run out of file descriptors."),
		closed:     map[server.CloseReason]prometheus.Counter{},
		handshakes: map[server.CloseReason]prometheus.Counter{},
	}
	closed := f.counters("ticketing_connections_closed_total", "Total number of closed client connections by reason.", "reason")
	for _, reason := range server.CloseReasons() {
		c.closed[reason] = closed.WithLabelValues(string(reason))
	}
	failures := f.counters("ticketing_handshake_failures_total",
		"Total number of client connections closed during the handshake by reason. Included in ticketing_connections_closed_total.", "reason")
	for _, reason := range handshakeFailures {
		c.handshakes[reason] = failures.WithLabelValues(string(reason))
	}
	return c
}

// ConnectionOpened counts an accepted connection.
func (c *Connections) ConnectionOpened() { c.accepted.Inc() }

// ConnectionClosed counts a closed connection.
func (c *Connections) ConnectionClosed(reason server.CloseReason, _ time.Duration) {
	if n := c.closed[reason]; n != nil {
		n.Inc()
	}
	if n := c.handshakes[reason]; n != nil {
		n.Inc()
	}
}

// AcceptFailed counts a failed accept.
func (c *Connections) AcceptFailed(error) { c.failed.Inc() }
