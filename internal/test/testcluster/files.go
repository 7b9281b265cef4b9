package testcluster

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/pelletier/go-toml/v2"
)

// Set changes a setting in ticketing.toml, such as "cluster.listen". The value nil removes a setting or a section.
func (n *Node) Set(name string, value any) {
	c := n.cluster
	settings := map[string]any{}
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
		list = append(list, map[string]string{"id": m.ID, "raft": m.Raft, "client": m.Addr, "admin": m.Admin})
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
