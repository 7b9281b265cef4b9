// Package testcluster runs a real cluster of three processes on loopback, for end-to-end tests. The nodes are
// those of a generated bundle, with the HTTP API, client tokens and an admin credential.
package testcluster

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const (
	// electionLimit is so long that only a real failure reaches it on a busy machine.
	electionLimit = time.Minute
	// lookLimit is how long a node has to say whether it leads.
	lookLimit = 2 * time.Second
	// Linux doesn't use these ports for outgoing connections, so none takes the port of a node that is down.
	lowestPort, highestPort = 61000, 65535
)

// proxyName is in the certificates of all nodes, as the proxies of docs/http-api.md need it.
const proxyName = "locks.example.com"

// Client is the name of the client whose token Env has.
const Client = "app"

// Options configure a cluster. The zero value has plain connections and the default timers.
type Options struct {
	TLS                bool
	ClientCertificates bool     // needs TLS
	Flags              []string // more flags of "ticketing serve"
}

// Cluster is three nodes. They end with the test, which then shows their logs if it has failed.
type Cluster struct {
	Nodes []*Node
	// Program is the path of the program ticketing.
	Program string
	// TokenFile and AdminTokenFile have the client's token, and the credential of a user with the role admin.
	TokenFile, AdminTokenFile string
	// CAFile is empty without TLS. CertFile and KeyFile are the client's, and empty without ClientCertificates.
	CAFile, CertFile, KeyFile string

	t   testing.TB
	web *http.Client
}

// Start returns a cluster in which every node knows the leader.
func Start(t testing.TB, o Options) *Cluster {
	t.Helper()
	dir := t.TempDir()
	c := &Cluster{
		t: t, Program: testenv.Program(t),
		TokenFile: filepath.Join(dir, "clients", Client, "token"), AdminTokenFile: filepath.Join(dir, "admins/ops/admin-token"),
	}
	spec := deploy.Spec{
		Name: "test", HTTP: true, ClientTLS: deploy.ClientTLS{Mode: deploy.TLSOff, ClientCertificates: o.ClientCertificates},
		Clients: []deploy.Client{{Name: Client}}, Admins: []deploy.Admin{{Name: "ops", Role: "admin"}},
	}
	scheme := "http://"
	if o.TLS {
		scheme, spec.ClientTLS.Mode = "https://", deploy.TLSGenerated
		c.CAFile = filepath.Join(dir, "clients", Client, "ca.pem")
	}
	if o.ClientCertificates {
		c.CertFile = filepath.Join(dir, "clients", Client, "client.pem")
		c.KeyFile = filepath.Join(dir, "clients", Client, "client-key.pem")
	}
	for _, id := range []string{"n1", "n2", "n3"} {
		n := deploy.Node{
			ID: id, Hosts: []string{"127.0.0.1"}, SANs: []string{proxyName}, DataDir: "data",
			ClientPort: freePort(t), RaftPort: freePort(t), AdminPort: freePort(t), HTTPPort: freePort(t),
		}
		spec.Nodes = append(spec.Nodes, n)
		c.Nodes = append(c.Nodes, &Node{
			ID: id, Dir: filepath.Join(dir, "nodes", id), Addr: loopback(n.ClientPort), HTTP: loopback(n.HTTPPort),
			URL: scheme + loopback(n.HTTPPort), AdminURL: scheme + loopback(n.AdminPort), cluster: c, flags: o.Flags,
		})
	}
	bundle, err := deploy.Render(spec, deploy.Options{})
	c.check(err)
	c.check(bundle.Write(dir))

	c.web = &http.Client{Timeout: lookLimit, Transport: &http.Transport{TLSClientConfig: c.TLSConfig(), DisableKeepAlives: true}}
	for _, n := range c.Nodes {
		n.Start()
	}
	c.Leader()
	return c
}

func (c *Cluster) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *Cluster) read(file string) []byte {
	data, err := os.ReadFile(file)
	c.check(err)
	return data
}

// Token returns the client's token.
func (c *Cluster) Token() string { return strings.TrimSpace(string(c.read(c.TokenFile))) }

// AdminToken returns the admin credential.
func (c *Cluster) AdminToken() string { return strings.TrimSpace(string(c.read(c.AdminTokenFile))) }

// TLSConfig returns what a client needs to connect, or nil without TLS.
func (c *Cluster) TLSConfig() *tls.Config {
	if c.CAFile == "" {
		return nil
	}
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(c.read(c.CAFile))
	if c.CertFile != "" {
		pair, err := tls.LoadX509KeyPair(c.CertFile, c.KeyFile)
		c.check(err)
		config.Certificates = []tls.Certificate{pair}
	}
	return config
}

