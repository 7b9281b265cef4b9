//go:build e2e && unix

package httpapi

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// proxied sends requests to a real cluster through a real proxy.
type proxied struct {
	*testcluster.Cluster
	t   *testing.T
	url string
	web *http.Client
}

type answered struct {
	Status      int
	Code, Token string
}

func startProxied(t *testing.T) *proxied {
	c := testcluster.Start(t, testcluster.Options{TLS: true})
	return &proxied{Cluster: c, t: t, web: &http.Client{Transport: &http.Transport{TLSClientConfig: c.TLSConfig()}}}
}

func (p *proxied) send(ctx context.Context, operation, format string, values ...any) (a answered) {
	body := strings.NewReader(fmt.Sprintf(format, values...))
	request, _ := http.NewRequestWithContext(ctx, http.MethodPost, p.url+"/v1/"+operation, body)
	request.Header = http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer " + p.Token()}}
	if response, err := p.web.Do(request); err == nil {
		defer response.Body.Close()
		json.NewDecoder(response.Body).Decode(&a) // the proxy's own errors are not JSON
		a.Status = response.StatusCode
	}
	return a
}

// ask sends a request until a node answers it.
func (p *proxied) ask(operation, format string, values ...any) (a answered) {
	p.t.Helper()
	testenv.Await(p.t, "an answer to "+operation, func() bool {
		a = p.send(p.t.Context(), operation, format, values...)
		return a.Status < http.StatusInternalServerError
	})
	return a
}

// must is like ask, and expects status 200.
func (p *proxied) must(operation, format string, values ...any) answered {
	p.t.Helper()
	a := p.ask(operation, format, values...)
	if a.Status != http.StatusOK {
		p.t.Fatalf("%s: got %+v", operation, a)
	}
	return a
}

func (p *proxied) metrics(n *testcluster.Node) string {
	request, _ := http.NewRequest(http.MethodGet, n.AdminURL+"/metrics", nil)
	request.Header.Set("Authorization", "Bearer "+p.AdminToken())
	response, err := p.web.Do(request)
	if err != nil {
		p.t.Fatal(err)
	}
	defer response.Body.Close()
	metrics, _ := io.ReadAll(response.Body)
	return string(metrics)
}

// waiters returns the number of waiters of all keys, from the metrics of the leader.
func (p *proxied) waiters(leader *testcluster.Node) (n int) {
	metrics := p.metrics(leader)
	_, value, _ := strings.Cut(metrics, "\nticketing_waiters ")
	if _, err := fmt.Sscan(value, &n); err != nil {
		p.t.Fatalf("no number of waiters in:\n%s", metrics)
	}
	return n
}

func randomClaim() string {
	var claim [16]byte
	rand.Read(claim[:])
	return fmt.Sprintf("%x", claim)
}

// The documented timeouts are as short as half a second.
func TestTimingDocumentedProxies(t *testing.T) {
	t.Parallel()
	for _, program := range testcluster.Proxies {
		t.Run(program, func(t *testing.T) {
			t.Parallel()
			p := startProxied(t)
			p.url = p.StartProxy(program).URL
			p.deadWaitersLeave()
			p.pollsHarmNoHolder()
		})
	}
}

// deadWaitersLeave has a waiter for each node. They must leave well before the proxy's own timeout would end them.
func (p *proxied) deadWaitersLeave() {
	leader := p.Leader()
	held := p.must("acquire", `{"key": "dead", "claim": %q, "lease": "250s"}`, randomClaim())
	alive, die := context.WithCancel(p.t.Context())
	defer die()
	start := time.Now()
	for range p.Nodes {
		go p.send(alive, "acquire", `{"key": "dead", "claim": %q, "wait": "1h", "poll": "1m", "minimum": "1h"}`, randomClaim())
	}
	testenv.Await(p.t, "the waiters", func() bool { return p.waiters(leader) == len(p.Nodes) })
	die()
	testenv.Await(p.t, "an empty queue", func() bool { return p.waiters(leader) == 0 })
	if took := time.Since(start); took >= 15*time.Second {
		p.t.Fatalf("the waiters left only after %v", took)
	}
	p.must("release", `{"key": "dead", "token": %q, "name": "test"}`, held.Token)
	p.must("acquire", `{"key": "dead", "claim": %q}`, randomClaim())
}

// pollsHarmNoHolder has two waiters for each node. The polls of the second outlast the proxy's timeout.
func (p *proxied) pollsHarmNoHolder() {
	leader, queued := p.Leader(), 0
	held := p.must("acquire", `{"key": "k", "claim": %q, "lease": "8s"}`, randomClaim())
	var waiters sync.WaitGroup
	defer waiters.Wait()
	for poll, want := range map[string]int{"10s": http.StatusConflict, "20s": http.StatusGatewayTimeout} {
		for range p.Nodes {
			waiters.Go(func() {
				a := p.send(p.t.Context(), "acquire", `{"key": "k", "claim": %q, "wait": "1h", "poll": %q}`, randomClaim(), poll)
				if a.Status != want {
					p.t.Errorf("a poll of %s got %+v, want status %d", poll, a, want)
				}
			})
		}
		queued += len(p.Nodes) // the proxy's turn has then sent this poll to each node
		testenv.Await(p.t, "the waiters", func() bool { return p.waiters(leader) == queued })
	}
	for end := time.Now().Add(17 * time.Second); time.Now().Before(end); time.Sleep(time.Second) {
		start := time.Now()
		p.must("renew", `{"key": "k", "token": %q, "lease": "8s"}`, held.Token)
		if took := time.Since(start); took > 5*time.Second {
			p.t.Errorf("a renewal took %v", took)
		}
	}
}

// A node that loses its answer to a release makes nginx repeat it at the next one.
func TestReleaseThatNginxRepeatsSucceeds(t *testing.T) {
	t.Parallel()
	p := startProxied(t)
	target, _ := url.Parse(p.Nodes[0].URL)
	relay := httputil.NewSingleHostReverseProxy(target)
	relay.Transport = p.web.Transport
	lost := make(chan int, 16)
	lossy := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		answer := httptest.NewRecorder()
		relay.ServeHTTP(answer, r)
		if r.URL.Path == "/v1/release" {
			lost <- answer.Code
		}
		panic(http.ErrAbortHandler)
	}))
	defer lossy.Close()
	p.url = p.StartProxy("nginx",
		"10.0.0.1:5227", lossy.Listener.Addr().String(),
		"10.0.0.2:5227", p.Nodes[1].HTTP+" backup", "10.0.0.3:5227", p.Nodes[2].HTTP+" backup",
		"location /v1/ {", "location /v1/ { proxy_next_upstream error non_idempotent;",
		"proxy_ssl_verify on;", "", "500ms;", "10s;").URL

	held := p.must("acquire", `{"key": "k", "claim": %q}`, randomClaim())
	p.must("release", `{"key": "k", "token": %q, "name": "test"}`, held.Token)
	if len(lost) == 0 || <-lost != http.StatusOK {
		t.Error("the first copy of the release had no effect")
	}

	held = p.must("acquire", `{"key": "k", "claim": %q}`, randomClaim())
	testenv.Run(t, "", p.Env(), p.Program, "release", "k", held.Token)
	if a := p.ask("release", `{"key": "k", "token": %q, "name": "test"}`, held.Token); a.Code != codeNotCurrent {
		t.Errorf("after another client's release: got %+v", a)
	}
}
