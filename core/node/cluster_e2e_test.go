package node_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/core/internal/testca"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// testCluster is a cluster on the loopback interface, with TLS certificates.
type testCluster struct {
	t       *testing.T
	flags   []map[string]string
	clients []string
	nodes   []*node.Node
	logs    []*logBuffer
}

// newTestCluster configures the nodes n1, n2, … without starting them.
func newTestCluster(t *testing.T, size int) *testCluster {
	t.Helper()
	c := &testCluster{t: t, nodes: make([]*node.Node, size), logs: make([]*logBuffer, size)}
	ca := testca.New(t)
	file := ca.WriteFile(t, t.TempDir())
	var members, rafts []string
	for i := range size {
		rafts = append(rafts, testenv.FreeAddr(t))
		c.clients = append(c.clients, testenv.FreeAddr(t))
		members = append(members, fmt.Sprintf("n%d=%s=%s", i+1, rafts[i], c.clients[i]))
	}
	for i := range size {
		id, dir := fmt.Sprintf("n%d", i+1), t.TempDir()
		cert, key := ca.Node(t, id).WriteFiles(t, dir)
		c.flags = append(c.flags, map[string]string{
			"listen": c.clients[i], "cluster-listen": rafts[i], "cluster-node-id": id, "cluster-data-dir": filepath.Join(dir, "data"),
			"cluster-members": strings.Join(members, ","), "cluster-cert": cert, "cluster-key": key, "cluster-ca": file,
		})
	}
	c.setTimeouts("500ms")
	t.Cleanup(func() {
		for i := range c.nodes {
			c.stop(i)
		}
	})
	return c
}

// setTimeouts sets how long a busy machine can delay the nodes without causing an election. The start takes
// longer accordingly.
func (c *testCluster) setTimeouts(d string) {
	for _, flags := range c.flags {
		flags["cluster-heartbeat-timeout"], flags["cluster-election-timeout"], flags["cluster-leader-lease-timeout"] = d, d, d
	}
}

func (c *testCluster) start(i int) error {
	c.logs[i] = &logBuffer{}
	n, err := node.Start(c.t.Context(), load(c.t, c.flags[i]), node.Options{Logger: slog.New(slog.NewTextHandler(c.logs[i], nil))})
	c.nodes[i] = n
	return err
}

func (c *testCluster) startAll() {
	c.t.Helper()
	for i := range c.nodes {
		if err := c.start(i); err != nil {
			c.t.Fatal(err)
		}
	}
	for i := range c.nodes {
		c.awaitReady(i)
	}
}

// stop closes a node and checks that it stops without an error.
func (c *testCluster) stop(i int) {
	if c.nodes[i] == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	if err := c.nodes[i].Close(ctx); err != nil {
		c.t.Errorf("close n%d: %v\n%s", i+1, err, c.logs[i])
	}
	c.nodes[i] = nil
}

func (c *testCluster) awaitReady(i int) {
	c.t.Helper()
	testenv.AwaitNoError(c.t, testenv.Patience, func() error {
		err := c.nodes[i].Ready()
		if err != nil || c.nodes[i].Addr() == nil {
			return fmt.Errorf("n%d is not ready: %v\n%s", i+1, err, c.logs[i])
		}
		return nil
	})
}

func (c *testCluster) broker() *client.Broker {
	c.t.Helper()
	b, err := client.Connect(c.clients...)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { b.Close() })
	return b
}

// acquire retries while the answer is ErrBusy. A draining node answers so until the client
// knows the new leader.
func acquire(t *testing.T, b *client.Broker, key string, wait, lease time.Duration) (ticket *client.Ticket) {
	t.Helper()
	testenv.AwaitNoError(t, wait, func() (err error) {
		ticket, err = b.Acquire(t.Context(), key, wait, lease, 0)
		if err != nil && !errors.Is(err, client.ErrBusy) {
			t.Fatal(err)
		}
		return err
	})
	return ticket
}

