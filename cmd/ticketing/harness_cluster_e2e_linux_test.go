//go:build e2e

package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/test/need"
)

// The tests with clusters start real processes that write to disk. They take minutes, so they have the
// build tag e2e, which "make test" sets.

// clusterNode is a node of a cluster, with its process while it is running.
type clusterNode struct {
	id, dir             string
	client, raft, admin string // addresses
	flags               []string
	wrap                []string // a command that starts the program, with its arguments
	cmd                 *exec.Cmd
	log                 *lines
}

// testCluster is a cluster with its members and spare nodes. Spare nodes can be added as members later.
type testCluster struct {
	t     *testing.T
	nodes []*clusterNode
}

// slowTimers prevent unwanted elections on a busy machine. Most tests don't depend on how fast a new leader
// is elected.
var slowTimers = []string{"--cluster-heartbeat-timeout", "2s", "--cluster-election-timeout", "2s", "--cluster-leader-lease-timeout", "2s"}

// defaultTimers are the defaults in core/config.
var defaultTimers = []string{"--cluster-heartbeat-timeout", "500ms", "--cluster-election-timeout", "500ms", "--cluster-leader-lease-timeout", "250ms"}

// newCluster creates a cluster with slowTimers, but starts no node. flags are additional flags for all
// nodes, and override the timers.
func newCluster(t *testing.T, size, spares int, flags ...string) *testCluster {
	t.Helper()
	c := &testCluster{t: t}
	ports := freePorts(t, 3*(size+spares))
	dir := t.TempDir()
	var members []string
	for i := range size + spares {
		n := &clusterNode{
			id: fmt.Sprintf("n%d", i+1), client: ports[3*i], raft: ports[3*i+1], admin: ports[3*i+2],
		}
		n.dir = filepath.Join(dir, n.id)
		if i < size {
			members = append(members, n.id+"="+n.raft+"="+n.client)
		}
		c.nodes = append(c.nodes, n)
	}
	for i, n := range c.nodes {
		n.flags = []string{"--cluster-node-id", n.id, "--cluster-data-dir", n.dir, "--cluster-listen", n.raft,
			"--listen", n.client, "--admin-listen", n.admin, "--log-format", "json"}
		if i < size {
			n.flags = append(n.flags, "--cluster-members", strings.Join(members, ","))
		} else {
			n.flags = append(n.flags, "--advertise", n.client)
		}
		n.flags = slices.Concat(n.flags, slowTimers, flags)
	}
	return c
}

// startCluster starts a cluster and waits until it has a leader.
func startCluster(t *testing.T, size, spares int, flags ...string) *testCluster {
	t.Helper()
	c := newCluster(t, size, spares, flags...)
	for _, n := range c.nodes[:size] {
		c.start(n)
	}
	for _, n := range c.nodes[:size] {
		c.awaitReady(n)
	}
	return c
}

// Ports of nodes. They are outside the range that the kernel uses for outgoing connections. Otherwise, a
// connection could take the port of a node that is down, or even connect to itself. The dashboards' tests,
// which run at the same time, use the ports above.
const lowestPort, highestPort = 20000, 28000

// lastPort is the last port that freePorts has returned.
var lastPort atomic.Int64

// freePorts returns unused loopback addresses. Each call returns others, because nodes may be down.
func freePorts(t *testing.T, n int) (addrs []string) {
	t.Helper()
	for range highestPort - lowestPort {
		port := lowestPort + lastPort.Add(1)%(highestPort-lowestPort)
		addr := net.JoinHostPort("127.0.0.1", strconv.FormatInt(port, 10))
		if l, err := net.Listen("tcp", addr); err == nil {
			l.Close()
			addrs = append(addrs, addr)
		}
		if len(addrs) == n {
			return addrs
		}
	}
	t.Fatal("no free ports")
	return nil
}

// start starts a node with its existing data.
func (c *testCluster) start(n *clusterNode) {
	c.t.Helper()
	n.cmd = programCommand(nil, append([]string{"serve"}, n.flags...)...)
	if len(n.wrap) > 0 {
		path, err := exec.LookPath(n.wrap[0])
		if err != nil {
			c.t.Fatal(err)
		}
		n.cmd.Path, n.cmd.Args = path, append(append([]string{}, n.wrap...), n.cmd.Args...)
	}
	n.log = readLines(c.t, &n.cmd.Stderr)
	if err := n.cmd.Start(); err != nil {
		c.t.Fatal(err)
	}
	cmd, log := n.cmd, n.log
	c.t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
		if c.t.Failed() {
			c.t.Logf("%s, pid %d, logged:\n%s", n.id, cmd.Process.Pid, log)
		}
	})
}

// kill kills a node, as a crash would.
func (c *testCluster) kill(n *clusterNode) {
	c.t.Helper()
	n.cmd.Process.Kill()
	n.cmd.Wait()
	n.cmd = nil
}

// stop shuts a node down with TERM and waits for its end.
func (c *testCluster) stop(n *clusterNode) {
	c.t.Helper()
	if err := n.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		c.t.Fatal(err)
	}
	if code := waitExit(c.t, n.cmd); code != exitOK {
		c.t.Errorf("%s: exit code %d, want %d:\n%s", n.id, code, exitOK, n.log)
	}
	n.cmd = nil
}

