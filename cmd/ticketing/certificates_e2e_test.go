//go:build e2e

package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/internal/instance"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/base/certs"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// agingCluster is three nodes in this process, so that the test can move the clock of their certificates.
type agingCluster struct {
	t       *testing.T
	dir     string
	sockets string
	spec    deploy.Spec
	bundle  *deploy.Bundle // with the CA keys, which the directory lacks
	nodes   map[string]*instance.Instance
	log     clitest.SharedText
}

func startAgingCluster(t *testing.T) *agingCluster {
	c := &agingCluster{t: t, dir: filepath.Join(t.TempDir(), "locks"), nodes: map[string]*instance.Instance{}}
	sockets, err := os.MkdirTemp("", "sockets") // the path of a socket must be short
	c.check(err)
	c.sockets = sockets
	t.Setenv("RUNTIME_DIRECTORY", sockets)
	t.Cleanup(func() {
		for _, node := range c.nodes {
			node.Close(context.Background())
		}
		certs.ShiftClock(0)
		os.RemoveAll(sockets)
		if t.Failed() {
			t.Log(c.log.String())
		}
	})

	port := func() int { return testenv.FreePort(t) }
	c.spec = deploy.Spec{
		Name: "locks", HTTP: true, ClientTLS: deploy.ClientTLS{ClientCertificates: true},
		Clients: []deploy.Client{{Name: "app"}}, Admins: []deploy.Admin{{Name: "ops", Role: "admin"}},
	}
	for _, id := range []string{"a", "b", "c"} {
		c.spec.Nodes = append(c.spec.Nodes, deploy.Node{
			ID: id, Hosts: []string{"127.0.0.1"}, DataDir: filepath.Join(t.TempDir(), "data"),
			ClientPort: port(), RaftPort: port(), AdminPort: port(), HTTPPort: port(),
		})
	}
	c.bundle, err = deploy.Render(c.spec, deploy.Options{})
	c.check(err)
	c.check(c.bundle.Write(c.dir))
	c.check(os.RemoveAll(c.path("ca")))
	for _, n := range c.spec.Nodes {
		c.start(n.ID)
	}
	return c
}

func (c *agingCluster) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *agingCluster) path(name string) string { return filepath.Join(c.dir, name) }

func (c *agingCluster) config(id string) config.Config {
	cfg, _, err := config.Load(config.Sources{File: c.path("nodes/" + id + "/ticketing.toml"), Env: noVariables})
	c.check(err)
	const slow = 3 * time.Second // as testcluster.SlowTimers: an election would fail the clients' requests
	cfg.Cluster.Heartbeat, cfg.Cluster.Election, cfg.Cluster.LeaderLease = slow, slow, slow
	return cfg
}

func noVariables(string) (string, bool) { return "", false }

func (c *agingCluster) start(id string) {
	node, err := instance.Start(context.Background(), instance.Config{
		Node: c.config(id), Env: noVariables, Level: new(slog.LevelVar),
		Logger: slog.New(slog.NewTextHandler(&c.log, nil)).With("at", id),
	})
	c.check(err)
	c.nodes[id] = node
}

// install copies the certificates and keys of a renewed bundle into one directory.
func (c *agingCluster) install(renewed *deploy.Bundle, dir string) {
	for _, f := range renewed.Files {
		if strings.HasPrefix(f.Path, dir+"/") && strings.HasSuffix(f.Path, ".pem") {
			c.check(os.WriteFile(c.path(f.Path), f.Data, f.Mode))
		}
	}
}

// command runs a command that finds only the sockets of this cluster.
func (c *agingCluster) command(args ...string) (code int, output string) {
	var out clitest.SharedText
	p := &cli.Program{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out}
	p.FindLocal = func(ctx context.Context, port string) (net.Conn, string, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "unix", filepath.Join(c.sockets, "admin-"+port+".sock"))
		return conn, "", err
	}
	code = clitest.Execute(c.t.Context(), p, allCommands, args...)
	return code, out.String()
}

// expect repeats a command until it has an exit code and prints all texts. It returns the output.
func (c *agingCluster) expect(args []string, code int, texts ...string) (output string) {
	c.t.Helper()
	testenv.AwaitNoError(c.t, testenv.Patience, func() error {
		var got int
		got, output = c.command(args...)
		lacksText := slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(output, text) })
		if got != code || lacksText {
			return fmt.Errorf("%s: want exit code %d and %q, got %d:\n%s", args, code, texts, got, output)
		}
		return nil
	})
	return output
}

