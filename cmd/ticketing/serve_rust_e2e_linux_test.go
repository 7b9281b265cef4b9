//go:build e2e

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/need"
)

// The workload of TestGoAndRustClientsExcludeEachOther, for each of the two languages.
const (
	mixedWorkers = 16
	mixedKeys    = 8
	mixedPairs   = 10000
	mixedLease   = 5 * time.Second
)

// rustExample builds an example of the Rust library and returns the path of the program.
func rustExample(t *testing.T, name string) string {
	t.Helper()
	need.Tool(t, "cargo")
	cmd := exec.CommandContext(t.Context(), "cargo", "build", "--locked", "--example", name, "--message-format", "json")
	cmd.Dir = "../../clients/rust"
	var log bytes.Buffer
	cmd.Stderr = &log
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("cargo build: %v\n%s", err, &log)
	}
	for line := range bytes.Lines(out) {
		var built struct{ Executable string }
		if json.Unmarshal(line, &built) == nil && built.Executable != "" {
			return built.Executable
		}
	}
	t.Fatal("cargo built no program")
	return ""
}

// The first program in the Rust guide works with a server in its default configuration.
func TestFirstRustProgram(t *testing.T) {
	program := rustExample(t, "first_lock")
	m := newMachines(t)
	m.add("a")
	m.start("a", "ticketing serve").log.await("serving")
	if out := m.run("a", program); !strings.Contains(out, "released with the fencing token") {
		t.Errorf("got output %q", out)
	}
}

// Go and Rust clients never hold the same lock at the same time, while one node after the other is killed.
// To check this, each holder creates a file, which must not exist yet. The clients use TLS and client
// tokens.
func TestGoAndRustClientsExcludeEachOther(t *testing.T) {
	bench := rustExample(t, "bench")
	c, dir := startBundle(t)
	files := t.TempDir()

	rust := exec.Command(bench, fmt.Sprint(mixedWorkers), fmt.Sprint(mixedKeys), fmt.Sprint(mixedPairs), fmt.Sprint(mixedLease.Seconds()), files)
	rust.Env = append(os.Environ(), append(c.env(), "TICKETING_TOKEN_FILE="+dir+"/token", "TICKETING_CA="+dir+"/ca.pem")...)
	var out bytes.Buffer
	rust.Stdout, rust.Stderr = &out, &out
	if err := rust.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- rust.Wait() }()
	t.Cleanup(func() { rust.Process.Kill() })

	broker, err := client.New(client.Config{
		Addrs: c.addrs(), TokenFile: dir + "/token", TLS: client.TLS{Mode: client.TLSCA, CAFile: dir + "/ca.pem"},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer broker.Close()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var workers sync.WaitGroup
	var pairs atomic.Int64
	for worker := range mixedWorkers {
		workers.Go(func() {
			for i := worker; ctx.Err() == nil; i++ {
				if holdFile(t, ctx, broker, files, fmt.Sprintf("bench-%d", i%mixedKeys)) {
					pairs.Add(1)
				}
			}
		})
	}

	kills := 0
	for err = nil; ; kills++ {
		select {
		case err = <-ended:
		case <-time.After(time.Second):
			n := c.nodes[kills%len(c.nodes)]
			c.kill(n)
			time.Sleep(time.Second)
			c.start(n)
			n.log.await(`"msg":"serving"`)
			continue
		}
		break
	}
	stop()
	workers.Wait()
	t.Logf("%d kills, %d pairs in Go, in Rust: %s", kills, pairs.Load(), &out)
	if err != nil || pairs.Load() == 0 || kills < len(c.nodes) {
		t.Errorf("Rust client: %v; %d pairs in Go, %d kills", err, pairs.Load(), kills)
	}
}

// holdFile acquires a lock, creates and deletes its file, and releases the lock.
func holdFile(t *testing.T, ctx context.Context, broker *client.Broker, dir, key string) bool {
	ticket, err := broker.Acquire(ctx, key, time.Minute, mixedLease, 0)
	if err != nil {
		return false
	}
	defer ticket.Close()
	name := filepath.Join(dir, key)
	file, err := os.OpenFile(name, os.O_CREATE|os.O_EXCL, 0o600)
	if err == nil {
		file.Close()
		time.Sleep(time.Millisecond)
		err = os.Remove(name)
	}
	if err != nil && ticket.Remaining() > 0 {
		t.Errorf("%s has two holders: %v", key, err)
	}
	return true
}

// startBundle starts a cluster from a generated bundle, with TLS for clients. It also returns the directory
// of a client in the bundle.
func startBundle(t *testing.T) (*testCluster, string) {
	t.Helper()
	ports := freePorts(t, 9)
	port := func(i int) (n int) {
		fmt.Sscan(ports[i][strings.LastIndexByte(ports[i], ':')+1:], &n)
		return n
	}
	spec := deploy.Spec{Name: "mixed", ClientTLS: deploy.ClientTLS{Mode: deploy.TLSGenerated}, Clients: []deploy.Client{{Name: "app"}}, Admins: []deploy.Admin{{Name: "ops", Role: "admin"}}}
	c, dir := &testCluster{t: t}, t.TempDir()
	for i := range 3 {
		n := &clusterNode{id: fmt.Sprintf("n%d", i+1), client: ports[3*i]}
		n.flags = []string{"--config", filepath.Join(dir, "nodes", n.id, "ticketing.toml"), "--log-format", "json"}
		c.nodes = append(c.nodes, n)
		spec.Nodes = append(spec.Nodes, deploy.Node{
			ID: n.id, Hosts: []string{"127.0.0.1"}, DataDir: "data", ClientPort: port(3 * i), RaftPort: port(3*i + 1), AdminPort: port(3*i + 2),
		})
	}
	bundle, err := deploy.Render(spec, deploy.Options{})
	if err == nil {
		err = bundle.Write(dir)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range c.nodes {
		c.start(n)
	}
	return c, filepath.Join(dir, "clients/app")
}
