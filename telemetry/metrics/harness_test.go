package metrics

import (
	"net/http/httptest"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/ticketing-io/ticketing/core/replica"
)

// newClusterMetrics returns the metrics of a cluster node with a peer and certificates, so that
// every metric has a series.
func newClusterMetrics() *Metrics {
	m := New(Config{Clustered: true, Version: "1.2.3", Revision: "abc", NodeID: "a"})
	m.Watch(Sources{
		ConsoleURL: func() string { return "https://a.example.com:5280" },
		DiskSpace:  func() (int64, bool, bool) { return 0, false, true },
		Replica:    func() replica.Stats { return replica.Stats{Peers: []replica.PeerLag{{ID: "b"}}} },
		Certificates: func() []Certificate {
			var list []Certificate
			for i, use := range []string{"client_listener", "cluster", "admin", "client_listener_ca", "cluster_ca", "admin_ca", "client_ca"} {
				list = append(list, Certificate{Use: use, NotAfter: time.Unix(int64(i+1), 0)})
			}
			return list
		},
	})
	return m
}

// families gathers the metrics by name.
func families(t *testing.T, m *Metrics) map[string]*dto.MetricFamily {
	t.Helper()
	list, err := m.Gather()
	if err != nil {
		t.Fatal(err)
	}
	all := make(map[string]*dto.MetricFamily)
	for _, f := range list {
		all[f.GetName()] = f
	}
	return all
}

// value returns the value of one series, or its number of observations. The label values are in
// the order of the label names.
func value(t *testing.T, m *Metrics, name string, labels ...string) float64 {
	t.Helper()
	for _, s := range families(t, m)[name].GetMetric() {
		if len(s.GetLabel()) != len(labels) {
			continue
		}
		same := true
		for i, l := range s.GetLabel() {
			same = same && l.GetValue() == labels[i]
		}
		if same {
			return read(s)
		}
	}
	t.Fatalf("series not found: %s%v", name, labels)
	return 0
}

func read(s *dto.Metric) float64 {
	switch {
	case s.Counter != nil:
		return s.Counter.GetValue()
	case s.Gauge != nil:
		return s.Gauge.GetValue()
	}
	return float64(s.Histogram.GetSampleCount())
}

// series returns the number of series.
func series(t *testing.T, g prometheus.Gatherer) (n int) {
	t.Helper()
	list, err := g.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range list {
		n += len(f.GetMetric())
	}
	return n
}

// scrape returns the handler's response to a request with the given Accept header.
func scrape(t *testing.T, m *Metrics, accept string) *httptest.ResponseRecorder {
	t.Helper()
	request := httptest.NewRequest("GET", "/metrics", nil)
	request.Header.Set("Accept", accept)
	answer := httptest.NewRecorder()
	m.Handler().ServeHTTP(answer, request)
	if answer.Code != 200 {
		t.Fatalf("scrape: got status %d: %s", answer.Code, answer.Body)
	}
	return answer
}
