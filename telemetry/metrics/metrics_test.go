package metrics

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"go.opentelemetry.io/otel/trace"

	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// ours reports whether a metric is from this project and not from a library.
func ours(name string) bool { return strings.HasPrefix(name, "ticketing_") }

// Every series exists from the start with the value 0. Otherwise a rate would miss the first
// event.
func TestAllSeriesStartAtZero(t *testing.T) {
	notZero := map[string]bool{
		"ticketing_build_info": true, "ticketing_config_info": true, "ticketing_admission_reject_ratio": true,
		"ticketing_admission_accept_ratio": true, "ticketing_certificate_expiration_timestamp_seconds": true,
		"ticketing_certificate_lifetime_seconds": true, "ticketing_console_info": true, "ticketing_node_info": true,
	}
	for name, f := range families(t, newClusterMetrics()) {
		for _, s := range f.GetMetric() {
			if got := read(s); ours(name) && got != 0 && !notZero[name] {
				t.Errorf("%s%v: got initial value %v, want 0", name, s.GetLabel(), got)
			}
		}
	}
}

func TestSingleServerHasAllButRaftMetrics(t *testing.T) {
	single := New(Config{})
	single.Watch(Sources{
		Certificates: func() []Certificate { return []Certificate{{Use: "admin", NotAfter: time.Now()}} },
		ConsoleURL:   func() string { return "http://127.0.0.1:5280" },
		DiskSpace:    func() (int64, bool, bool) { return 0, false, true },
	})
	var want []string
	for name := range families(t, newClusterMetrics()) {
		if !strings.HasPrefix(name, "ticketing_raft_") && name != "ticketing_node_info" {
			want = append(want, name)
		}
	}
	var got []string
	for name := range families(t, single) {
		got = append(got, name)
	}
	slices.Sort(want)
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("got %v\nwant %v", got, want)
	}
	if single.Raft != nil {
		t.Error("a single server has a Raft observer")
	}
}

func TestNamesFollowPrometheusConventions(t *testing.T) {
	m := newClusterMetrics()
	var names []string
	for name := range families(t, m) {
		if ours(name) {
			names = append(names, name)
		}
	}
	problems, err := testutil.GatherAndLint(m, names...)
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range problems {
		t.Errorf("%s: %s", p.Metric, p.Text)
	}
}

// observer passes the events of a service to the metrics.
type observer struct{ *Metrics }

func (o observer) AcquireDecided(e *service.AcquireEvent) func() {
	o.Acquire(e, trace.TraceID{})
	return nil
}
func (o observer) ReleaseDecided(e *service.ReleaseEvent) { o.Release(e) }
func (o observer) LeaseRenewed(e *service.RenewEvent)     { o.Renewal(e) }
func (observer) ReleaseRepeated(*service.RepeatEvent)     {}
func (observer) ExportsSpan(wire.Trace) bool              { return false }

// discardSink is a session that ignores its replies.
type discardSink struct{}

func (discardSink) Deliver(service.Answer)        {}
func (discardSink) Leader(string)                 {}
func (discardSink) End(service.EndReason, string) {}
func (discardSink) Flush()                        {}

// The number of series doesn't depend on the number of keys, owners and clients.
func TestClientsCannotCreateSeries(t *testing.T) {
	m := New(Config{})
	s := service.New(local.New(1), service.Config{Limits: service.DefaultLimits(), Observer: observer{m}})
	defer s.Close()
	m.Watch(Sources{Service: s.Stats, LongestHeld: s.LongestHeld})
	before := series(t, m)
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	const keys = 10_000
	for i := range keys {
		c := s.Open(discardSink{}, lock.Holder{Name: "client"})
		key := make([]byte, 1+random.IntN(100))
		for j := range key {
			key[j] = byte(random.IntN(256))
		}
		s.Acquire(c, service.Acquire{Key: string(key), Owner: random.Uint64(), Lease: time.Minute, Wait: time.Duration(random.IntN(2)) * time.Minute})
		s.Renew(c, string(key), uint64(i), time.Minute)
		s.Release(c, string(key), uint64(i))
		m.ConnectionOpened()
		m.ConnectionClosed(server.ClosedByClient, time.Second)
		s.Leave(c)
	}
	if after := series(t, m); after != before {
		t.Errorf("got %d series at first and %d after %d keys, want the same", before, after, keys)
	}
	if n := value(t, m, "ticketing_acquires_total", "granted"); n == 0 || n != value(t, m, "ticketing_tokens_granted_total") {
		t.Errorf("got %v granted acquires, want more than 0 and as many tokens", n)
	}
}

func TestNodesInOneProcessShareNoMetrics(t *testing.T) {
	a, b := newClusterMetrics(), newClusterMetrics()
	a.Acquire(&service.AcquireEvent{Result: service.AcquireGranted, Token: 1}, trace.TraceID{})
	a.Committed(1, time.Second)
	a.ConnectionOpened()
	for _, name := range []string{"ticketing_tokens_granted_total", "ticketing_raft_commit_seconds", "ticketing_connections_accepted_total"} {
		if value(t, a, name) != 1 || value(t, b, name) != 0 {
			t.Errorf("%s: got %v and %v, want 1 and 0", name, value(t, a, name), value(t, b, name))
		}
	}
}
