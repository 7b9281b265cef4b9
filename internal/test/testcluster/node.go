package testcluster

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pelletier/go-toml/v2"
)

// Node is a node of a Cluster.
type Node struct {
	ID, Dir          string // Dir has ticketing.toml and tokens
	Config, DataDir  string // the paths of ticketing.toml and of the data directory
	Addr, HTTP, Raft string // HOST:PORT of the lock port, of the HTTP API, and for other nodes
	URL, AdminURL    string
	// Program is the path of the program for the next Start, and for Command.
	Program string

	cluster *Cluster
	flags   []string
	host    *host     // nil on loopback
	cmd     *exec.Cmd // nil after Kill
	logFile string    // of the last start
	frozen  bool
}

func (n *Node) runs() bool { return n.cmd != nil && !n.frozen }

func (n *Node) env() []string { return []string{"HOME=" + n.Dir, "XDG_RUNTIME_DIR=" + n.Dir} }

// Start starts the node with the data that it has. It doesn't wait for the node.
func (n *Node) Start() {
	n.cmd = exec.Command(n.Program, append([]string{"serve", "--config", n.Config}, n.flags...)...)
	n.cmd.Env = n.env()
	n.logFile = run(n.cluster.t, n.ID, n.cmd, n.host)
}

// PID returns the ID of the node's process, for a test in another language that signals it.
func (n *Node) PID() int { return n.cmd.Process.Pid }

// Log returns what the node has logged since its last start.
func (n *Node) Log() string { return string(n.cluster.read(n.logFile)) }

// Kill ends the node, as a crash would. It may have exited already.
func (n *Node) Kill() {
	n.cluster.check(n.cmd.Process.Kill())
	n.cmd.Wait() // its error only names the signal
	n.cmd, n.frozen = nil, false
}

// Set changes a setting in ticketing.toml, such as "cluster.listen". The value nil removes a setting or a section.
func (n *Node) Set(name string, value any) {
	c := n.cluster
	var settings map[string]any
	c.check(toml.Unmarshal(c.read(n.Config), &settings))

	table := settings
	if section, key, nested := strings.Cut(name, "."); nested {
		if settings[section] == nil {
			settings[section] = map[string]any{}
		}
		table, name = settings[section].(map[string]any), key
	}
	table[name] = value
	if value == nil {
		delete(table, name)
	}

	text, err := toml.Marshal(settings)
	c.check(err)
	c.check(os.WriteFile(n.Config, text, 0o600))
}

// SetMembers replaces cluster.members. If they don't include the node, it can be added to their cluster.
func (n *Node) SetMembers(members ...*Node) {
	var list []map[string]string
	var advertise any = n.Addr
	for _, m := range members {
		_, admin, _ := strings.Cut(m.AdminURL, "://")
		list = append(list, map[string]string{"id": m.ID, "raft": m.Raft, "client": m.Addr, "admin": admin})
		if m == n {
			advertise = nil
		}
	}
	n.Set("cluster.members", list)
	n.Set("advertise", advertise)
}

// CopyData returns a copy of the data directory, as a snapshot of the disk would have it. The node must be killed or frozen.
func (n *Node) CopyData() (dir string) {
	dir = filepath.Join(n.cluster.t.TempDir(), "data")
	n.copyDir(n.DataDir, dir)
	return dir
}

// RevertData replaces the data directory of a killed node by a result of CopyData.
func (n *Node) RevertData(dir string) {
	n.cluster.check(os.RemoveAll(n.DataDir))
	n.copyDir(dir, n.DataDir)
}

// EmptyData leaves a killed node with an empty data directory.
func (n *Node) EmptyData() {
	n.cluster.check(os.RemoveAll(n.DataDir))
	n.cluster.check(os.Mkdir(n.DataDir, 0o700))
}

// copyDir keeps modes, times and the holes in the log's files.
func (n *Node) copyDir(from, to string) {
	if out, err := exec.Command("cp", "-a", from, to).CombinedOutput(); err != nil {
		n.cluster.t.Fatalf("copy %s: %v\n%s", from, err, out)
	}
}

// run starts a process on a host, and kills it when the test ends. It returns the file with its output.
func run(t testing.TB, name string, cmd *exec.Cmd, on *host) (logFile string) {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd.Stdout, cmd.Stderr = log, log
	if err := on.do(cmd.Start); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cmd.Process.Kill() // it may have ended already
		cmd.Wait()
		if t.Failed() {
			text, _ := os.ReadFile(log.Name())
			t.Logf("%s logged:\n%s", name, text)
		}
	})
	return log.Name()
}
