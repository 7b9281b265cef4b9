//go:build e2e

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// testCluster is a cluster without credentials, with the commands that tests send to it. Its Nodes end with the spares,
// which can be added as members later.
type testCluster struct {
	*testcluster.Cluster
	t *testing.T
}

// defaultTimers are the defaults in core/config.
var defaultTimers = []string{"--cluster-heartbeat-timeout", "500ms", "--cluster-election-timeout", "500ms", "--cluster-leader-lease-timeout", "250ms"}

// newCluster creates a cluster with testcluster.SlowTimers, but starts no node. flags are additional flags for all
// nodes, and override the timers.
func newCluster(t *testing.T, size, spares int, flags ...string) *testCluster {
	t.Helper()
	if size+spares > 1 { // a node that is alone can't lose an election
		flags = slices.Concat(testcluster.SlowTimers, flags)
	}
	c := testcluster.New(t, testcluster.Options{Bare: true, Size: size, Spares: spares, Program: thisTest, Variables: serverVariables(), Flags: flags})
	for _, n := range c.Spares {
		n.Set("cluster.members", nil)
	}
	c.Nodes, c.Spares = slices.Concat(c.Nodes, c.Spares), nil
	return &testCluster{c, t}
}

// startCluster starts the members of a newCluster, and waits until they know the leader.
func startCluster(t *testing.T, size, spares int, flags ...string) *testCluster {
	t.Helper()
	c := newCluster(t, size, spares, flags...)
	c.Of(c.Nodes[:size]...).Start()
	return c
}

// announce replaces the addresses that the nodes have of each other, and that they give to clients. It needs nodes
// that have never run.
func (c *testCluster) announce(addresses func(n *testcluster.Node) (raft, client string)) {
	var members []string
	for _, n := range c.Nodes {
		raft, client := addresses(n)
		members = append(members, n.ID+"="+raft+"="+client)
	}
	for _, n := range c.Nodes {
		n.Flags = append(n.Flags, "--cluster-members", strings.Join(members, ","))
	}
}

// stop shuts a node down, and checks its exit code.
func (c *testCluster) stop(n *testcluster.Node) {
	c.t.Helper()
	if code := n.Stop(); code != exitOK {
		c.t.Errorf("%s: exit code %d, want %d", n.ID, code, exitOK)
	}
}

// serving waits until exactly one node serves as the leader, and returns it. A request to a leader that is about to
// learn of its successor has an unknown outcome. Unlike Leader, it doesn't need an answer of the other nodes, which may
// be removed, broken or still starting.
func (c *testCluster) serving() *testcluster.Node {
	c.t.Helper()
	var leaders []*testcluster.Node
	testenv.Await(c.t, "exactly one node that serves", func() bool {
		leaders = slices.DeleteFunc(c.Running(), func(n *testcluster.Node) bool { return n.LeaderAddr() != n.Addr })
		return len(leaders) == 1
	})
	return leaders[0]
}

// transferTo makes a node the leader.
func (c *testCluster) transferTo(n *testcluster.Node) {
	c.t.Helper()
	c.mustOperate(n, "members", "transfer-leader", n.ID)
	c.Of(n).Leader()
}

// addrs returns the client addresses of all running nodes.
func (c *testCluster) addrs() (addrs []string) {
	for _, n := range c.Running() {
		addrs = append(addrs, n.Addr)
	}
	return addrs
}

func (c *testCluster) env(more ...string) []string {
	return address(strings.Join(c.addrs(), ",")).env(more...)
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
	testenv.Await(c.t, "a leader that grants "+key, func() bool {
		c.serving()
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
	c.serving()
	r := ticketing(c.t, c.env(), "acquire", key, "--wait", "0s")
	if r.code != exitOK && r.code != exitTimeout {
		c.t.Fatalf("acquire %s --wait 0s: %v", key, r)
	}
	return r.code == exitTimeout
}

// operate runs a command that manages the cluster, and sends it to a node.
func (c *testCluster) operate(n *testcluster.Node, args ...string) result {
	c.t.Helper()
	return ticketing(c.t, nil, append(args, "--node", n.Raft)...)
}

// mustOperate repeats a command until it succeeds. It may fail at first because a node has not caught up,
// or because the leader has just changed.
func (c *testCluster) mustOperate(n *testcluster.Node, args ...string) {
	c.t.Helper()
	testenv.AwaitNoError(c.t, testenv.Patience, func() error {
		if r := c.operate(n, args...); r.code != exitOK {
			return fmt.Errorf("%s: %v", args, r)
		}
		return nil
	})
}

// members returns the members by ID.
func (c *testCluster) members(n *testcluster.Node) (map[string]api.Member, error) {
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
func (c *testCluster) awaitMembers(n *testcluster.Node, what string, right func(map[string]api.Member) bool) {
	c.t.Helper()
	testenv.Await(c.t, what, func() bool {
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
