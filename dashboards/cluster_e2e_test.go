//go:build e2e

package dashboards_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// cluster is what Prometheus scrapes: three nodes, or a single server.
type cluster struct {
	t         *testing.T
	nodes     []*testcluster.Node
	tokenFile string // empty if the nodes need no token
}

// startCluster starts three nodes that name their jobs and trace each acquire.
func startCluster(t *testing.T) *cluster {
	t.Helper()
	variables := []string{
		"TICKETING_TRACE_SAMPLE_RATIO=1", "OTEL_TRACES_EXPORTER=none", "TICKETING_METRICS_MAX_JOB_KEYS=10",
	}
	c := testcluster.Start(t, testcluster.Options{Variables: variables})
	return &cluster{t, c.Nodes, c.TokenFile}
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
	err := os.WriteFile(path, []byte(text), 0o600)
	if err != nil {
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

// runJob runs a job that ends with an exit code. It tries again while the nodes elect a leader.
func (c *cluster) runJob(key string, exit int) {
	c.t.Helper()
	await(c.t, func() string {
		cmd := c.command("run", key, "--overdue", "1h", "--", "sh", "-c", fmt.Sprint("exit ", exit))
		out, _ := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != exit {
			return fmt.Sprintf("%s: %s\n%s", key, cmd.ProcessState, out)
		}
		return ""
	})
}

// loseLock lets a lease expire, and releases the lock after another client has got it.
func (c *cluster) loseLock(key string) {
	c.t.Helper()
	token, firstErr := c.command("acquire", key, "--lease", "12s").Output() // the grant must arrive in time
	secondErr := c.command("acquire", key, "--lease=30s", "--wait", "60s").Run()
	if firstErr != nil || secondErr != nil {
		c.t.Fatal(firstErr, secondErr)
	}
	out, err := c.command("release", key, strings.TrimSpace(string(token))).CombinedOutput()
	if !strings.Contains(string(out), "not current") {
		c.t.Fatalf("the late release: %v\n%s", err, out)
	}
}
