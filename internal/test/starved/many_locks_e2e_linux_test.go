//go:build e2e

package starved

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
	"github.com/ticketing-io/ticketing/internal/test/slowdisks"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

const (
	slowSync = time.Second
	// proxyRate is how many requests a second a proxy passes.
	proxyRate = 10
	// troubleTime is how long the locks must last after the trouble has begun.
	troubleTime = lease + 10*time.Second
)

// A trouble is what happens to a program's cluster while the program holds its locks.
type trouble struct {
	name     string
	locks    int
	viaProxy bool
	begin    func(*troubledCluster)
}

var troubles = []trouble{
	{"slow-disks", 2000, false, func(c *troubledCluster) { c.slowDown(c.Nodes...) }},
	{"proxy-errors", 300, true, func(c *troubledCluster) { c.proxy.isFailing.Store(true) }},
	{"slow-follower", 300, false, func(c *troubledCluster) {
		leader := c.Leader()
		c.slowDown(c.Follower())
		time.Sleep(lease / 3)
		leader.Kill()
	}},
}

// BenchmarkManyLocks lets each library hold many locks on a cluster of its own, without a CPU limit. It prints how many
// are lost in each run, and fails if any is. The libraries run side by side, because they mostly wait.
func BenchmarkManyLocks(b *testing.B) {
	runs := setting(b, "RUNS", "5", strconv.Atoi)
	commands := buildLibraries(b)
	for _, t := range troubles {
		for range runs {
			b.Run(t.name, func(b *testing.B) { t.run(b, commands) })
		}
	}
}

func (t trouble) run(b *testing.B, commands map[string][]string) {
	clusters, programs := map[string]*troubledCluster{}, map[string]*program{}
	for name, command := range commands {
		usesHTTP := name != "go" && name != "rust"
		if t.viaProxy && !usesHTTP {
			continue
		}
		clusters[name] = startTroubledCluster(b)
		programs[name] = startProgram(b, clusters[name].clientEnv(b, t.viaProxy), command)
		if failed := programs[name].do("hold", t.locks).failed; failed > 0 {
			b.Fatalf("%s: %d locks weren't acquired", name, failed)
		}
	}

	var beginning sync.WaitGroup
	for _, c := range clusters {
		beginning.Go(func() { t.begin(c) })
	}
	beginning.Wait()
	time.Sleep(troubleTime)
	for name, p := range programs {
		r := p.do("report", 0)
		fmt.Printf("| %s | %s | %d of %d lost | %.1f s left |\n", t.name, name, r.lost, t.locks, r.leastLeft.Seconds())
		if r.lost > 0 {
			b.Fail()
		}
		clusters[name].Kill()
	}
	b.ReportMetric(0, "ns/op")
}

// troubledCluster has three nodes whose syncs are replaced by a pause, which is 0 at first.
type troubledCluster struct {
	*testcluster.Cluster
	pauses map[*testcluster.Node]*atomic.Int64
	proxy  limitingProxy
}

func startTroubledCluster(b *testing.B) *troubledCluster {
	options := testcluster.Options{Prebuilt: os.Getenv("PROGRAM"), ProductionTimers: true}
	c := &troubledCluster{Cluster: testcluster.New(b, options), pauses: map[*testcluster.Node]*atomic.Int64{}}
	for _, n := range c.Nodes {
		pause := new(atomic.Int64)
		c.pauses[n] = pause
		wait := func(int) syscall.Errno {
			time.Sleep(time.Duration(pause.Load()))
			return 0
		}
		check(b, slowdisks.ReplaceSyncs(b, wait, func() { n.Start() }))
	}
	c.proxy.node = c.Leader().HTTP
	return c
}

func (c *troubledCluster) slowDown(nodes ...*testcluster.Node) {
	for _, n := range nodes {
		c.pauses[n].Store(int64(slowSync))
	}
}

func (c *troubledCluster) clientEnv(b *testing.B, viaProxy bool) []string {
	file := clientfile.File{Token: c.Token()}
	for _, n := range c.Nodes {
		file.Addresses, file.URLs = append(file.Addresses, n.Addr), append(file.URLs, n.URL)
	}
	if viaProxy {
		server := httptest.NewServer(&c.proxy)
		b.Cleanup(server.Close)
		file.URLs = []string{server.URL}
	}
	return clientEnv(b, file)
}

// limitingProxy passes everything at first. Once it is failing, it answers the first and the third request with 503,
// and also those beyond proxyRate.
type limitingProxy struct {
	node      string
	isFailing atomic.Bool

	mu     sync.Mutex
	seen   int
	passed []time.Time
}

func (p *limitingProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if p.isFailing.Load() && !p.admits() {
		http.Error(w, "<h1>slow down</h1>", http.StatusServiceUnavailable)
		return
	}
	proxy := httputil.ReverseProxy{
		Rewrite:  func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "http", p.node },
		ErrorLog: log.New(io.Discard, "", 0),
	}
	proxy.ServeHTTP(w, r)
}

func (p *limitingProxy) admits() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.seen++
	isTooFast := len(p.passed) >= proxyRate && time.Since(p.passed[len(p.passed)-proxyRate]) < time.Second
	if p.seen == 1 || p.seen == 3 || isTooFast {
		return false
	}
	p.passed = append(p.passed, time.Now())
	return true
}
