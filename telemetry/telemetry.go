// Package telemetry provides a node's metrics and traces. The core packages report their events through observer interfaces,
// which Telemetry implements, so they don't have to import this package. Start reading at Setup.
package telemetry

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strconv"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/config/outbound"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/telemetry/logs"
	"github.com/ticketing-io/ticketing/telemetry/metrics"
	"github.com/ticketing-io/ticketing/telemetry/trace"
)

// Config configures the telemetry of a node.
type Config struct {
	// Node is the node's validated configuration.
	Node config.Config
	// Version and Revision identify the program.
	Version, Revision string
	// Env looks up an environment variable. The standard OTEL_* variables control tracing.
	Env func(string) (string, bool)
	// Console receives the traces if OTEL_TRACES_EXPORTER includes "console". It may be nil.
	Console io.Writer
	// Network has the CAs and the proxy for the collector. If it is nil, the system's apply.
	Network *outbound.Current
	// Logger may be nil.
	Logger *slog.Logger
}

// Telemetry has the metrics and traces of one node. Nodes in the same process share nothing.
type Telemetry struct {
	metrics *metrics.Metrics
	tracer  *trace.Tracer // nil when tracing is off
	gates   *logs.Gates
	denials *logs.Denials
	runs    *logs.Runs
	losses  *logs.Losses
}

// Setup starts a node's telemetry. The caller must call Shutdown.
//
// It does not connect to the collector, so an unreachable collector does not delay the start. For
// an invalid OTEL_* variable, it logs a warning and uses the default, as OpenTelemetry specifies.
func Setup(ctx context.Context, c Config) (*Telemetry, error) {
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	t := &Telemetry{metrics: metrics.New(metrics.Config{
		Clustered: c.Node.Clustered() || c.Node.Durable(), Version: c.Version, Revision: c.Revision, NodeID: c.Node.Cluster.NodeID, Logger: c.Logger,
	})}
	settings, err := trace.ReadSettings(c.Env, c.Node.Trace.Sample)
	if err != nil {
		c.Logger.Warn("invalid OpenTelemetry variable: using its default", "error", err)
	}
	if settings.Disabled {
		t.startLogs(&c)
		return t, nil
	}
	var exporter *trace.Exporter
	if settings.Protocol != "" {
		setSDKLogger(c.Logger)
		network := cmp.Or(c.Network, new(outbound.Current))
		exporter, err = trace.NewExporter(ctx, network, settings.Protocol, settings.Batches, serviceOf(&c), c.Logger)
		if err != nil {
			return nil, err
		}
		c.Logger.Info("exporting traces to a collector", "protocol", settings.Protocol, "sample_ratio", settings.Sample)
	}
	t.startLogs(&c)
	var console io.Writer
	if settings.Console {
		console = c.Console
	}
	t.tracer = trace.New(trace.Config{
		Sample: settings.Sample, Callers: settings.Callers, Slow: c.Node.Trace.Slow, HashKeys: c.Node.Trace.HashKeys,
		Address: address(c.Node), HTTPPort: httpPort(c.Node),
		Node: c.Node.Cluster.NodeID, Salt: salt(c.Node), Exporter: exporter, Console: console, Logger: c.Logger,
	})
	return t, nil
}

func (t *Telemetry) startLogs(c *Config) {
	log := c.Logger
	t.gates, t.denials, t.runs = logs.NewGates(log), logs.NewDenials(log), logs.NewRuns(log)
	keyName := func(key string) string { return key }
	if c.Node.Trace.HashKeys { // a line with a trace ID would reveal the key of that trace
		keyName = trace.KeyHash
	}
	t.losses = logs.NewLosses(log, keyName)
}

// httpPort returns the configured port of the HTTP API, or 0.
func httpPort(c config.Config) int {
	_, port, _ := net.SplitHostPort(c.HTTP.Listen)
	number, _ := strconv.Atoi(port)
	return number
}

// address returns the address that clients use for this node, or "" if it listens on all interfaces and names none.
func address(c config.Config) string {
	if c.Advertise != "" {
		return c.Advertise
	}
	for _, m := range c.Cluster.Members {
		if m.ID == c.Cluster.NodeID {
			return m.Client
		}
	}
	host, port, _ := net.SplitHostPort(c.Listen)
	if host == "" || port == "0" || net.ParseIP(host).IsUnspecified() {
		return ""
	}
	return c.Listen
}

// salt returns the text that distinguishes this cluster's trace IDs from those of others. It is
// the same on all nodes of a cluster. A single server gets a random one, because servers that
// start in the same second grant the same tokens.
func salt(c config.Config) (text string) {
	if len(c.Cluster.Members) == 0 {
		return rand.Text()
	}
	for _, m := range c.Cluster.Members {
		text += m.ID + "=" + m.Raft + ","
	}
	return text
}

// Watch sets the sources that scrapes read. It sets s.Tracing itself.
func (t *Telemetry) Watch(s metrics.Sources) {
	s.Tracing = t.tracing
	t.metrics.Watch(s)
}

func (t *Telemetry) tracing() metrics.Tracing {
	exporter := t.tracer.Exporter()
	return metrics.Tracing{
		Sampled: t.tracer.Recorded(trace.ReasonRatio), Slow: t.tracer.Recorded(trace.ReasonSlow),
		Unknown: t.tracer.Recorded(trace.ReasonUnknown), Linked: t.tracer.Recorded(trace.ReasonLinked),
		Caller: t.tracer.Recorded(trace.ReasonCaller), Failed: t.tracer.Recorded(trace.ReasonFailed), Limited: t.tracer.Limited(),
		Expired: t.tracer.Recorded(trace.ReasonExpired), Lost: t.tracer.Recorded(trace.ReasonLost),
		DroppedTraces: t.tracer.Dropped(), DroppedSpans: exporter.Lost(), ExportFailures: exporter.Failures(),
	}
}

