package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/limits"
)

// pipes is a listener without a network.
type pipes struct {
	conns  chan net.Conn
	closed context.Context
	close  context.CancelFunc
}

func newPipes() *pipes {
	p := &pipes{conns: make(chan net.Conn)}
	p.closed, p.close = context.WithCancel(context.Background())
	return p
}

func (p *pipes) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv6loopback} }
func (p *pipes) Close() error   { p.close(); return nil }

func (p *pipes) Accept() (net.Conn, error) {
	select {
	case c := <-p.conns:
		return c, nil
	case <-p.closed.Done():
		return nil, net.ErrClosed
	}
}

func (p *pipes) dial(context.Context, string, string) (net.Conn, error) {
	near, far := net.Pipe()
	select {
	case p.conns <- far:
		return near, nil
	case <-p.closed.Done():
		return nil, net.ErrClosed
	}
}

// world is the nodes a, b and c with one real service. a is the first leader.
type world struct {
	service.NopObserver
	t        *testing.T
	service  *service.Service
	nodes    map[string]*testNode
	leader   atomic.Value
	changed  atomic.Pointer[chan struct{}] // closed by setLeader
	lookUps  atomic.Int64                  // calls of Leader
	frozen   atomic.Bool                   // no node answers a new stream
	acquires sync.Map                      // the last service.AcquireEvent by key
	releases sync.Map                      // the last service.ReleaseEvent by key
	renewals sync.Map                      // the last service.RenewEvent by key
}

func (w *world) AcquireDecided(e *service.AcquireEvent) func() {
	w.acquires.Store(e.Key, *e)
	return nil
}
func (w *world) ReleaseDecided(e *service.ReleaseEvent) { w.releases.Store(e.Key, *e) }
func (w *world) LeaseRenewed(e *service.RenewEvent)     { w.renewals.Store(e.Key, *e) }

type testNode struct {
	*world
	id         string
	api        *Server
	port, link *pipes
	draining   atomic.Bool
	refusals   limits.Record
	reports    reports
	answers    answers
}

// answers is an Observer that counts the answers by operation, code and whether they were forwarded.
type answers struct {
	noObserver
	mu     sync.Mutex
	counts map[string]int
}

func (a *answers) HTTPAnswered(operation, code string, forwarded bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.counts == nil {
		a.counts = map[string]int{}
	}
	a.counts[fmt.Sprint(operation, " ", code, " ", forwarded)]++
}

// take returns the counts since its last call.
func (a *answers) take() map[string]int {
	a.mu.Lock()
	defer a.mu.Unlock()
	counts := a.counts
	a.counts = nil
	return counts
}

func (n *testNode) Ready() error {
	if n.leader.Load() == "" {
		return errors.New("no leader")
	}
	return nil
}

func (n *testNode) Draining() bool { return n.draining.Load() }

func (w *world) setLeader(id string) {
	w.leader.Store(id)
	if changed := w.changed.Swap(new(make(chan struct{}))); changed != nil {
		close(*changed)
	}
}

func (n *testNode) LeaderChanged() <-chan struct{} { return *n.changed.Load() }

func (n *testNode) Leader() Leader {
	n.lookUps.Add(1)
	id := n.leader.Load().(string)
	return Leader{ID: id, Self: id == n.id}
}

func (n *testNode) Dial(ctx context.Context, to Leader) (net.Conn, error) {
	if n.frozen.Load() {
		near, far := net.Pipe()
		go io.Copy(io.Discard, far)
		return near, nil
	}
	return n.nodes[to.ID].link.dial(ctx, "", "")
}

const testConnections = 8

var testTokens = []server.Token{{Name: "app", Secret: []byte("app-secret")}, {Name: "web", Secret: []byte("web-secret")}}

// asWeb are the headers of the second client.
var asWeb = []string{"Authorization", "Bearer web-secret"}

// at runs a test whose requests arrive at one node.
func at(t *testing.T, id string, test func(*testing.T, *testNode)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, nodes: map[string]*testNode{}}
		w.service = service.New(local.New(1), service.Config{Limits: service.DefaultLimits(), Observer: w, Durable: true})
		t.Cleanup(w.service.Close)
		w.setLeader("a")
		for _, id := range []string{"a", "b", "c"} {
			n := &testNode{world: w, id: id, port: newPipes(), link: newPipes()}
			n.api = New(Config{
				Service: w.service, Node: n, Cluster: n, Tokens: testTokens, MaxConnections: testConnections,
				Logger: slog.New(slog.DiscardHandler), Refused: n.refusals.Note, Report: n.reports.Closed, Observer: &n.answers,
			})
			n.api.Serve(n.port, func(err error) { t.Error(err) })
			n.api.ServeNodes(n.link)
			w.nodes[id] = n
			t.Cleanup(func() { n.api.Shutdown(context.Background()) })
		}
		test(t, w.nodes[id])
	})
}

// anywhere runs a test at the leader and at a follower.
func anywhere(t *testing.T, test func(*testing.T, *testNode)) {
	t.Run("leader", func(t *testing.T) { at(t, "a", test) })
	t.Run("follower", func(t *testing.T) { at(t, "b", test) })
}

// pending is a request on its own connection, which stays open after the answer.
type pending struct {
	t      *testing.T
	hangUp context.CancelFunc
	done   chan struct{}
	status int
	header http.Header
	body   map[string]any
}

// post returns when the request is answered or waits. headers are names and values.
func (n *testNode) post(operation, body string, headers ...string) *pending {
	ctx, cancel := context.WithCancel(n.t.Context())
	p := &pending{t: n.t, hangUp: cancel, done: make(chan struct{})}
	req, _ := http.NewRequestWithContext(ctx, http.MethodPost, "http://localhost/v1/"+operation, strings.NewReader(body))
	req.Header = http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer app-secret"}}
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	req.Host = cmp.Or(req.Header.Get("Host"), req.Host)
	go func() {
		defer close(p.done)
		if resp, err := (&http.Transport{DialContext: n.port.dial}).RoundTrip(req); err == nil {
			defer resp.Body.Close()
			p.status, p.header = resp.StatusCode, resp.Header
			json.NewDecoder(resp.Body).Decode(&p.body)
		}
	}()
	synctest.Wait()
	return p
}

// claim acquires the key k with claim number i, and further fields.
func (n *testNode) claim(i int, fields string, headers ...string) *pending {
	return n.post("acquire", fmt.Sprintf(`{"key": "k", "claim": %q, %s}`, claimText(i), fields), headers...)
}

func claimText(i int) string { return fmt.Sprintf("0123456789abcdef%016x", i) }

func (n *testNode) release(token int) {
	n.t.Helper()
	n.post("release", fmt.Sprintf(`{"key": "k", "token": "%d"}`, token)).want(200, "released=true")
}

// want waits for the answer, and compares fields that are given as name=value.
func (p *pending) want(status int, fields ...string) map[string]any {
	p.t.Helper()
	<-p.done
	ok := p.status == status
	for _, f := range fields {
		name, value, _ := strings.Cut(f, "=")
		ok = ok && fmt.Sprint(p.body[name]) == value
	}
	if !ok {
		p.t.Fatalf("got %d %v, want %d %v", p.status, p.body, status, fields)
	}
	return p.body
}

func (w *world) wantWaiters(n int) {
	w.t.Helper()
	synctest.Wait()
	if got := w.service.Key("k").Waiters; got != n {
		w.t.Fatalf("got %d waiters, want %d", got, n)
	}
}
