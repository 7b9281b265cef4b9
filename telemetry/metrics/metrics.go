package metrics

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"

	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/stuck"
)

const (
	// scrapesMax is how many scrapes are answered at once. Two Prometheus servers and a person
	// need three. Further scrapes are rejected with status 503.
	scrapesMax = 4
	// scrapeTimeout bounds one scrape. It is also Prometheus' default.
	scrapeTimeout = 10 * time.Second
)

// Config configures the metrics of a node.
type Config struct {
	// Clustered enables the Raft metrics. It is also true for a durable single server, which is a
	// cluster of one.
	Clustered bool
	// Version and Revision identify the program.
	Version, Revision string
	// NodeID is empty outside a cluster.
	NodeID string
	// Logger logs failed scrapes. It may be nil.
	Logger *slog.Logger
}

// Metrics has the metrics of one node.
type Metrics struct {
	*Locks
	*Connections
	*Raft // nil on a plain single server

	registry *prometheus.Registry
	log      *slog.Logger
	sources  atomic.Pointer[Sources]
}

// Sources has the functions from which a scrape reads the current state. Each is called once per
// scrape, from any goroutine, and must not block. Without a function, its metrics are 0.
type Sources struct {
	Service func() service.Stats
	// LongestHeld returns up to most keys, the longest held first.
	LongestHeld func(most int) []service.Key
	Server      func() server.Stats
	Replica     func() replica.Stats // only if Clustered
	// Ready returns why the node is not ready, or nil if it is.
	Ready        func() error
	Tracing      func() Tracing
	Certificates func() []Certificate
	Jobs         func() Jobs
	ConfigHash   func() string
	ConsoleURL   func() string            // where people open this node's console, without a final slash
	Disagreeing  func() int               // members with other credentials
	Refusals     func() map[string]uint64 // totals by limit
	Namespaces   func() []service.NamespaceUse
	LongestWaits func() map[string]time.Duration // without standbys, by prefix
	Stuck        func() stuck.Report
	// OutOfService makes a scrape leave out the gauges of locks, waiters and jobs, which are unknown then.
	OutOfService func() bool
	// DiskSpace returns the free bytes for the node's data, and whether the node warns about them.
	DiskSpace func() (free int64, low, known bool)
}

// knowsLocks reports whether the gauges of locks, waiters and jobs would be true.
func (m *Metrics) knowsLocks() bool {
	outOfService := m.sources.Load().OutOfService
	return outOfService == nil || !outOfService()
}

// Tracing has the totals of the tracer since the start.
type Tracing struct {
	Sampled, Slow, Unknown, Linked uint64 // recorded traces by reason
	Failed                         uint64 // recorded runs and acquires that did not succeed
	Expired, Lost                  uint64 // recorded expiries that nothing else had sampled, and lost locks
	DroppedTraces                  uint64 // dropped before they were recorded
	DroppedSpans                   uint64 // not sent to the collector
	ExportFailures                 uint64 // batches that could not be exported
	Caller, Limited                uint64 // sampled by the caller: within the rate limit, and beyond it
}

// Certificate is a configured certificate.
type Certificate struct {
	Use                 string // "client_listener", "cluster" or "admin"; with the suffix "_ca" for a CA
	NotBefore, NotAfter time.Time
}

// New returns the metrics of a node, all 0.
func New(c Config) *Metrics {
	m := &Metrics{registry: prometheus.NewRegistry(), log: c.Logger}
	if m.log == nil {
		m.log = slog.New(slog.DiscardHandler)
	}
	m.sources.Store(&Sources{})
	f := factory{m.registry}
	m.Locks, m.Connections = newLocks(f), newConnections(f)
	m.registry.MustRegister(
		collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
		newServiceState(m), newServerState(m), newNodeState(m, c), newNamespaceState(m), newJobState(m),
	)
	if c.Clustered {
		m.Raft = newRaft(f)
		m.registry.MustRegister(newRaftState(m))
	}
	return m
}

// Watch sets the sources that scrapes read.
func (m *Metrics) Watch(s Sources) { m.sources.Store(&s) }

// Gather implements prometheus.Gatherer.
func (m *Metrics) Gather() ([]*dto.MetricFamily, error) {
	m.Flush()
	return m.registry.Gather()
}

// Handler returns the handler for scrapes. It supports OpenMetrics, the Prometheus text format,
// and protobuf, the only format with native histograms.
//
// With the parameter histograms=classic, it avoids protobuf. A Prometheus that receives native
// histograms drops the classic buckets, and the setting that keeps them depends on its version.
func (m *Metrics) Handler() http.Handler {
	scrape := promhttp.HandlerFor(m, promhttp.HandlerOpts{
		Registry:            m.registry,
		ErrorLog:            scrapeLog{m.log},
		ErrorHandling:       promhttp.ContinueOnError, // return the other metrics
		EnableOpenMetrics:   true,
		MaxRequestsInFlight: scrapesMax,
		Timeout:             scrapeTimeout,
	})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("histograms") == "classic" && strings.Contains(r.Header.Get("Accept"), "protobuf") {
			r = r.Clone(r.Context())
			r.Header.Set("Accept", "application/openmetrics-text;version=1.0.0")
		}
		scrape.ServeHTTP(w, r)
	})
}

// scrapeLog logs the errors of scrapes.
type scrapeLog struct{ log *slog.Logger }

// Println ignores that a request has ended, which promhttp reports once for each remaining metric.
func (l scrapeLog) Println(parts ...any) {
	for _, part := range parts {
		if err, _ := part.(error); errors.Is(err, context.Canceled) || errors.Is(err, http.ErrHandlerTimeout) {
			return
		}
	}
	l.log.Error(strings.TrimSpace(fmt.Sprintln(parts...)))
}
