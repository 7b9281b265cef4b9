package clitest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
)

// FakeNode is the admin API of a cluster node with fixed responses.
type FakeNode struct {
	mu       sync.Mutex
	requests []string       // "drop-waiter key=k waiter=7", or a path with its query
	Reason   string         // of the last action
	Sent     []byte         // body of the last action
	Answers  map[string]any // by path and query; []byte is sent unchanged
	Problem  *answer.Problem
	Cut      bool // close the connection before or during the response
}

// ServeHTTP records a request, and answers it.
func (n *FakeNode) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	n.mu.Lock()
	defer n.mu.Unlock()
	path := strings.TrimPrefix(r.URL.Path, "/api/v1")
	if r.URL.RawQuery != "" {
		path += "?" + r.URL.RawQuery
	}
	if path == "/node" && n.Answers[path] == nil { // each command's check of the version, which isn't recorded
		answer.JSON(w, map[string]string{"version": "0.11.0"})
		return
	}
	if action, ok := strings.CutPrefix(path, "/actions/"); ok {
		n.Sent, _ = io.ReadAll(r.Body)
		path = action
		var of map[string]string
		if json.Unmarshal(n.Sent, &of) == nil {
			n.Reason = of["reason"]
			delete(of, "reason")
			for _, name := range slices.Sorted(maps.Keys(of)) {
				path += " " + name + "=" + of[name]
			}
		}
	}
	n.requests = append(n.requests, path)
	result, local := n.Answers[path]
	switch {
	case n.Problem != nil && !local:
		answer.Refuse(w, n.Problem)
	case n.Cut && result == nil:
		panic(http.ErrAbortHandler)
	case result == nil:
		answer.JSON(w, map[string]bool{"done": true})
	default:
		if data, ok := result.([]byte); ok {
			w.Write(data)
		} else {
			answer.JSON(w, result)
		}
		if n.Cut {
			w.(http.Flusher).Flush()
			panic(http.ErrAbortHandler)
		}
	}
}

// Calls returns the requests so far.
func (n *FakeNode) Calls() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.requests)
}

// Fail sets Problem while requests may be in flight.
func (n *FakeNode) Fail(p *answer.Problem) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.Problem = p
}

// FakeCluster is a cluster of fake nodes with connections in memory.
type FakeCluster struct {
	t           *testing.T
	group       Group
	Nodes       map[string]*MemListener // by address
	Unreachable error                   // of connections to other addresses
	Installed   string                  // configuration file of the server on this machine
	Stdin       string
}

// MemListener is a net.Listener for connections in memory.
type MemListener struct {
	Conns  chan net.Conn
	Closed chan struct{}
	once   sync.Once
}

// Accept implements net.Listener.
func (l *MemListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.Conns:
		return c, nil
	case <-l.Closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (l *MemListener) Close() error { l.once.Do(func() { close(l.Closed) }); return nil }

// Addr implements net.Listener.
func (l *MemListener) Addr() net.Addr { return &net.TCPAddr{} }

// Node starts a node with the address ID.example:5226.
func (f *FakeCluster) Node(id string) *FakeNode {
	n := &FakeNode{Answers: map[string]any{}}
	l := &MemListener{Conns: make(chan net.Conn), Closed: make(chan struct{})}
	f.Nodes[id+".example:5226"] = l
	server := &http.Server{Handler: n}
	go server.Serve(l)
	f.t.Cleanup(func() { server.Close() })
	return n
}

// Dial is the cli.Program.Dial for the cluster.
func (f *FakeCluster) Dial(ctx context.Context, addr, _ string) (net.Conn, error) {
	l := f.Nodes[addr]
	if l == nil {
		return nil, f.Unreachable
	}
	near, far := net.Pipe()
	select {
	case l.Conns <- far:
		return near, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Run runs a command line against the cluster.
func (f *FakeCluster) Run(args ...string) Result {
	f.t.Helper()
	var stdout, stderr bytes.Buffer
	p := &cli.Program{Stdin: strings.NewReader(f.Stdin), Stdout: &stdout, Stderr: &stderr, Dial: f.Dial, Installed: f.Installed}
	code := Execute(f.t.Context(), p, f.group, args...)
	return Result{code, stdout.String(), stderr.String()}
}

// WithCluster runs a test of a group's commands with an empty fake cluster in fake time.
func WithCluster(t *testing.T, group Group, test func(t *testing.T, f *FakeCluster)) {
	t.Helper()
	// The first signal.Notify starts a goroutine of the runtime, which must not be in the bubble.
	c := make(chan os.Signal, 1)
	signal.Notify(c, syscall.SIGWINCH)
	signal.Stop(c)
	synctest.Test(t, func(t *testing.T) {
		test(t, &FakeCluster{t: t, group: group, Nodes: map[string]*MemListener{}, Unreachable: errors.New("connection refused")})
	})
}

// NoLeader is the answer of a node that knows no leader.
var NoLeader = &answer.Problem{Status: http.StatusServiceUnavailable, Code: answer.NoLeader, Message: "no leader", Hint: "Start the members that are down."}