func (c *agingCluster) statusOn(id string, flags ...string) []string {
	return append([]string{"status", "--config", c.path("nodes/" + id + "/ticketing.toml")}, flags...)
}

func (c *agingCluster) statusAsOperator(n deploy.Node) []string {
	return []string{
		"status", "--strict", "--node", localAddr(n.RaftPort), "--ca", c.path("admins/ops/cluster-ca.pem"),
		"--cert", c.path("admins/ops/operator.pem"), "--key", c.path("admins/ops/operator-key.pem"),
	}
}

func (c *agingCluster) statusAsUser(n deploy.Node) []string {
	return []string{
		"status", "--strict", "--admin", "https://" + localAddr(n.AdminPort), "--ca", c.path("admins/ops/ca.pem"),
		"--credential-file", c.path("admins/ops/admin-token"),
	}
}

func localAddr(port int) string { return fmt.Sprint("127.0.0.1:", port) }

func (c *agingCluster) clientConfig() client.Config {
	cfg := client.Config{TokenFile: c.path("clients/app/token"), TLS: client.TLS{
		Mode: client.TLSCA, CAFile: c.path("clients/app/ca.pem"),
		CertFile: c.path("clients/app/client.pem"), KeyFile: c.path("clients/app/client-key.pem"),
	}}
	for _, n := range c.spec.Nodes {
		cfg.Addrs = append(cfg.Addrs, localAddr(n.ClientPort))
	}
	return cfg
}

func (c *agingCluster) acquireCommand() []string {
	cfg := c.clientConfig()
	return []string{
		"acquire", "key", "--lease=30s", "--addr", strings.Join(cfg.Addrs, ","), "--token-file", cfg.TokenFile,
		"--ca", cfg.TLS.CAFile, "--cert", cfg.TLS.CertFile, "--key", cfg.TLS.KeyFile,
	}
}

// lockOnce acquires and releases a key on new connections.
func (c *agingCluster) lockOnce(key string) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	broker, err := client.New(c.clientConfig())
	if err != nil {
		return err
	}
	defer broker.Close()
	ticket, err := broker.Acquire(ctx, key, 30*time.Second, time.Minute, 0)
	if err != nil {
		return err
	}
	return ticket.Release(ctx)
}

// get requests a path from a port, like a client whose clock differs. It returns the body and the server's certificate.
func (c *agingCluster) get(port int, path string, skew time.Duration) (string, *x509.Certificate) {
	c.t.Helper()
	pair, err := tls.LoadX509KeyPair(c.path("clients/app/client.pem"), c.path("clients/app/client-key.pem"))
	c.check(err)
	conf := &tls.Config{RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{pair}}
	conf.RootCAs.AppendCertsFromPEM(c.bundle.File("clients/app/ca.pem"))
	conf.Time = func() time.Time { return certs.Now().Add(skew) }
	req, err := http.NewRequestWithContext(c.t.Context(), http.MethodGet, "https://"+localAddr(port)+path, nil)
	c.check(err)
	req.Header.Set("Authorization", "Bearer "+string(bytes.TrimSpace(c.bundle.File("monitoring/metrics-token"))))
	res, err := (&http.Transport{TLSClientConfig: conf, DisableKeepAlives: true}).RoundTrip(req)
	c.check(err)
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	c.check(err)
	if res.StatusCode != http.StatusOK || len(res.TLS.PeerCertificates) != 1 {
		c.t.Fatalf("%s: got %s with %d certificates: %s", path, res.Status, len(res.TLS.PeerCertificates), body)
	}
	return string(body), res.TLS.PeerCertificates[0]
}

// underLoad runs during while two clients connect, acquire and release again and again. It passes a function
// that waits until each has completed a pair that it began after the call.
func (c *agingCluster) underLoad(during func(awaitPairs func())) {
	var pairs [2]atomic.Int64
	var done atomic.Bool
	var clients sync.WaitGroup
	defer clients.Wait()
	defer done.Store(true)
	for i := range pairs {
		clients.Go(func() {
			for !done.Load() {
				if err := c.lockOnce(fmt.Sprint("key", i)); err != nil {
					c.t.Errorf("on %s: %v", certs.Now().Format(time.DateOnly), err)
					return
				}
				pairs[i].Add(1)
			}
		})
	}
	during(func() {
		first, second := pairs[0].Load()+2, pairs[1].Load()+2
		testenv.Await(c.t, "more locks", func() bool { return pairs[0].Load() >= first && pairs[1].Load() >= second })
	})
}

