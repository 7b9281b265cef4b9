//go:build e2e && unix

package librarytest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const (
	manyLocks = 60 // that each client holds
	manyLease = 12 // seconds
	// maxRoundRequests is how many requests may renew all of manyLocks once.
	maxRoundRequests = 3
	// smallBody is what a strict proxy accepts, in bytes. That is enough for any request about one lock.
	smallBody = 512
)

// Each library has two clients at once, because the test spends its time waiting for a lease to pass.
func TestManyLocksAreRenewedTogetherOrElseSingly(t *testing.T) {
	t.Parallel()
	single := testcluster.Start(t, testcluster.Options{Single: true})

	for _, l := range loadLanguages(t) {
		if !slices.Contains(httpLanguages, l.name) {
			continue
		}
		t.Run(l.name, func(t *testing.T) {
			t.Parallel()
			driver := startLibraryDriver(t, buildLibrary(t, l), append(os.Environ(), single.Env()...))
			plain := &renewalProxy{node: single.Nodes[0]}
			strict := &renewalProxy{node: single.Nodes[0], maxBody: smallBody}
			holds := slices.Concat(
				plain.holdMany(driver, single, "plain"),
				strict.holdMany(driver, single, "strict"),
			)
			leaseOver := time.After((manyLease + 1) * time.Second)

			testenv.Await(t, "a few requests that renew all locks", plain.hasRenewedAllTogether)
			testenv.Await(t, "a batch that the proxy refuses", strict.hasRefusal)
			<-leaseOver
			for _, driver.actor = range holds {
				driver.send("return")
			}
			for _, driver.actor = range holds {
				driver.expect("end ok")
			}
		})
	}
}

// renewalProxy is an HTTP proxy for one client, which notes its renewals.
type renewalProxy struct {
	node    *testcluster.Node
	maxBody int // 0 for no limit

	mu       sync.Mutex
	batches  [][]string // the keys of each batch
	refusals int        // of batches
}

// holdMany acquires manyLocks with a new client, which knows only the proxy.
func (p *renewalProxy) holdMany(driver *libraryDriver, c *testcluster.Cluster, name string) (holds []*actor) {
	t := driver.t
	server := httptest.NewServer(p)
	t.Cleanup(server.Close)
	file := clientfile.File{Token: c.Token(), Addresses: []string{p.node.Addr}, URLs: []string{server.URL}}
	path := save(t, t.TempDir(), clientfile.Name, string(file.Encode()))
	for i := range manyLocks {
		driver.hold(fmt.Sprint(driver.name, "/", name, "/", i), manyLease, "client="+path)
		holds = append(holds, driver.actor)
	}
	for _, driver.actor = range holds {
		driver.held(0)
	}
	return holds
}

func (p *renewalProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	keys := keysOfBatch(body)
	if p.maxBody != 0 && len(body) > p.maxBody {
		p.note(keys, http.StatusRequestEntityTooLarge)
		http.Error(w, "<h1>Request Entity Too Large</h1>", http.StatusRequestEntityTooLarge)
		return
	}

	proxy := httputil.ReverseProxy{
		Rewrite:  func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "http", p.node.HTTP },
		ErrorLog: log.New(io.Discard, "", 0),
		ModifyResponse: func(response *http.Response) error {
			p.note(keys, response.StatusCode)
			return nil
		},
	}
	proxy.ServeHTTP(w, r)
}

// keysOfBatch returns nil for the body of another request.
func keysOfBatch(body []byte) (keys []string) {
	var batch struct{ Locks []struct{ Key string } }
	json.Unmarshal(body, &batch)
	for _, entry := range batch.Locks {
		keys = append(keys, entry.Key)
	}
	return keys
}

// note records the status of a batch. It ignores other requests, which have no keys.
func (p *renewalProxy) note(keys []string, status int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case keys == nil:
	case status == http.StatusOK:
		p.batches = append(p.batches, keys)
	case status == http.StatusBadRequest, status == http.StatusRequestEntityTooLarge:
		p.refusals++
	}
}

func (p *renewalProxy) hasRefusal() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.refusals > 0
}

// hasRenewedAllTogether reports whether the last maxRoundRequests batches had all locks.
func (p *renewalProxy) hasRenewedAllTogether() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	keys := slices.Concat(p.batches[max(len(p.batches)-maxRoundRequests, 0):]...)
	slices.Sort(keys)
	return len(slices.Compact(keys)) == manyLocks
}
