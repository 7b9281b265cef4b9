//go:build e2e

package dashboards_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/metrics"
)

// scrapeInterval is that of the known load. Grafana's rates cover four of them.
const scrapeInterval = 15 * time.Second

// fakeNode has the real metrics of a node. The known load sets the state that they read, and reports events to them.
type fakeNode struct {
	*metrics.Metrics
	scrapes   http.Handler
	job, name string
	console   string
	started   time.Time

	unreachable bool // its scrapes fail
	noTarget    bool // Prometheus doesn't know it, like a pod that is Pending
	notReady    bool

	service      service.Stats
	longestHeld  []service.Key
	namespaces   []service.NamespaceUse
	longestWaits map[string]time.Duration
	jobs         metrics.Jobs
	server       server.Stats
	raft         replica.Stats
	tracing      metrics.Tracing
	certificates []metrics.Certificate
}

func newFakeNode(job, name string, c metrics.Config) *fakeNode {
	n := &fakeNode{Metrics: metrics.New(c), job: job, name: name, console: "https://" + name + ".example.com:5280", started: time.Now()}
	n.scrapes = n.Handler()
	n.Watch(metrics.Sources{
		Service:      func() service.Stats { return n.service },
		LongestHeld:  func(int) []service.Key { return n.longestHeld },
		Namespaces:   func() []service.NamespaceUse { return n.namespaces },
		LongestWaits: func() map[string]time.Duration { return n.longestWaits },
		Jobs:         func() metrics.Jobs { return n.jobs },
		Server:       func() server.Stats { return n.server },
		Replica:      func() replica.Stats { return n.raft },
		Tracing:      func() metrics.Tracing { return n.tracing },
		Certificates: func() []metrics.Certificate { return n.certificates },
		ConfigHash:   func() string { return "12e4" }, // a hash can look like a number
		ConsoleURL:   func() string { return n.console },
		OutOfService: func() bool { return n.notReady },
		Ready:        n.ready,
	})
	return n
}

func (n *fakeNode) ready() error {
	if n.notReady {
		return errors.New("no leader")
	}
	return nil
}

// recording has samples in the format OpenMetrics.
type recording struct {
	strings.Builder
	queried map[string]bool // the words of all queries; other metrics would only slow the test down
}

func newRecording(t *testing.T) *recording {
	r := &recording{queried: map[string]bool{"ticketing_console_info": true}}
	for _, p := range append(panels(t), panelsIn(t, releasedDir(t))...) {
		for _, query := range p.targets {
			for _, word := range name.FindAllString(query.Expr, -1) {
				r.queried[word] = true
			}
		}
	}
	return r
}

// add records a sample at the current time. The labels have no braces.
func (r *recording) add(name, labels string, value any) {
	fmt.Fprintf(r, "%s{%s} %v %d\n", name, strings.TrimSuffix(labels, ","), value, time.Now().Unix())
}

// scrape records what Prometheus would get from a node.
func (r *recording) scrape(n *fakeNode) {
	target := fmt.Sprintf("job=%q,instance=%q,", n.job, n.name)
	if n.noTarget {
		return
	}
	if n.unreachable {
		r.add("up", target, 0)
		return
	}
	r.add("up", target, 1)

	request, response := httptest.NewRequest("GET", "/metrics", nil), httptest.NewRecorder()
	request.Header.Set("Accept", "application/openmetrics-text;version=1.0.0")
	n.scrapes.ServeHTTP(response, request)
	for line := range strings.Lines(response.Body.String()) {
		series, value, _ := strings.Cut(strings.TrimSpace(line), " ") // the load has no label with a space
		name, labels, _ := strings.Cut(strings.TrimSuffix(series, "}"), "{")
		if strings.HasPrefix(name, "ticketing_") && r.queried[name] {
			r.add(name, target+labels, value)
		}
	}

	// The node's own metrics of its process would be those of this test.
	r.add("process_start_time_seconds", target, n.started.Unix())
	r.add("process_cpu_seconds_total", target, cpuCores*time.Since(n.started).Seconds())
	r.add("process_resident_memory_bytes", target, residentBytes)
	r.add("process_open_fds", target, openFiles)
	r.add("process_max_fds", target, maxFiles)
}

// backfill starts a Prometheus that has the samples of a recording. Such samples have no staleness
// markers, so a short lookback ends a series at the first scrape without it.
func backfill(t *testing.T, r *recording) *prometheus {
	t.Helper()
	dir := t.TempDir()
	samples := save(t, dir, "samples", r.String()+"# EOF\n")
	said, err := promtool(t, "tsdb", "create-blocks-from", "openmetrics", samples, filepath.Join(dir, "data"))
	if err != nil {
		t.Fatalf("%v\n%s", err, said)
	}
	return runPrometheus(t, dir, "", "--query.lookback-delta="+scrapeInterval.String())
}
