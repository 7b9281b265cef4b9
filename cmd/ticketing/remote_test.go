package main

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
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/adminclient"
	"github.com/ticketing-io/ticketing/core/link"
)

// fakeNode is the admin API of a cluster node with fixed responses.
type fakeNode struct {
	mu       sync.Mutex
	requests []string       // "drop-waiter key=k waiter=7", or a path with its query
	reason   string         // of the last action
	sent     []byte         // body of the last action
	answers  map[string]any // by path and query; []byte is sent unchanged
	problem  *answer.Problem
	cut      bool // close the connection before or during the response
}

func (n *fakeNode) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	n.mu.Lock()
	defer n.mu.Unlock()
	path := strings.TrimPrefix(r.URL.Path, "/api/v1")
	if r.URL.RawQuery != "" {
		path += "?" + r.URL.RawQuery
	}
	if action, ok := strings.CutPrefix(path, "/actions/"); ok {
		n.sent, _ = io.ReadAll(r.Body)
		path = action
		var of fields
		if json.Unmarshal(n.sent, &of) == nil {
			n.reason = of["reason"]
			delete(of, "reason")
			for _, name := range slices.Sorted(maps.Keys(of)) {
				path += " " + name + "=" + of[name]
			}
		}
	}
	n.requests = append(n.requests, path)
	result, local := n.answers[path]
	switch {
	case n.problem != nil && !local:
		answer.Refuse(w, n.problem)
	case n.cut && result == nil:
		panic(http.ErrAbortHandler)
	case result == nil:
		answer.JSON(w, map[string]bool{"done": true})
	default:
		if data, ok := result.([]byte); ok {
			w.Write(data)
		} else {
			answer.JSON(w, result)
		}
		if n.cut {
			w.(http.Flusher).Flush()
			panic(http.ErrAbortHandler)
		}
	}
}

func (n *fakeNode) calls() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.requests)
}

func (n *fakeNode) fail(p *answer.Problem) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.problem = p
}

// fakeCluster is a cluster of fake nodes with connections in memory.
type fakeCluster struct {
	t           *testing.T
	nodes       map[string]*memListener // by address
	unreachable error                   // of connections to other addresses
	installed   string                  // configuration file of the server on this machine
	stdin       string
}

