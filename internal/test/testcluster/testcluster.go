// Package testcluster runs real servers for end-to-end tests, on loopback or a private network.
//
//   - Start and New make a cluster, or a single server with a data directory. Its files are those of a generated bundle,
//     with the HTTP API, a client token and an admin credential, unless it is Bare.
//   - Serve and NewServer make one server from flags alone.
//   - Run starts any other program in the background.
//
// New and NewServer start nothing, so a test can first change each Node: its program, flags, variables and settings.
package testcluster

import (
	"cmp"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/deploy"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// answerLimit is how long a node has to answer one request. It outlasts a few stalls. It is less than testenv.Patience,
// so that a wait can ask again after a request that went to a frozen leader.
const answerLimit = 15 * time.Second

// Client is the name of the client whose token Env has.
const Client = "app"

// SlowTimers are Flags with which a node that stalls for two seconds causes no election. A first start then takes about
// ten seconds, and a failover nearly four. Longer timers would exceed the five seconds for which commands wait for a
// leader.
//
// They come first in the Flags of each Node, unless it is alone or the test asks for ProductionTimers.
var SlowTimers = []string{
	"--cluster-heartbeat-timeout=3s", "--cluster-election-timeout=3s", "--cluster-leader-lease-timeout=3s",
}

// Options configure a cluster. The zero value has three nodes on loopback, plain connections and SlowTimers.
type Options struct {
	TLS                bool
	ClientCertificates bool // needs TLS
	// Bare nodes have no bundle, and so no TLS, credentials or HTTP API. Every release can run such a cluster. If Flags give
	// them client tokens, set Cluster.TokenFile before Start.
	Bare bool

	Size   int  // number of members; 3 by default
	Spares int  // further nodes with the same CA and credentials, which are neither members nor started
	Single bool // one server with a data directory, instead of a cluster
	// Hosts gives each node a network namespace of its own, in which it listens on the default ports of all addresses.
	// Such nodes have Cut and Heal, and only the methods of this package reach them. It needs TLS. Without root on Linux,
	// the test is skipped.
	Hosts bool

	// ProductionTimers leaves out SlowTimers, for a test of failover or timing. A test also needs it to set timers in a file or
	// a variable, or to run a version that lacks these flags.
	ProductionTimers bool

	// Prebuilt is a program that takes the place of today's, so that nothing is built.
	Prebuilt string

	// Each Node begins with these.
	Program          string // today's by default
	Flags, Variables []string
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

	t    testing.TB
	bare bool
	web  *http.Client
	hub  *host // where the clients are; nil on loopback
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
	c := &Cluster{t: t, Program: o.Prebuilt, bare: o.Bare}
	if c.Program == "" {
		c.Program = testenv.Program(t)
	}
	if o.Hosts {
		c.hub = newHub(t)
	}
	size := cmp.Or(o.Size, 3)
	if o.Single {
		size = 1
	}
	hasElections := !o.Single && size+o.Spares > 1
	if hasElections && !o.ProductionTimers {
		o.Flags = slices.Concat(SlowTimers, o.Flags)
	}

	dir := shortTempDir(t)
	var all []*Node
	var places []deploy.Node
	for number := 1; number <= size+o.Spares; number++ {
		place, machine := c.place(number)
		places = append(places, place)
		all = append(all, c.newNode(dir, place, machine, o))
	}
	c.Nodes, c.Spares = all[:size:size], all[size:]

	if o.Bare {
		for _, n := range all {
			n.writeBareConfig()
		}
	} else {
		c.writeBundle(dir, places, o)
	}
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
	c.web = &http.Client{Timeout: answerLimit, Transport: transport}
	return c
}

// shortTempDir is t.TempDir without the test's name, which can make the path of a node's local socket too long.
func shortTempDir(t testing.TB) string {
	dir, err := os.MkdirTemp("", "cluster")
	check(t, err)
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

// newNode returns the node at a place. Its files are where a bundle in dir has them.
func (c *Cluster) newNode(dir string, place deploy.Node, machine *host, o Options) *Node {
	at := func(port int) string { return fmt.Sprint(place.Hosts[0], ":", port) }
	files := filepath.Join(dir, "nodes", place.ID)
	n := &Node{
		ID: place.ID, Dir: files, Config: filepath.Join(files, "ticketing.toml"), DataDir: filepath.Join(files, place.DataDir),
		Addr: at(place.ClientPort), Admin: at(place.AdminPort), Raft: at(place.RaftPort),
		Program: cmp.Or(o.Program, c.Program), Flags: slices.Clone(o.Flags), Variables: slices.Clone(o.Variables),
		cluster: c, host: machine,
	}

	scheme := "http://"
	if o.TLS {
		scheme = "https://"
	}
	n.AdminURL = scheme + n.Admin
	if !o.Bare {
		n.HTTP = at(place.HTTPPort)
		n.URL = scheme + n.HTTP
	}
	return n
}

// Of returns some nodes or spares as a Cluster with the same credentials. It changes none of them.
func (c *Cluster) Of(nodes ...*Node) *Cluster {
	part := *c
	part.Nodes, part.Spares = nodes, nil
	return &part
}

// Running returns the Nodes that run, without the given ones.
func (c *Cluster) Running(except ...*Node) []*Node {
	return slices.DeleteFunc(slices.Clone(c.Nodes), func(n *Node) bool { return !n.Runs() || slices.Contains(except, n) })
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
		if n.Process != nil {
			n.Kill()
		}
	}
}

func (c *Cluster) check(err error) {
	c.t.Helper()
	check(c.t, err)
}

func (c *Cluster) read(file string) []byte { return read(c.t, file) }

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t testing.TB, file string) []byte {
	data, err := os.ReadFile(file)
	check(t, err)
	return data
}