// ExportFailure says why the last traces didn't reach the collector, or returns "".
func (t *Telemetry) ExportFailure() string { return t.tracer.Exporter().LastFailure() }

// Metrics returns the handler for scrapes.
func (t *Telemetry) Metrics() http.Handler { return t.metrics.Handler() }

// Counts returns the totals since the start.
func (t *Telemetry) Counts() metrics.Counts { return t.metrics.Counts() }

// NamespaceCounts returns the totals of all current namespaces, in their order.
func (t *Telemetry) NamespaceCounts(current []service.NamespaceUse) []metrics.NamespaceCounts {
	return t.metrics.NamespaceCounts(current)
}

// Traces returns the recent traces in memory, or nil if tracing is disabled.
func (t *Telemetry) Traces() *trace.Ring { return t.tracer.Ring() }

// Service returns the observer for core/service.
func (t *Telemetry) Service() service.Observer { return serviceObserver{Telemetry: t} }

// Acquire counts an acquire and may record its trace. It is the observer's AcquireDecided, but also returns the ID of
// that trace, or "".
func (t *Telemetry) Acquire(e *service.AcquireEvent) (traceID string, answered func()) {
	id, answered := t.tracer.Acquire(e)
	t.metrics.Acquire(e, id)
	return trace.Text(id), answered
}

// Release is like Acquire, for a release. It returns only the trace of a run that failed.
func (t *Telemetry) Release(e *service.ReleaseEvent) (traceID string) {
	t.metrics.Release(e)
	t.reportLoss(e.Late)
	return trace.Text(t.tracer.Released(e))
}

// reportLoss traces and logs a lost lock, if a request has revealed one. late may be nil.
func (t *Telemetry) reportLoss(late *service.LateRequest) {
	if late.LostLock() {
		id := t.tracer.Lost(late)
		t.losses.Lost(late, trace.Text(id))
		return
	}
	// A late renewal, or the end of a job's run, can reveal a loss before the release brings its reason.
	explainsEarlierLoss := late != nil && late.Loss != 0 && !late.GaveUp
	if explainsEarlierLoss {
		t.losses.Lost(late, "")
	}
}

// Expiry counts, traces and logs an expired lease. It returns the ID of its trace, or "".
func (t *Telemetry) Expiry(e *service.LeaseEvent) (traceID string) {
	t.metrics.LeaseEnded(e)
	traceID = trace.Text(t.tracer.Expired(e))
	t.losses.Expired(e, traceID)
	return traceID
}

// Run counts the end of a run, logs a failure, and may record its trace. It returns the ID of that trace, or "".
func (t *Telemetry) Run(e *service.RunEvent) (traceID string) {
	traceID = trace.Text(t.tracer.RunEnded(e))
	t.metrics.RunEnded(e)
	t.runs.Ended(e, traceID)
	return traceID
}

// Connections returns the metrics of both client ports.
func (t *Telemetry) Connections() *metrics.Connections { return t.metrics.Connections }

// Replica returns the observer for core/replica, or nil on a plain single server.
func (t *Telemetry) Replica() replica.Observer {
	if t.metrics.Raft == nil {
		return nil
	}
	return t.metrics.Raft
}

// Shutdown exports the remaining traces. It returns an error if the context ends first.
func (t *Telemetry) Shutdown(ctx context.Context) error {
	t.gates.Close()
	t.denials.Close()
	t.runs.Close()
	t.losses.Close()
	if err := t.tracer.Close(ctx); err != nil {
		return errors.Join(errors.New("shut down telemetry: some traces were not exported"), err)
	}
	return nil
}

// serviceObserver passes the events of the service to the metrics and the tracer.
type serviceObserver struct {
	service.NopObserver
	*Telemetry
}

// AcquireDecided counts an acquire and may record its trace.
func (l serviceObserver) AcquireDecided(e *service.AcquireEvent) (answered func()) {
	_, answered = l.Acquire(e)
	return answered
}

// AttemptRefused counts a rejection that did not end its call.
func (l serviceObserver) AttemptRefused(e *service.AcquireEvent) { l.metrics.AttemptRefused(e) }

// ReleaseDecided counts a release and may record its trace.
func (l serviceObserver) ReleaseDecided(e *service.ReleaseEvent) { l.Release(e) }

// LeaseRenewed counts a renewal. Only a loss is traced, because a lock that is held for months
// has millions of renewals.
func (l serviceObserver) LeaseRenewed(e *service.RenewEvent) {
	l.metrics.Renewal(e)
	l.reportLoss(e.Late)
}

// LeaseEnded counts an expired lease and may record its trace.
func (l serviceObserver) LeaseEnded(e *service.LeaseEvent) { l.Expiry(e) }

// GateChanged counts and logs that an admission limit starts or stops rejecting acquires.
func (l serviceObserver) GateChanged(g service.Gate, closed bool) {
	l.metrics.GateChanged(g, closed)
	l.gates.Changed(g.String(), closed)
}

// RunEnded counts a run, logs a failure, and may record its trace.
func (l serviceObserver) RunEnded(e *service.RunEvent) { l.Run(e) }

// ExportsSpan reports whether the span of a run will be exported.
func (l serviceObserver) ExportsSpan(span wire.Trace) bool { return l.tracer.ExportsSpan(span) }

// Denied counts and logs a request that a namespace didn't allow.
func (l serviceObserver) Denied(d *service.Denial) {
	l.metrics.Denied(d)
	l.denials.Denied(d)
}
