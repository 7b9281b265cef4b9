//go:build e2e

package dashboards

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

// cluster is a cluster of three nodes or a single server.
type cluster struct {
	t       *testing.T
	program string
	token   string    // file with the client token
	clients []string  // addresses for clients
	admin   []string  // addresses of the consoles
	stdin   io.Writer // standard input of devcluster
}

// limits are the nodes' environment variables. The waiter limit is low enough to be reached.
var limits = []string{"MAX_TOTAL_WAITERS=40", "TICKETING_TRACE_SAMPLE_RATIO=1", "OTEL_TRACES_EXPORTER=none", "TICKETING_METRICS_MAX_JOB_KEYS=10"}

func startSingle(t *testing.T) *cluster {
	t.Helper()
	dir := t.TempDir()
	port := freePorts(t, 0, 1)
	c := &cluster{t: t, program: build(t, dir, "ticketing"), token: filepath.Join(dir, "client-token"), clients: []string{loopback(port)}, admin: []string{loopback(port + 1)}}
	if err := os.WriteFile(c.token, []byte("the-token-of-the-clients\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(c.program, "serve")
	cmd.Env = append(append(os.Environ(), limits...), "TICKETING_LISTEN="+c.clients[0], "TICKETING_ADMIN_LISTEN="+c.admin[0], "TICKETING_CLIENT_TOKENS_FILE="+c.token)
	run(t, cmd, os.Interrupt)
	return c
}

// build compiles a program of this repository.
func build(t *testing.T, dir, name string) (program string) {
	t.Helper()
	program = filepath.Join(dir, name)
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", program, "../cmd/"+name).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return program
}

// startCluster starts a cluster of three nodes and waits until it serves.
func startCluster(t *testing.T) *cluster {
	t.Helper()
	dir := t.TempDir()
	data := filepath.Join(dir, "cluster")
	c := &cluster{t: t, program: build(t, dir, "ticketing"), token: filepath.Join(data, "clients/app/token")}
	// These are the ports that devcluster uses.
	port := freePorts(t, 0, 1, 55, 10, 11, 65, 20, 21, 75)
	for node := range 3 {
		c.clients = append(c.clients, loopback(port+10*node))
		c.admin = append(c.admin, loopback(port+55+10*node))
	}
	cmd := exec.Command(build(t, dir, "devcluster"), "-dir", data, "-program", c.program, "-port", fmt.Sprint(port))
	cmd.Env = append(append(os.Environ(), limits...), "TICKETING_CLUSTER_SNAPSHOT_THRESHOLD=64", "TICKETING_CLUSTER_SNAPSHOT_INTERVAL=1s")
	var err error
	if c.stdin, err = cmd.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	log := run(t, cmd, os.Interrupt)
	eventually(t, func() string {
		if text := log.String(); !strings.Contains(text, "export TICKETING_ADDR=") {
			return "the cluster doesn't serve yet:\n" + text
		}
		return ""
	})
	return c
}

// kill kills the node with an admin address.
func (c *cluster) kill(admin string) {
	c.t.Helper()
	if _, err := fmt.Fprintf(c.stdin, "n%d\n", slices.Index(c.admin, admin)+1); err != nil {
		c.t.Fatal(err)
	}
}

// command returns a command of the program with a client's environment.
func (c *cluster) command(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(c.t.Context(), c.program, args...)
	cmd.Env = append(os.Environ(), "TICKETING_ADDR="+strings.Join(c.clients, ","), "TICKETING_TOKEN_FILE="+c.token)
	return cmd
}

// load runs clients until the test ends. Their acquires wait, time out or are rejected, leases
// expire, releases come too late, and handshakes fail.
func (c *cluster) load() {
	eventually(c.t, func() string {
		if out, err := c.command("run", "report", "--overdue", "1h", "--", "true").CombinedOutput(); err != nil {
			return fmt.Sprintf("a job doesn't run: %v\n%s", err, out)
		}
		return ""
	})
	run(c.t, c.command("bench", "--workers", "64", "--keys", "4", "--connections", "8", "--hold", "2ms", "--wait", "1s", "--duration", "10m"), os.Kill)
	unknownToken := filepath.Join(c.t.TempDir(), "token")
	if err := os.WriteFile(unknownToken, []byte("nobody-knows-this-token\n"), 0o600); err != nil {
		c.t.Fatal(err)
	}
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
	b, err := client.New(client.Config{Addrs: c.clients, Token: strings.TrimSpace(read(c.t, c.token))})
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
