package clitest

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// Cluster is a cluster without credentials, with the commands that tests send to it. Its Nodes end with the spares,
// which can be added as members later.
type Cluster struct {
	*testcluster.Cluster
	T *testing.T
}

// DefaultTimers are the defaults in core/config.
var DefaultTimers = []string{"--cluster-heartbeat-timeout", "500ms", "--cluster-election-timeout", "500ms", "--cluster-leader-lease-timeout", "250ms"}

// NewCluster creates a cluster with testcluster.SlowTimers, but starts no node. flags are additional flags for all
// nodes, and override the timers.
func NewCluster(t *testing.T, size, spares int, flags ...string) *Cluster {
	t.Helper()
	c := testcluster.New(t, testcluster.Options{Bare: true, Size: size, Spares: spares, Program: Binary, Variables: ServerVariables(), Flags: flags})
	for _, n := range c.Spares {
		n.Set("cluster.members", nil)
	}
	c.Nodes, c.Spares = slices.Concat(c.Nodes, c.Spares), nil
	return &Cluster{c, t}
}

// StartCluster starts the members of a NewCluster, and waits until they know the leader.
func StartCluster(t *testing.T, size, spares int, flags ...string) *Cluster {
	t.Helper()
	c := NewCluster(t, size, spares, flags...)
	c.Of(c.Nodes[:size]...).Start()
	return c
}

// Announce replaces the addresses that the nodes have of each other, and that they give to clients. It needs nodes
// that have never run.
func (c *Cluster) Announce(addresses func(n *testcluster.Node) (raft, client string)) {
	var members []string
	for _, n := range c.Nodes {
		raft, client := addresses(n)
		members = append(members, n.ID+"="+raft+"="+client)
	}
	for _, n := range c.Nodes {
		n.Flags = append(n.Flags, "--cluster-members", strings.Join(members, ","))
	}
}

// StopCleanly shuts a node down, and checks its exit code.
func (c *Cluster) StopCleanly(n *testcluster.Node) {
	c.T.Helper()
	if code := n.Stop(); code != exitcode.OK {
		c.T.Errorf("%s: exit code %d, want %d", n.ID, code, exitcode.OK)
	}
}

// Serving waits until exactly one node serves as the leader, and returns it. A request to a leader that is about to
// learn of its successor has an unknown outcome. Unlike Leader, it doesn't need an answer of the other nodes, which may
// be removed, broken or still starting.
func (c *Cluster) Serving() *testcluster.Node {
	c.T.Helper()
	var leaders []*testcluster.Node
	testenv.Await(c.T, "exactly one node that serves", func() bool {
		leaders = slices.DeleteFunc(c.Running(), func(n *testcluster.Node) bool { return n.LeaderAddr() != n.Addr })
		return len(leaders) == 1
	})
	return leaders[0]
}

// TransferTo makes a node the leader.
func (c *Cluster) TransferTo(n *testcluster.Node) {
	c.T.Helper()
	c.MustOperate(n, "members", "transfer-leader", n.ID)
	c.Of(n).Leader()
}

// Addrs returns the client addresses of all running nodes.
func (c *Cluster) Addrs() (addrs []string) {
	for _, n := range c.Running() {
		addrs = append(addrs, n.Addr)
	}
	return addrs
}

// Env implements Service with the running nodes.
func (c *Cluster) Env(more ...string) []string {
	return append(Address(strings.Join(c.Addrs(), ",")).Env(testenv.StateEnv(c.T)), more...)
}

// Broker returns a broker for all running nodes. It is closed at the end of the test.
func (c *Cluster) Broker() *client.Broker {
	c.T.Helper()
	b, err := client.New(client.Config{Addrs: c.Addrs()})
	if err != nil {
		c.T.Fatal(err)
	}
	c.T.Cleanup(func() { b.Close() })
	return b
}

// Acquire acquires a key and returns its token. It retries while the cluster is busy: a node that is losing
// its leadership rejects acquires.
func (c *Cluster) Acquire(key string, lease time.Duration) uint64 {
	c.T.Helper()
	var r Result
	testenv.Await(c.T, "a leader that grants "+key, func() bool {
		c.Serving()
		r = Run(c.T, c.Env(), "acquire", key, "--lease", lease.String(), "--wait", "20s")
		return r.Code != exitcode.Busy
	})
	if r.Code != exitcode.OK {
		c.T.Fatalf("acquire %s: %v", key, r)
	}
	return Number(c.T, strings.TrimSpace(r.Stdout))
}

// IsHeld reports whether a key is held. If it is free, IsHeld acquires it and leaves it held.
func (c *Cluster) IsHeld(key string) bool {
	c.T.Helper()
	c.Serving()
	r := Run(c.T, c.Env(), "acquire", key, "--lease=30s", "--wait", "0s")
	if r.Code != exitcode.OK && r.Code != exitcode.Timeout {
		c.T.Fatalf("acquire %s --wait 0s: %v", key, r)
	}
	return r.Code == exitcode.Timeout
}

// Operate runs a command that manages the cluster, and sends it to a node.
func (c *Cluster) Operate(n *testcluster.Node, args ...string) Result {
	c.T.Helper()
	return Run(c.T, nil, append(args, "--node", n.Raft)...)
}

// MustOperate repeats a command until it succeeds. It may fail at first because a node has not caught up,
// or because the leader has just changed.
func (c *Cluster) MustOperate(n *testcluster.Node, args ...string) {
	c.T.Helper()
	testenv.AwaitNoError(c.T, testenv.Patience, func() error {
		if r := c.Operate(n, args...); r.Code != exitcode.OK {
			return fmt.Errorf("%s: %v", args, r)
		}
		return nil
	})
}

// members returns the members by ID.
func (c *Cluster) members(n *testcluster.Node) (map[string]apitypes.Member, error) {
	c.T.Helper()
	r := c.Operate(n, "members", "list", "--json")
	if r.Code != exitcode.OK {
		return nil, errors.New(r.String())
	}
	var list apitypes.Cluster
	if err := json.Unmarshal([]byte(r.Stdout), &list); err != nil {
		c.T.Fatalf("%v: %v", err, r)
	}
	members := map[string]apitypes.Member{}
	for _, m := range list.Members {
		members[m.ID] = m
	}
	return members, nil
}

// AwaitMembers waits until right returns true for the members. what describes the expected state.
func (c *Cluster) AwaitMembers(n *testcluster.Node, what string, right func(map[string]apitypes.Member) bool) {
	c.T.Helper()
	testenv.Await(c.T, what, func() bool {
		members, err := c.members(n)
		return err == nil && right(members)
	})
}

// NeedsRoot skips the test if it doesn't run as root or a tool is missing. If CI is set, the test fails
// instead.
func NeedsRoot(t *testing.T, tools ...string) {
	t.Helper()
	if os.Geteuid() != 0 {
		need.Missing(t, "root")
	}
	for _, tool := range tools {
		need.Tool(t, tool)
	}
}