// This test is not parallel, because it moves the clock of all certificates in the process.
func TestClusterPassesTheLifeOfItsCertificates(t *testing.T) {
	const day = 24 * time.Hour
	c := startAgingCluster(t)
	first := c.spec.Nodes[0]
	c.expect(c.statusOn("a", "--strict"), 0, "healthy")
	holder, err := client.New(c.clientConfig())
	c.check(err)
	defer holder.Close()
	job, err := holder.Acquire(t.Context(), "job", 30*time.Second, 250*time.Second, 0)
	c.check(err)

	// Five years without a reload. Servers change their certificate on the days 790 and 1550.
	served := map[string]bool{}
	c.underLoad(func(awaitPairs func()) {
		for _, days := range []time.Duration{0, 789, 791, 821, 1549, 1551, 1581, 1827} {
			age := days * day
			certs.ShiftClock(age)
			awaitPairs()
			for _, skew := range []time.Duration{29 * day, -min(age, 29*day)} {
				_, console := c.get(first.AdminPort, "/metrics", skew)
				_, server := c.get(first.HTTPPort, "/v1/ready", skew)
				served[console.SerialNumber.String()], served[server.SerialNumber.String()] = true, true
			}
			for _, n := range c.spec.Nodes {
				c.expect(c.statusAsOperator(n), 0, "healthy")
				c.expect(c.statusAsUser(n), 0, "healthy")
			}
		}
	})
	if len(served) != 6 {
		t.Errorf("console and server have presented %d certificates, want three each", len(served))
	}

	certs.ShiftClock(1831 * day)
	c.expect(c.statusOn("a"), 0, "healthy", "WARNING: a certificate of nodes a, b, c expires at", "ticketing generate renew")
	c.expect(c.statusOn("a", "--strict"), exitcode.Degraded)

	certs.ShiftClock(1907 * day)
	c.expect(c.statusOn("b"), exitcode.Degraded, "DEGRADED", "1. a certificate of nodes a, b, c expires at")
	c.expect(c.statusOn("b", "--can-restart"), 0)

	certs.ShiftClock(1921 * day)
	for _, n := range c.spec.Nodes {
		c.expect(c.statusOn(n.ID), exitcode.Degraded, "a certificate of nodes a, b, c expired at", "ticketing generate renew")
		c.expect(c.statusOn(n.ID, "--alive"), 0)
		c.expect(c.statusOn(n.ID, "--can-restart"), exitcode.Degraded)
	}
	for _, args := range [][]string{c.statusAsOperator(first), c.statusAsUser(first), c.acquireCommand()} {
		output := c.expect(args, exitcode.Error, " expired at ", "renew it (ticketing generate renew)")
		if strings.Contains(output, "No server is reachable") || strings.Contains(output, "Check ") {
			t.Errorf("%s gives the advice for another problem:\n%s", args, output)
		}
	}
	if body, _ := c.get(first.AdminPort, "/readyz", -2*day); !strings.Contains(body, "a certificate has expired") {
		t.Errorf("/readyz: %s", body)
	}
	for _, who := range []string{"server", "node"} {
		text := `the certificate \"locks ` + who + ` a\" expired at`
		testenv.Await(t, text+" in the log", func() bool { return strings.Contains(c.log.String(), text) })
	}

	// A renewal that misses nodes doesn't look done, whichever node is the leader.
	renewed, err := deploy.Renew(c.bundle, deploy.Options{Now: certs.Now()})
	c.check(err)
	c.install(renewed.Bundle, "admins/ops")
	c.install(renewed.Bundle, "clients/app")
	for _, step := range []struct{ id, missed string }{{"a", "nodes b, c"}, {"b", "node c"}, {"c", ""}} {
		c.install(renewed.Bundle, "nodes/"+step.id)
		c.check(c.nodes[step.id].Reload(c.config(step.id), nil))
		c.nodes[step.id].PublishFacts()
		if step.missed != "" {
			c.expect(c.statusOn("a"), exitcode.Degraded, "a certificate of "+step.missed+" expired at")
		}
	}
	c.expect(c.statusAsOperator(first), 0, "healthy")
	c.check(c.lockOnce("after"))
	c.check(job.Release(t.Context())) // fails unless the job has held its lock all the time
}