// leaderFrom returns the address of the leader from a node's ready frame.
func leaderFrom(addr string) (string, error) {
	conn, err := net.DialTimeout("tcp", addr, time.Second)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(2 * time.Second)) // a stopped process accepts connections but doesn't answer
	in := bufio.NewReader(conn)
	challenge, err := in.ReadBytes('\n')
	if err != nil {
		return "", err
	}
	nonce, err := wire.ParseChallenge(bytes.TrimSuffix(challenge, []byte("\n")))
	if err != nil {
		return "", err
	}
	digest := wire.Digest(nil, nonce)
	if _, err := conn.Write(append(digest[:], '\n')); err != nil {
		return "", err
	}
	ready, err := in.ReadString('\n')
	if err != nil {
		return "", err
	}
	if ready[0] != byte(wire.OpLeader) {
		return "", fmt.Errorf("unexpected ready frame %q", ready)
	}
	return strings.TrimSuffix(ready[1:], "\n"), nil
}

// leader waits for a node that serves as the leader, and returns it.
func (c *testCluster) leader() *clusterNode {
	c.t.Helper()
	var found *clusterNode
	eventually(c.t, "a leader", func() bool {
		for _, n := range c.nodes {
			if n.cmd == nil {
				continue
			}
			if addr, err := leaderFrom(n.client); err == nil && addr == n.client {
				found = n
				return true
			}
		}
		return false
	})
	return found
}

// awaitReady waits until a node is the leader or knows it.
func (c *testCluster) awaitReady(n *clusterNode) {
	c.t.Helper()
	eventually(c.t, n.id+" knowing a leader", func() bool {
		_, err := leaderFrom(n.client)
		return err == nil
	})
}

// others returns all running nodes except one.
func (c *testCluster) others(but *clusterNode) (list []*clusterNode) {
	for _, n := range c.nodes {
		if n != but && n.cmd != nil {
			list = append(list, n)
		}
	}
	return list
}

// addrs returns the client addresses of all running nodes.
func (c *testCluster) addrs() (addrs []string) {
	for _, n := range c.nodes {
		if n.cmd != nil {
			addrs = append(addrs, n.client)
		}
	}
	return addrs
}

// env returns the environment with which client commands use all running nodes.
func (c *testCluster) env() []string {
	return []string{"TICKETING_ADDR=" + strings.Join(c.addrs(), ",")}
}

// broker returns a broker for all running nodes. It is closed at the end of the test.
func (c *testCluster) broker() *client.Broker {
	c.t.Helper()
	b, err := client.New(client.Config{Addrs: c.addrs()})
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { b.Close() })
	return b
}

// acquire acquires a key and returns its token. It retries while the cluster is busy: a node that is losing
// its leadership rejects acquires.
func (c *testCluster) acquire(key string, lease time.Duration) uint64 {
	c.t.Helper()
	var r result
	eventually(c.t, "a leader that grants "+key, func() bool {
		c.leader()
		r = ticketing(c.t, c.env(), "acquire", key, "--lease", lease.String(), "--wait", "20s")
		return r.code != exitBusy
	})
	if r.code != exitOK {
		c.t.Fatalf("acquire %s: %v", key, r)
	}
	return number(c.t, strings.TrimSpace(r.stdout))
}

// isHeld reports whether a key is held. If it is free, isHeld acquires it and leaves it held.
func (c *testCluster) isHeld(key string) bool {
	c.t.Helper()
	c.leader()
	r := ticketing(c.t, c.env(), "acquire", key, "--wait", "0s")
	if r.code != exitOK && r.code != exitTimeout {
		c.t.Fatalf("acquire %s --wait 0s: %v", key, r)
	}
	return r.code == exitTimeout
}

// operate runs a command that manages the cluster, and sends it to a node.
func (c *testCluster) operate(n *clusterNode, args ...string) result {
	c.t.Helper()
	return ticketing(c.t, nil, append(args, "--node", n.raft)...)
}

// mustOperate repeats a command until it succeeds. It may fail at first because a node has not caught up,
// or because the leader has just changed.
func (c *testCluster) mustOperate(n *clusterNode, args ...string) {
	c.t.Helper()
	var last result
	eventually(c.t, strings.Join(args, " "), func() bool {
		last = c.operate(n, args...)
		if last.code != exitOK {
			time.Sleep(200 * time.Millisecond)
		}
		return last.code == exitOK
	})
}

// members returns the members by ID.
func (c *testCluster) members(n *clusterNode) (map[string]api.Member, error) {
	c.t.Helper()
	r := c.operate(n, "members", "list", "--json")
	if r.code != exitOK {
		return nil, errors.New(r.String())
	}
	var list api.Cluster
	if err := json.Unmarshal([]byte(r.stdout), &list); err != nil {
		c.t.Fatalf("%v: %v", err, r)
	}
	members := map[string]api.Member{}
	for _, m := range list.Members {
		members[m.ID] = m
	}
	return members, nil
}

// awaitMembers waits until right returns true for the members. what describes the expected state.
func (c *testCluster) awaitMembers(n *clusterNode, what string, right func(map[string]api.Member) bool) {
	c.t.Helper()
	eventually(c.t, what, func() bool {
		members, err := c.members(n)
		return err == nil && right(members)
	})
}

// needsRoot skips the test if it doesn't run as root or a tool is missing. If CI is set, the test fails
// instead.
func needsRoot(t *testing.T, tools ...string) {
	t.Helper()
	if os.Geteuid() != 0 {
		need.Missing(t, "root")
	}
	for _, tool := range tools {
		need.Tool(t, tool)
	}
}