// Env returns the variables with which the libraries and the commands use all nodes. They replace the developer's.
func (c *Cluster) Env() []string {
	var addrs, urls []string
	for _, n := range c.Nodes {
		addrs, urls = append(addrs, n.Addr), append(urls, n.URL)
	}
	return c.env(strings.Join(addrs, ","), strings.Join(urls, ","))
}

func (c *Cluster) env(addrs, urls string) []string {
	return []string{
		"TICKETING_ADDR=" + addrs, "TICKETING_URL=" + urls,
		"TICKETING_CLIENT_FILE=", "TICKETING_TOKEN=", "TICKETING_TOKEN_FILE=" + c.TokenFile,
		"TICKETING_CA=" + c.CAFile, "TICKETING_CLIENT_CERT=" + c.CertFile, "TICKETING_CLIENT_KEY=" + c.KeyFile,
	}
}

// Leader waits until all running nodes reach one leader, and returns it. Frozen nodes don't count.
func (c *Cluster) Leader() *Node {
	c.t.Helper()
	for end := time.Now().Add(electionLimit); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		if leader := c.agreedLeader(); leader != nil {
			return leader
		}
	}
	c.t.Fatalf("no leader after %v", electionLimit)
	return nil
}

// Follower returns a running node that is not the leader.
func (c *Cluster) Follower() *Node {
	c.t.Helper()
	leader := c.Leader()
	for _, n := range c.Nodes {
		if n != leader && n.runs() {
			return n
		}
	}
	c.t.Fatal("no follower runs")
	return nil
}

// agreedLeader returns nil unless all running nodes can answer a request.
func (c *Cluster) agreedLeader() (leader *Node) {
	for _, n := range c.Nodes {
		if !n.runs() {
			continue
		}
		request, err := http.NewRequest(http.MethodPost, n.URL+"/v1/holders", strings.NewReader(`{"key": "any"}`))
		c.check(err)
		request.Header.Set("Content-Type", "application/json")
		request.Header.Set("Authorization", "Bearer "+c.Token())
		response, err := c.web.Do(request)
		if err != nil {
			return nil
		}
		response.Body.Close()
		if response.StatusCode != http.StatusOK {
			return nil
		}
		if response.Header.Get("Ticketing-Forwarded") == "" {
			leader = n
		}
	}
	return leader
}

// Node is a node of a Cluster.
type Node struct {
	ID, Dir       string // Dir has ticketing.toml and tokens
	Addr, HTTP    string // HOST:PORT of the lock port, and of the HTTP API
	URL, AdminURL string

	cluster *Cluster
	flags   []string
	cmd     *exec.Cmd // nil after Kill
	frozen  bool
}

func (n *Node) runs() bool { return n.cmd != nil && !n.frozen }

// Start starts the node again after Kill, with its data.
func (n *Node) Start() {
	c := n.cluster
	n.cmd = exec.Command(c.Program, append([]string{"serve", "--config", filepath.Join(n.Dir, "ticketing.toml")}, n.flags...)...)
	n.cmd.Env = []string{"HOME=" + n.Dir, "XDG_RUNTIME_DIR=" + n.Dir}
	run(c.t, n.ID, n.cmd)
}

// PID returns the ID of the node's process, for a test in another language that signals it.
func (n *Node) PID() int { return n.cmd.Process.Pid }

// Kill ends the node, as a crash would.
func (n *Node) Kill() {
	n.cluster.check(n.cmd.Process.Kill())
	n.cmd.Wait() // its error only names the signal
	n.cmd, n.frozen = nil, false
}

// run starts a process, and kills it when the test ends.
func run(t testing.TB, name string, cmd *exec.Cmd) {
	t.Helper()
	var log strings.Builder
	cmd.Stdout, cmd.Stderr = &log, &log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cmd.Process.Kill() // it may have ended already
		cmd.Wait()
		if t.Failed() {
			t.Logf("%s logged:\n%s", name, &log)
		}
	})
}

// FreeAddr returns an unused address on loopback.
func FreeAddr(t testing.TB) string { return loopback(freePort(t)) }

// freePort returns a TCP port that stays reserved while its server is down or not yet up. The UDP port with the same
// number is the reservation, so it also holds against the tests in other processes.
func freePort(t testing.TB) int {
	for range highestPort - lowestPort {
		port := lowestPort + rand.IntN(highestPort-lowestPort)
		reservation, err := net.ListenPacket("udp", loopback(port))
		if err != nil {
			continue
		}
		t.Cleanup(func() { reservation.Close() })
		if listener, err := net.Listen("tcp", loopback(port)); err == nil {
			listener.Close()
			return port
		}
	}
	t.Fatal("no free port")
	return 0
}

func loopback(port int) string { return fmt.Sprint("127.0.0.1:", port) }
