package testcluster

import (
	"os/exec"
	"regexp"
	"slices"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// choosesStorage matches the flags and variables that decide where a server keeps its locks.
var choosesStorage = regexp.MustCompile(`^(--(config|data-dir|cluster-)|TICKETING_(DATA_DIR|IN_MEMORY|CLUSTER_))`)

// Node is a node of a Cluster, or a server of its own.
type Node struct {
	*Process // of the last Start

	ID, Dir                 string // Dir is the node's HOME and XDG_RUNTIME_DIR, and has its files
	Config, DataDir         string // the paths of ticketing.toml and of the data directory
	Addr, HTTP, Admin, Raft string // HOST:PORT of the lock port, of the HTTP API, of the admin server, and for other nodes
	URL, AdminURL           string

	// The next Start runs "Wrapper... Program serve --config Config Flags...". Command uses Program and Variables too.
	Program   string
	Flags     []string
	Variables []string // NAME=VALUE; the node inherits none
	Wrapper   []string // a command that ends by executing its arguments, such as unshare
	// InMemory makes Start set TICKETING_IN_MEMORY, unless the node has a configuration file, a data directory or
	// cluster settings. Otherwise the default data directory is below Dir.
	InMemory bool

	cluster *Cluster
	host    *host // nil on loopback
}

func (n *Node) env() []string {
	return append([]string{"HOME=" + n.Dir, "XDG_RUNTIME_DIR=" + n.Dir}, n.Variables...)
}

// Start starts the node with the data that it has. It doesn't wait for the node.
func (n *Node) Start() {
	n.cluster.t.Helper()
	line := slices.Concat(n.Wrapper, []string{n.Program, "serve"})
	if n.Config != "" {
		line = append(line, "--config", n.Config)
	}
	line = append(line, n.Flags...)

	cmd := exec.Command(line[0], line[1:]...)
	cmd.Env = n.env()
	if n.InMemory && !slices.ContainsFunc(slices.Concat(line, n.Variables), choosesStorage.MatchString) {
		cmd.Env = append(cmd.Env, "TICKETING_IN_MEMORY=true") // released programs would reject the flag
	}
	n.Process = run(n.cluster.t, n.ID, cmd, n.host)
}

// Runs reports whether the node should answer: the test has started it, and has neither frozen it nor seen its end.
func (n *Node) Runs() bool { return n.Process != nil && !n.awaited && !n.frozen }

// Ready reports whether the node's /readyz says so.
func (n *Node) Ready() bool { return n.cluster.answersOK(n.AdminURL + "/readyz") }

// AwaitReady waits until the node is Ready. The test fails at once if the node exits.
func (n *Node) AwaitReady() {
	t := n.cluster.t
	t.Helper()
	testenv.Await(t, n.ID+" to be ready", func() bool {
		if n.Exited() {
			t.Fatalf("%s has exited with code %d", n.ID, n.Wait())
		}
		return n.Ready()
	})
}
