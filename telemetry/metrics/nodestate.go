package metrics

import (
	"runtime"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/ticketing-io/ticketing/internal/base/limits"
)

// nodeState collects the metrics of the node as a whole and of its telemetry.
type nodeState struct {
	collector
	metrics                   *Metrics
	version, revision, nodeID string

	build, config, ready, notAfter, lifetime sendFunc
	recorded, limited, dropped, failures     sendFunc
	disagreeing, refusals, console, node     sendFunc
	diskFree, diskLow                        sendFunc
}

func newNodeState(m *Metrics, c Config) *nodeState {
	s := &nodeState{metrics: m, version: c.Version, revision: c.Revision, nodeID: c.NodeID}
	s.build = s.gauge("ticketing_build_info",
		"Always 1, labeled with the program's version, its revision and the Go version that built it.", "version", "revision", "goversion")
	s.config = s.gauge("ticketing_config_info", "Always 1, labeled with a hash of the active configuration.", "hash")
	s.node = s.gauge("ticketing_node_info", "Always 1, labeled with the node's ID. Absent on a single server.", "id")
	s.console = s.gauge("ticketing_console_info", "Always 1, labeled with the address at which people open the node's console.", "url")
	s.disagreeing = s.gauge("ticketing_credentials_differing_members",
		"Number of reachable members whose tokens, users or access rules differ from this node's. "+
			"In Kubernetes, the value is 1 higher while this node rejects an updated Secret as invalid or outdated.")
	s.refusals = s.counter("ticketing_limit_refusals_total",
		"Total number of connections and requests that the node refused because it had reached a limit, by limit.", "limit")
	s.ready = s.gauge("ticketing_ready", "1 if the node is ready to serve clients, otherwise 0.")
	s.diskFree = s.gauge("ticketing_disk_free_bytes",
		"Free space for the node's data, in bytes. With several disks, it is the lowest value. Absent without a data directory.")
	s.diskLow = s.gauge("ticketing_disk_space_low", "1 while the node warns about low disk space, otherwise 0. Absent without a data directory.")
	s.notAfter = s.gauge("ticketing_certificate_expiration_timestamp_seconds",
		"Unix time at which a configured certificate expires.", "use")
	s.lifetime = s.gauge("ticketing_certificate_lifetime_seconds", "Total validity period of a configured certificate, in seconds.", "use")
	s.recorded = s.counter("ticketing_traces_recorded_total",
		"Total number of traces recorded, by the reason for recording them.", "reason")
	s.limited = s.counter("ticketing_traces_rate_limited_total",
		"Total number of traces skipped because the server had reached a limit on traces per second.")
	s.dropped = s.counter("ticketing_telemetry_dropped_total",
		"Total number of spans that did not reach the collector, and of whole traces that the server dropped because it couldn't keep up.", "signal")
	s.failures = s.counter("ticketing_telemetry_export_failures_total",
		"Total number of span batches that could not be exported to the collector.")
	return s
}

// Collect implements prometheus.Collector.
func (s *nodeState) Collect(ch chan<- prometheus.Metric) {
	from := s.metrics.sources.Load()
	hash, ready := "", false
	if from.ConfigHash != nil {
		hash = from.ConfigHash()
	}
	if from.Ready != nil {
		ready = from.Ready() == nil
	}
	consoleURL := ""
	if from.ConsoleURL != nil {
		consoleURL = from.ConsoleURL()
	}
	disagreeing := 0
	if from.Disagreeing != nil {
		disagreeing = from.Disagreeing()
	}
	s.build(ch, 1, s.version, s.revision, runtime.Version())
	s.config(ch, 1, hash)
	if consoleURL != "" {
		s.console(ch, 1, consoleURL)
	}
	if s.nodeID != "" {
		s.node(ch, 1, s.nodeID)
	}
	s.ready(ch, boolValue(ready))
	s.disagreeing(ch, float64(disagreeing))
	var refusals map[string]uint64
	if from.Refusals != nil {
		refusals = from.Refusals()
	}
	for _, limit := range limits.All() {
		s.refusals(ch, float64(refusals[limit]), limit)
	}
	if from.Certificates != nil {
		for _, c := range from.Certificates() {
			s.notAfter(ch, float64(c.NotAfter.Unix()), c.Use)
			s.lifetime(ch, float64(c.NotAfter.Unix()-c.NotBefore.Unix()), c.Use)
		}
	}
	if from.DiskSpace != nil {
		if free, low, known := from.DiskSpace(); known {
			s.diskFree(ch, float64(free))
			s.diskLow(ch, boolValue(low))
		}
	}
	var t Tracing
	if from.Tracing != nil {
		t = from.Tracing()
	}
	s.recorded(ch, float64(t.Sampled), "ratio")
	s.recorded(ch, float64(t.Caller), "caller")
	s.limited(ch, float64(t.Limited))
	s.recorded(ch, float64(t.Slow), "slow")
	s.recorded(ch, float64(t.Unknown), "unknown")
	s.recorded(ch, float64(t.Linked), "link")
	s.recorded(ch, float64(t.Failed), "failed")
	s.recorded(ch, float64(t.Expired), "expired")
	s.recorded(ch, float64(t.Lost), "lost")
	s.dropped(ch, float64(t.DroppedSpans), "spans")
	s.dropped(ch, float64(t.DroppedTraces), "traces")
	s.failures(ch, float64(t.ExportFailures))
}
