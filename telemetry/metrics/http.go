package metrics

import "github.com/prometheus/client_golang/prometheus"

// httpAPI has the metrics that only the HTTP API has. Its locks count like all others.
type httpAPI struct {
	requests    *prometheus.CounterVec
	succeeded   map[string]prometheus.Counter // the requests with the code ok, by operation; cheaper to find than by labels
	forwarded   prometheus.Counter
	handshakes  prometheus.Counter
	open, limit prometheus.Gauge
}

func newHTTPAPI(f factory) httpAPI {
	h := httpAPI{
		requests: f.counters("ticketing_http_requests_total",
			"Total number of requests that this node's HTTP API for locks has answered, by operation and result code. "+
				"Each lock in a batch counts as a request.", "operation", "code"),
		forwarded: f.counter("ticketing_http_forwarded_total", "Total number of HTTP requests that this node forwarded to the leader."),
		handshakes: f.counter("ticketing_http_handshake_failures_total",
			"Total number of failed TLS handshakes on the HTTP API for locks. Excludes health checks."),
		open: f.gauge("ticketing_http_connections", "Number of open connections to the HTTP API for locks."),
		limit: f.gauge("ticketing_http_connections_limit",
			"Maximum number of connections to the HTTP API for locks, or 0 if it is off."),
	}
	h.succeeded = map[string]prometheus.Counter{}
	for _, operation := range []string{"acquire", "renew", "release", "cancel", "holders", "ready"} {
		h.succeeded[operation] = h.requests.WithLabelValues(operation, "ok")
	}
	h.requests.WithLabelValues("other", "not_found")
	return h
}

// HTTPAnswered counts an answer of the HTTP API.
func (c *Connections) HTTPAnswered(operation, code string, forwarded bool) {
	requests := c.http.succeeded[operation]
	if code != "ok" || requests == nil {
		requests = c.http.requests.WithLabelValues(operation, code)
	}
	requests.Inc()
	if forwarded {
		c.http.forwarded.Inc()
	}
}

// HTTPConnections records the number of connections to the HTTP API.
func (c *Connections) HTTPConnections(open, limit int) {
	c.http.open.Set(float64(open))
	c.http.limit.Set(float64(limit))
}

// HTTPHandshakeFailed counts a failed TLS handshake on the HTTP API.
func (c *Connections) HTTPHandshakeFailed() { c.http.handshakes.Inc() }
