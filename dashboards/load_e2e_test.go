//go:build e2e

package dashboards_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// cluster is what Prometheus scrapes and the load uses: three nodes, or a single server.
type cluster struct {
	t         *testing.T
	nodes     []*testcluster.Node
	tokenFile string // empty if the nodes need no token
}

// limits are the nodes' environment variables. The waiter limit is low enough to be reached.
var limits = []string{"MAX_TOTAL_WAITERS=40", "TICKETING_TRACE_SAMPLE_RATIO=1", "OTEL_TRACES_EXPORTER=none", "TICKETING_METRICS_MAX_JOB_KEYS=10"}

// startCluster starts three nodes that make snapshots often.
func startCluster(t *testing.T) *cluster {
	t.Helper()
	snapshots := []string{"TICKETING_CLUSTER_SNAPSHOT_THRESHOLD=64", "TICKETING_CLUSTER_SNAPSHOT_INTERVAL=1s"}
	c := testcluster.Start(t, testcluster.Options{Variables: slices.Concat(limits, snapshots)})
	return &cluster{t, c.Nodes, c.TokenFile}
}

// startSingle starts a server that has its locks in memory, and needs a token.
func startSingle(t *testing.T) *cluster {
	t.Helper()
	tokenFile := save(t, t.TempDir(), "token", "the-token-of-the-clients\n")
	n := testcluster.NewServer(t, testenv.Program(t), "--client-tokens-file", tokenFile)
	n.Variables = limits
	n.Start()
	n.AwaitReady()
	return &cluster{t, []*testcluster.Node{n}, tokenFile}
}

// startConfigured starts a single server with this text as its ticketing.toml.
func startConfigured(t *testing.T, config string) *cluster {
	t.Helper()
	n := testcluster.NewServer(t, testenv.Program(t))
	n.Config = save(t, n.Dir, "ticketing.toml", config)
	n.Set("admin.audit_file", "audit")
	n.Start()
	n.AwaitReady()
	return &cluster{t: t, nodes: []*testcluster.Node{n}}
}

func save(t *testing.T, dir, name, text string) (path string) {
	t.Helper()
	path = filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// addrs returns the addresses for clients.
func (c *cluster) addrs() (list []string) {
	for _, n := range c.nodes {
		list = append(list, n.Addr)
	}
	return list
}

// command returns a command of the program with a client's environment.
func (c *cluster) command(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(c.t.Context(), c.nodes[0].Program, args...)
	cmd.Env = append(os.Environ(), "TICKETING_ADDR="+strings.Join(c.addrs(), ","), "TICKETING_TOKEN_FILE="+c.tokenFile)
	return cmd
}

// load runs clients until the test ends. Their acquires wait, time out or are rejected, leases
// expire, releases come too late, and handshakes fail.
func (c *cluster) load() {
	await(c.t, func() string {
		if out, err := c.command("run", "report", "--overdue", "1h", "--", "true").CombinedOutput(); err != nil {
			return fmt.Sprintf("a job doesn't run: %v\n%s", err, out)
		}
		return ""
	})
	testcluster.Run(c.t, c.command("bench", "--workers", "64", "--keys", "4", "--connections", "8", "--hold", "2ms", "--wait", "1s", "--duration", "10m"))
	unknownToken := save(c.t, c.t.TempDir(), "token", "nobody-knows-this-token\n")
	var clients sync.WaitGroup
	clients.Go(func() {
		for n := 0; c.t.Context().Err() == nil; n++ {
			key := fmt.Sprint("forgotten-", n)
			token, err := c.command("acquire", key, "--lease", "1s").Output()
			if err != nil {
				continue // rejected, which is part of the load
			}
			c.command("acquire", key, "--wait", "0s").Run()
			time.Sleep(1200 * time.Millisecond)
			c.command("release", key, strings.TrimSpace(string(token))).Run()
			rejected := c.command("acquire", key, "--wait", "0s")
			rejected.Env = append(rejected.Env, "TICKETING_TOKEN_FILE="+unknownToken)
			rejected.Run()
		}
	})
	clients.Go(c.elect)
	c.t.Cleanup(clients.Wait)
}

// elect holds and renews a lock until the test ends.
func (c *cluster) elect() {
	b, err := client.New(client.Config{Addrs: c.addrs(), TokenFile: c.tokenFile})
	if err != nil {
		c.t.Error(err)
		return
	}
	defer b.Close()
	b.Hold(c.t.Context(), []string{"scheduler"}, client.HoldOptions{Lease: 3 * time.Second}, func(ctx context.Context, _ []*client.Ticket) error {
		<-ctx.Done()
		return nil
	})
}
