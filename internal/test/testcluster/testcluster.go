// Package testcluster runs a cluster of real processes, for end-to-end tests. The nodes are those of a generated
// bundle, with the HTTP API, client tokens and an admin credential. They use loopback, or a private network.
package testcluster

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// lookLimit is how long a node has to say whether it leads.
const lookLimit = 2 * time.Second

// proxyName is in the certificates of all nodes, as the proxies of docs/http-api.md need it.
const proxyName = "locks.example.com"

// Client is the name of the client whose token Env has.
const Client = "app"

// Options configure a cluster. The zero value has three nodes on loopback, plain connections and the default timers.
type Options struct {
	TLS                bool
	ClientCertificates bool     // needs TLS
	Flags              []string // more flags of "ticketing serve"

	Size    int    // number of members; 3 by default
	Spares  int    // further nodes with the same CA and credentials, which are neither members nor started
	Single  bool   // one server with a data directory, instead of a cluster
	Program string // of the nodes; today's by default
	// Hosts gives each node a network namespace of its own, in which it listens on the default ports of all addresses.
	// Such nodes have Cut and Heal, and only the methods of this package reach them. It needs TLS. Without root on Linux,
	// the test is skipped.
	Hosts bool
}

// Cluster is a set of nodes. They end with the test, which then shows their logs if it has failed.
type Cluster struct {
	Nodes, Spares []*Node
	// Program is the path of today's program ticketing.
	Program string
	// TokenFile and AdminTokenFile have the client's token, and the credential of a user with the role admin.
	TokenFile, AdminTokenFile string
	// CAFile is empty without TLS. CertFile and KeyFile are the client's, and empty without ClientCertificates.
	CAFile, CertFile, KeyFile string

	t   testing.TB
	web *http.Client
	hub *host // where the clients are; nil on loopback
}

// Start returns a cluster in which every node knows the leader.
func Start(t testing.TB, o Options) *Cluster {
	t.Helper()
	c := New(t, o)
	c.Start()
	return c
}

// New returns a cluster whose nodes have their files, but are not started.
func New(t testing.TB, o Options) *Cluster {
	t.Helper()
	dir := shortTempDir(t)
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
	if o.Hosts {
		c.hub = newHub(t)
	}

	size := cmp.Or(o.Size, 3)
	if o.Single {
		size = 1
	}
	var all []*Node
	for number := 1; number <= size+o.Spares; number++ {
		place, machine := c.place(number)
		spec.Nodes = append(spec.Nodes, place)
		at := func(port int) string { return fmt.Sprint(place.Hosts[0], ":", port) }
		files := filepath.Join(dir, "nodes", place.ID)
		all = append(all, &Node{
			ID: place.ID, Dir: files, Config: filepath.Join(files, "ticketing.toml"), DataDir: filepath.Join(files, place.DataDir),
			Addr: at(place.ClientPort), HTTP: at(place.HTTPPort), Raft: at(place.RaftPort),
			URL: scheme + at(place.HTTPPort), AdminURL: scheme + at(place.AdminPort),
			Program: cmp.Or(o.Program, c.Program), cluster: c, flags: o.Flags, host: machine,
		})
	}
	c.Nodes, c.Spares = all[:size:size], all[size:]
	bundle, err := deploy.Render(spec, deploy.Options{})
	c.check(err)
	c.check(bundle.Write(dir))

	for _, n := range all {
		switch {
		case o.Single:
			n.Set("cluster", nil)
			n.Set("data_dir", n.DataDir)
		case o.Spares > 0:
			n.SetMembers(c.Nodes...)
		}
	}
	transport := &http.Transport{DialContext: c.hub.dial, TLSClientConfig: c.TLSConfig(), DisableKeepAlives: true}
	c.web = &http.Client{Timeout: lookLimit, Transport: transport}
	return c
}

// shortTempDir is t.TempDir without the test's name, which can make the path of a node's local socket too long.
func shortTempDir(t testing.TB) string {
	dir, err := os.MkdirTemp("", "cluster")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

// place returns the addresses of a node, and its host.
func (c *Cluster) place(number int) (deploy.Node, *host) {
	n := deploy.Node{ID: fmt.Sprint("n", number), SANs: []string{proxyName}, DataDir: "data"}
	if c.hub == nil {
		n.Hosts = []string{"127.0.0.1"}
		n.ClientPort, n.RaftPort = testenv.FreePort(c.t), testenv.FreePort(c.t)
		n.AdminPort, n.HTTPPort = testenv.FreePort(c.t), testenv.FreePort(c.t)
		return n, nil
	}
	machine := c.hub.attach(number)
	n.Hosts = []string{machine.ip}
	n.ClientPort, n.RaftPort, n.AdminPort, n.HTTPPort = 5225, 5226, 5280, 5227
	return n, machine
}

// Of returns some nodes or spares as a Cluster with the same credentials. It changes none of them.
func (c *Cluster) Of(nodes ...*Node) *Cluster {
	part := *c
	part.Nodes, part.Spares = nodes, nil
	return &part
}

// Start starts all nodes, and waits until they know the leader.
func (c *Cluster) Start() {
	c.t.Helper()
	for _, n := range c.Nodes {
		n.Start()
	}
	c.Leader()
}

// Kill ends all nodes that have a process.
func (c *Cluster) Kill() {
	for _, n := range c.Nodes {
		if n.cmd != nil {
			n.Kill()
		}
	}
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
func (c *Cluster) Leader() (leader *Node) {
	c.t.Helper()
	testenv.Await(c.t, "a leader", func() bool {
		leader = c.agreedLeader()
		return leader != nil
	})
	return leader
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
		answer := n.Post("holders", `{"key": "any"}`)
		if answer.Status != http.StatusOK {
			return nil
		}
		if !answer.Forwarded {
			leader = n
		}
	}
	return leader
}
