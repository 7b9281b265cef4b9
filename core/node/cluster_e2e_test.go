package node_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/core/internal/testca"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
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
	c.setTimeouts(0, quickTimeout)
	for i := 1; i < size; i++ {
		c.setTimeouts(i, steadyTimeout)
	}
	t.Cleanup(func() {
		for _, n := range c.nodes {
			if n != nil {
				n.Drain(t.Context()) // the context has ended, so the leader doesn't wait for a successor
			}
		}
		c.stopAll()
	})
	return c
}

// With steadyTimeout, a stalled process causes no election, but the first one would take up to 10 seconds.
// So n1 begins with quickTimeout.
const quickTimeout, steadyTimeout = "500ms", "5s"

func (c *testCluster) setTimeouts(i int, timeout string) {
	for _, name := range []string{"heartbeat", "election", "leader-lease"} {
		c.flags[i]["cluster-"+name+"-timeout"] = timeout
	}
}

func (c *testCluster) start(i int) error {
	c.logs[i] = &logBuffer{}
	n, err := node.Start(c.t.Context(), load(c.t, c.flags[i]), node.Options{Logger: slog.New(slog.NewTextHandler(c.logs[i], nil))})
	c.nodes[i] = n
	return err
}

// startAll starts a healthy cluster that keeps its leader until the test changes that.
func (c *testCluster) startAll() {
	c.t.Helper()
	c.startStopped()
	if len(c.nodes) == 1 {
		return
	}
	c.stop(0)
	c.setTimeouts(0, steadyTimeout)
	c.startStopped()
}

// startStopped starts the nodes that aren't running, and waits until the leader finds all of them healthy.
func (c *testCluster) startStopped() {
	c.t.Helper()
	for i, n := range c.nodes {
		if n != nil {
			continue
		}
		if err := c.start(i); err != nil {
			c.t.Fatal(err)
		}
	}
	isUnhealthy := func(m replica.MemberState) bool { return m.Health != replica.Healthy }
	testenv.Await(c.t, "healthy members", func() bool {
		return !slices.ContainsFunc(c.nodes[c.leader()].Members(), isUnhealthy)
	})
	for i := range c.nodes {
		c.awaitReady(i)
	}
}

// stopAll stops all nodes at the same time.
func (c *testCluster) stopAll() {
	var stopping sync.WaitGroup
	for i := range c.nodes {
		stopping.Go(func() { c.stop(i) })
	}
	stopping.Wait()
}

// stop closes a node and checks that it stops without an error.
func (c *testCluster) stop(i int) {
	if c.nodes[i] == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), testenv.Patience)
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
func acquire(t *testing.T, b *client.Broker, key string) (ticket *client.Ticket) {
	t.Helper()
	testenv.AwaitNoError(t, testenv.Patience, func() (err error) {
		ticket, err = b.Acquire(t.Context(), key, testenv.Patience, 200*time.Second, 0)
		if err != nil && !errors.Is(err, client.ErrBusy) {
			t.Fatal(err)
		}
		return err
	})
	return ticket
}

// Grants survive the restart, and later tokens are greater.
func TestClusterOfOneKeepsLocksOverARestart(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 1)
	c.flags[0]["listen"] = c.clients[0]
	c.startAll()
	b, err := client.New(client.Config{Addrs: []string{c.clients[0]}})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	held := acquire(t, b, "held")
	if held.Domain() != client.DomainCluster {
		t.Errorf("domain: got %v, want %v", held.Domain(), client.DomainCluster)
	}
	token := held.Token()
	held.Detach()
	c.stop(0)
	c.startAll()
	if next := acquire(t, b, "next"); next.Token() <= token {
		t.Errorf("token %d after the restart, %d before", next.Token(), token)
	}
	if _, err := b.Acquire(t.Context(), "held", 0, time.Minute, 0); !errors.Is(err, client.ErrTimeout) {
		t.Errorf("acquire of a key that was locked before the restart: got %v, want %v", err, client.ErrTimeout)
	}
	if err := b.Release(t.Context(), "held", token); err != nil {
		t.Errorf("release of a lock from before the restart: %v", err)
	}
}

// The node also reports why it isn't ready.
func TestNodeWithoutALeaderOpensNoPort(t *testing.T) {
	t.Parallel()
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
	c.startStopped()
	acquire(t, c.broker(), "k")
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
	t.Parallel()
	c := newTestCluster(t, 3)
	c.startAll()
	b := c.broker()
	held := acquire(t, b, "held")
	for i := range c.nodes {
		c.stop(i)
		ticket := acquire(t, b, fmt.Sprint("other-", i))
		if ticket.Token() <= held.Token() {
			t.Errorf("token %d after %d", ticket.Token(), held.Token())
		}
		if err := ticket.Release(t.Context()); err != nil && !errors.Is(err, client.ErrIndeterminate) {
			t.Error(err)
		}
		c.startStopped()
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