// Grants survive the restart, and later tokens are greater.
func TestClusterOfOneKeepsLocksOverARestart(t *testing.T) {
	c := newTestCluster(t, 1)
	c.flags[0]["listen"] = c.clients[0]
	c.startAll()
	b, err := client.New(client.Config{Addrs: []string{c.clients[0]}})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	held := acquire(t, b, "held", 10*time.Second, 200*time.Second)
	if held.Domain() != client.DomainCluster {
		t.Errorf("domain: got %v, want %v", held.Domain(), client.DomainCluster)
	}
	token := held.Token()
	held.Detach()
	c.stop(0)
	c.startAll()
	if _, err := b.Acquire(t.Context(), "held", 0, time.Second, 0); !errors.Is(err, client.ErrTimeout) {
		// The first attempt may fail because the restart has closed the session.
		if _, err = b.Acquire(t.Context(), "held", time.Second, time.Second, 0); !errors.Is(err, client.ErrTimeout) {
			t.Errorf("acquire of a key that was locked before the restart: got %v, want %v", err, client.ErrTimeout)
		}
	}
	if err := b.WaitReady(t.Context()); err != nil {
		t.Fatal(err)
	}
	if next := acquire(t, b, "next", 10*time.Second, time.Second); next.Token() <= token {
		t.Errorf("token %d after the restart, %d before", next.Token(), token)
	}
	if err := b.Release(t.Context(), "held", token); err != nil {
		t.Errorf("release of a lock from before the restart: %v", err)
	}
}

// The node also reports why it isn't ready.
func TestNodeWithoutALeaderOpensNoPort(t *testing.T) {
	c := newTestCluster(t, 3)
	if err := c.start(0); err != nil {
		t.Fatal(err)
	}
	for range 30 {
		if c.nodes[0].Ready() == nil || c.nodes[0].Addr() != nil {
			t.Fatal("a node without a leader is ready")
		}
		if nc, err := net.Dial("tcp", c.clients[0]); err == nil {
			nc.Close()
			t.Fatal("a node without a leader accepts connections")
		}
		time.Sleep(10 * time.Millisecond)
	}
	if err := c.nodes[0].Ready(); err == nil || err.Error() == "" {
		t.Error("Ready returned no reason")
	}
	for i := 1; i < 3; i++ {
		if err := c.start(i); err != nil {
			t.Fatal(err)
		}
	}
	for i := range 3 {
		c.awaitReady(i)
	}
	acquire(t, c.broker(), "k", 10*time.Second, time.Second)
}

// Load balancers send clients to a node as soon as it is ready.
func TestAReadyNodeAcceptsConnections(t *testing.T) {
	for _, c := range []struct {
		name  string
		flags func() map[string]string
	}{
		{"in memory", func() map[string]string { return map[string]string{"listen": testenv.FreeAddr(t)} }},
		{"durable", func() map[string]string {
			return map[string]string{"listen": testenv.FreeAddr(t), "data-dir": t.TempDir()}
		}},
		{"cluster", func() map[string]string { return newTestCluster(t, 1).flags[0] }},
	} {
		t.Run(c.name, func(t *testing.T) {
			flags := c.flags()
			n, err := node.Start(t.Context(), load(t, flags), node.Options{})
			if err != nil {
				t.Fatal(err)
			}
			defer shut(t, n)
			// The pauses of testenv.Await would give a late listener the time to open.
			for end := time.Now().Add(testenv.Patience); n.Ready() != nil; time.Sleep(100 * time.Microsecond) {
				if time.Now().After(end) {
					t.Fatalf("not ready: %v", n.Ready())
				}
			}
			nc, err := net.Dial("tcp", flags["listen"])
			if err != nil {
				t.Fatalf("a ready node rejects connections: %v", err)
			}
			nc.Close()
		})
	}
}

// A rolling restart loses no locks, and clients find each new leader.
func TestARollingRestart(t *testing.T) {
	c := newTestCluster(t, 3)
	c.startAll()
	b := c.broker()
	held := acquire(t, b, "held", 10*time.Second, 200*time.Second)
	for i := range c.nodes {
		c.stop(i)
		ticket := acquire(t, b, "other", 20*time.Second, 10*time.Second)
		if ticket.Token() <= held.Token() {
			t.Errorf("token %d after %d", ticket.Token(), held.Token())
		}
		if err := ticket.Release(t.Context()); err != nil && !errors.Is(err, client.ErrIndeterminate) {
			t.Error(err)
		}
		if err := c.start(i); err != nil {
			t.Fatal(err)
		}
		c.awaitReady(i)
	}
	if err := held.Release(t.Context()); err != nil {
		t.Errorf("release of a lock from before the restarts: %v", err)
	}
}

// If the new certificate is invalid, the old one stays in use.
func TestReloadTakesClusterCertificates(t *testing.T) {
	c := newTestCluster(t, 1)
	c.startAll()
	good := load(t, c.flags[0])
	if err := c.nodes[0].Reload(good); err != nil {
		t.Errorf("reload of the same configuration: %v", err)
	}
	bad := good
	bad.Cluster.Cert, bad.Cluster.Key = testca.New(t).Node(t, "n1").WriteFiles(t, t.TempDir())
	if err := c.nodes[0].Reload(bad); err == nil {
		t.Error("Reload accepted a certificate of another CA")
	}
}