type memListener struct {
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func (l *memListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}
func (l *memListener) Close() error   { l.once.Do(func() { close(l.closed) }); return nil }
func (l *memListener) Addr() net.Addr { return &net.TCPAddr{} }

// node starts a node with the address ID.example:5226.
func (f *fakeCluster) node(id string) *fakeNode {
	n := &fakeNode{answers: map[string]any{}}
	l := &memListener{conns: make(chan net.Conn), closed: make(chan struct{})}
	f.nodes[id+".example:5226"] = l
	server := &http.Server{Handler: n}
	go server.Serve(l)
	f.t.Cleanup(func() { server.Close() })
	return n
}

func (f *fakeCluster) dial(ctx context.Context, addr, _ string) (net.Conn, error) {
	l := f.nodes[addr]
	if l == nil {
		return nil, f.unreachable
	}
	near, far := net.Pipe()
	select {
	case l.conns <- far:
		return near, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// run runs a command line against the cluster.
func (f *fakeCluster) run(args ...string) result {
	f.t.Helper()
	var stdout, stderr bytes.Buffer
	p := &program{stdin: strings.NewReader(f.stdin), stdout: &stdout, stderr: &stderr, dial: f.dial, installed: f.installed}
	code := p.execute(f.t.Context(), args)
	return result{code, stdout.String(), stderr.String()}
}

// withCluster runs a test with an empty fake cluster in fake time.
func withCluster(t *testing.T, test func(t *testing.T, f *fakeCluster)) {
	t.Helper()
	// The first signal.Notify starts a goroutine of the runtime, which must not be in the bubble.
	c := make(chan os.Signal, 1)
	signal.Notify(c, syscall.SIGWINCH)
	signal.Stop(c)
	synctest.Test(t, func(t *testing.T) {
		test(t, &fakeCluster{t: t, nodes: map[string]*memListener{}, unreachable: errors.New("connection refused")})
	})
}

var noLeader = &answer.Problem{Status: http.StatusServiceUnavailable, Code: answer.NoLeader, Message: "no leader", Hint: "Start the members that are down."}

// Each command sends exactly one action, with a reason for the audit log, and prints the result.
func TestChanges(t *testing.T) {
	for _, c := range []struct {
		name, args, request string
	}{
		{"add", "members add d --raft d.example:5226 --client d.example:5225 --admin d.example:5280",
			"add-member admin=d.example:5280 client=d.example:5225 id=d raft=d.example:5226"},
		{"promote", "members promote d", "promote-member id=d"},
		{"remove", "members remove c", "remove-member id=c"},
		{"transfer-leader", "members transfer-leader", "transfer to="},
		{"transfer-leader-to", "members transfer-leader b", "transfer to=b"},
		{"locks-release", "locks release order-42 --token 7", "force-release key=order-42 token=7"},
		{"locks-drop-waiter", "locks drop-waiter order-42 17-x", "drop-waiter key=order-42 waiter=17-x"},
		{"connections-close", "connections close 12-x", "close-connection connection=12-x"},
		{"drain", "drain", "drain"},
	} {
		for _, form := range []string{"", "-json"} {
			t.Run(c.name+form, func(t *testing.T) {
				withCluster(t, func(t *testing.T, f *fakeCluster) {
					n := f.node("a")
					args := append(strings.Fields(c.args), "--node", "a.example:5226")
					want := "ticketing " + strings.Join(strings.Fields(c.args)[:1], " ")
					if form != "" {
						args, want = append(args, "--json", "--reason", "a test"), "a test"
					}
					golden(t, "cluster/"+c.name+form, f.run(args...).String())
					if got := n.calls(); !slices.Equal(got, []string{c.request}) || !strings.HasPrefix(n.reason, want) {
						t.Errorf("got requests %q with reason %q, want %q with %q", got, n.reason, c.request, want)
					}
				})
			})
		}
	}
}

// The output and the exit code when a server reports an error. A change that may have been made is not
// repeated.
func TestErrorsOfServers(t *testing.T) {
	problem := func(status int, code answer.Code, message, todo string) *answer.Problem {
		return &answer.Problem{Status: status, Code: code, Message: message, Hint: todo}
	}
	for _, c := range []struct {
		name    string
		problem *answer.Problem
		exit    int
	}{
		{"refused", problem(409, answer.Rejected, `without "c", only 1 of 2 voters would be healthy, but the cluster needs 2 to serve`, "Start c again, or add another node first."), exitRefused},
		{"stale", problem(409, answer.StaleToken, "the key is no longer held", "Nothing was changed. Check the key again."), exitRefused},
		{"unknown", problem(502, answer.Unknown, `remove "c": leadership lost while committing log`, "Check the list of members before you try again."), exitIndeterminate},
		{"invalid", problem(400, answer.BadRequest, "id is missing", ""), exitUsage},
		{"no-code", problem(500, "", "disk\nfull \x1b[2J", ""), exitError},
		{"no-answer", nil, exitIndeterminate},
	} {
		t.Run(c.name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, f *fakeCluster) {
				n := f.node("a")
				n.problem, n.cut = c.problem, true
				f.node("b")
				r := f.run("members", "remove", "c", "--node", "a.example:5226", "--node", "b.example:5226")
				golden(t, "cluster/error-"+c.name, r.String())
				if got := n.calls(); r.code != c.exit || len(got) != 1 {
					t.Errorf("exit code %d, requests %q, want exit code %d and one request", r.code, got, c.exit)
				}
			})
		})
	}
}

// A command waits for an election. If there is still no leader after adminclient.LeaderTimeout, it fails.
func TestCommandWaitsForALeader(t *testing.T) {
	withCluster(t, func(t *testing.T, f *fakeCluster) {
		n := f.node("a")
		n.fail(noLeader)
		time.AfterFunc(adminclient.LeaderTimeout/2, func() { n.fail(nil) })
		if r := f.run("members", "promote", "d", "--node", "a.example:5226"); r.code != exitOK {
			t.Errorf("got %v", r)
		}
		n.fail(noLeader)
		start := time.Now()
		r := f.run("members", "promote", "d", "--node", "a.example:5226", "--node", "gone.example:5226")
		golden(t, "cluster/error-no-leader", r.String())
		if took := time.Since(start); took > adminclient.LeaderTimeout+adminclient.RetryInterval {
			t.Errorf("gave up after %v", took)
		}
	})
}

// A command uses the first reachable node. If there is none, the error lists all nodes.
func TestUnreachableNodes(t *testing.T) {
	withCluster(t, func(t *testing.T, f *fakeCluster) {
		f.node("b")
		if r := f.run("members", "promote", "d", "--node", "a.example:5226", "--node", "b.example:5226"); r.code != exitOK {
			t.Errorf("got %v", r)
		}
		start := time.Now()
		golden(t, "cluster/error-unreachable", f.run("members", "promote", "d", "--node", "x.example:5226", "--node", "y.example:5226").String())
		golden(t, "cluster/error-unreachable-one", f.run("members", "list", "--node", "x.example:5226").String())
		if took := time.Since(start); took > 0 {
			t.Errorf("waited %v for unreachable nodes, want 0s", took)
		}
	})
}

// On a machine with an installed node, commands need no flags. This also works with non-default ports, and
// while the node is down.
func TestInstalledNodeNeedsNoFlags(t *testing.T) {
	withCluster(t, func(t *testing.T, f *fakeCluster) {
		f.node("b").answers["/overview"] = exampleOverview()
		f.installed = writeFile(t, "ticketing.toml", `insecure = true
[cluster]
node_id = "a"
data_dir = "/tmp"
members = [{id="a",raft="a.example:5226",client="a.example:5225"},{id="b",raft="b.example:5226",client="b.example:5225"}]
`)
		if r := f.run("status"); r.code != exitDegraded || !strings.HasPrefix(r.stdout, "DEGRADED") {
			t.Error(r)
		}
		f.installed = writeFile(t, "new.toml", `insecure = true
[cluster]
node_id = "e"
data_dir = "/tmp"
members = [{id="e",raft="e.example:5226",client="e.example:5225"},{id="b",raft="b.example:5226",client="b.example:5225"}]
`)
		if r := f.run("status"); !strings.Contains(r.stdout, "ticketing members add e") {
			t.Errorf("node that is not a member yet: %v", r)
		}
	})
}

func TestDrainIsSentOnlyToTheNamedNode(t *testing.T) {
	withCluster(t, func(t *testing.T, f *fakeCluster) {
		other := f.node("b")
		file := writeFile(t, "ticketing.toml", `insecure = true
[cluster]
node_id = "a"
data_dir = "/tmp"
members = [{id="a",raft="a.example:5226",client="a.example:5225"},{id="b",raft="b.example:5226",client="b.example:5225"}]
`)
		if r := f.run("drain", "--config", file); r.code != exitError {
			t.Errorf("named node is down: %v", r)
		}
		if r := f.run("drain", "--node", "a.example:5226", "--node", "b.example:5226"); r.code != exitUsage {
			t.Errorf("two nodes: %v", r)
		}
		if got := other.calls(); got != nil {
			t.Errorf("another node received %q", got)
		}
	})
}

// Each error of the link between nodes has its own advice.
func TestAdviceOnConnections(t *testing.T) {
	withCluster(t, func(t *testing.T, f *fakeCluster) {
		var b strings.Builder
		for _, a := range linkAdvice {
			f.unreachable = a.err
			r := f.run("members", "list", "--node", "a.example:5226")
			if r.code != exitError || !strings.Contains(r.stderr, a.todo) {
				t.Errorf("%v: %v", a.err, r)
			}
			b.WriteString(r.stderr + "\n")
		}
		golden(t, "cluster/error-streams", b.String())
		for _, err := range []error{link.ErrRefused, link.ErrRemoved, link.ErrWrongNode, link.ErrVersion, link.ErrUntrusted, link.ErrInsecure} {
			if !slices.ContainsFunc(linkAdvice, func(a struct {
				err  error
				todo string
			}) bool {
				return a.err == err
			}) {
				t.Errorf("missing advice for %v", err)
			}
		}
	})
}

// Commands find the nodes in a node's configuration: first the node itself with both its addresses, then
// the other members.
func TestConfigurationListsTheNodes(t *testing.T) {
	dir := t.TempDir()
	base := "[cluster]\nnode_id = \"b\"\ndata_dir = \"" + filepath.Join(dir, "data") + "\"\n"
	const members = `members = [{id="a",raft="a.example:5226",client="a.example:5225"},{id="b",raft="b.example:5226",client="b.example:5225"},{id="c",raft="c.example:5226",client="c.example:5225"}]`
	for _, c := range []struct {
		name, text string
		want       []target
	}{
		{"listed", "insecure = true\n" + base + "listen = \":5226\"\n" + members,
			[]target{{"b.example:5226", "b"}, {"127.0.0.1:5226", "b"}, {"a.example:5226", "a"}, {"c.example:5226", "c"}}},
		{"joining", "advertise = \"b.example:5225\"\n" + base + "listen = \"[::1]:5227\"", []target{{"[::1]:5227", "b"}}},
		{"error in another setting", "max_waiters = 0\nadvertise = \"b.example:5225\"\n" + base, []target{{"127.0.0.1:5226", "b"}}},
		{"listens on all addresses", "insecure = true\nadvertise = \"b.example:5225\"\n" + base + "listen = \"[::]:5227\"", []target{{"127.0.0.1:5227", "b"}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			cfg, err := loadConfig(newTestProgram(), writeFile(t, "ticketing.toml", c.text))
			if err != nil {
				t.Fatal(err)
			}
			if got := targetsOf(&cfg); !slices.Equal(got, c.want) {
				t.Errorf("got %v, want %v", got, c.want)
			}
		})
	}
	r := ticketing(t, nil, "members", "list", "--config", writeFile(t, "ticketing.toml", "[cluster]\nnode_id = \"a\"\n"))
	if r.code != exitError || !strings.Contains(r.stderr, "cluster.data_dir") {
		t.Errorf("invalid configuration: %v", r)
	}
}
