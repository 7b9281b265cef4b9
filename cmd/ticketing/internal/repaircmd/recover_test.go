package repaircmd

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/replica"
)

// stoppedNode writes the configuration of a node. It returns the directory, the configuration file, and the
// data directory, which doesn't exist yet.
func stoppedNode(t *testing.T) (dir, file, data string) {
	t.Helper()
	dir = t.TempDir()
	data = filepath.Join(dir, "data")
	file = filepath.Join(dir, "ticketing.toml")
	text := fmt.Sprintf("advertise = \"a.example:5225\"\n[cluster]\nnode_id = \"a\"\ndata_dir = %q\n", data)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir, file, data
}

// recover changes only the data directory of a stopped node. Otherwise it explains why it failed.
func TestRecoverRejects(t *testing.T) {
	const one, other = `[{"id":"a","address":"a.example:5226"}]`, `[{"id":"b","address":"b.example:5226"}]`
	for _, c := range []struct {
		name  string
		peers string
		exit  int
		data  func(t *testing.T, data string)
	}{
		{"no-folder", one, exitcode.Error, func(*testing.T, string) {}},
		{"empty-folder", one, exitcode.Refused, makeFolder},
		{"not-among-peers", other, exitcode.Refused, makeFolder},
		{"no-json", "a", exitcode.Error, makeFolder},
		{"running", one, exitcode.Refused, func(t *testing.T, data string) {
			// Locks the data directory, as a running node does.
			r, err := replica.New(replica.Options{NodeID: "a", DataDir: data})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { r.Close(t.Context()) })
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir, file, data := stoppedNode(t)
			c.data(t, data)
			peers := filepath.Join(dir, "peers.json")
			if err := os.WriteFile(peers, []byte(c.peers), 0o600); err != nil {
				t.Fatal(err)
			}
			r := clitest.Run(t, nil, "recover", "--config", file, "--peers", peers)
			if r.Code != c.exit {
				t.Errorf("exit code %d, want %d", r.Code, c.exit)
			}
			clitest.Golden(t, "cluster/not-recovered-"+c.name, strings.ReplaceAll(r.String(), dir, "DIR"))
		})
	}
	_, file, data := stoppedNode(t)
	makeFolder(t, data)
	if r := clitest.Run(t, nil, "recover", "--config", file); r.Code != exitcode.Usage || !strings.Contains(r.Stderr, "missing --peers") {
		t.Errorf("cluster node without --peers: %v", r)
	}
	if r := clitest.Run(t, nil, "recover", "--config", file, "--peers", "no-such-file"); r.Code != exitcode.Error {
		t.Errorf("missing peers file: %v", r)
	}
}

func makeFolder(t *testing.T, data string) {
	if err := os.Mkdir(data, 0o700); err != nil {
		t.Fatal(err)
	}
}

func TestRecoverChecksThePeersFile(t *testing.T) {
	const a = `{"id":"a","address":"a:1"}`
	for _, c := range [][2]string{
		{"\ufeff[" + a + "]\r\n", "nothing to recover"}, // the file was accepted
		{strings.Repeat(" ", 1<<20), "file too large"},
		{`[{"id":"a"}]`, "node 1 needs"},
		{`[` + a + `,{"id":"a","address":"b:1"}]`, "node 2 repeats"},
		{`[` + a + `,{"id":"b","address":"a:1"}]`, "node 2 repeats"},
		{`[{"id":"a","address":"a:1","non_voter":true}]`, "no voter"},
	} {
		dir, file, data := stoppedNode(t)
		makeFolder(t, data)
		peers := filepath.Join(dir, "peers.json")
		if err := os.WriteFile(peers, []byte(c[0]), 0o600); err != nil {
			t.Fatal(err)
		}
		if r := clitest.Run(t, nil, "recover", "--config", file, "--peers", peers); !strings.Contains(r.Stderr, c[1]) {
			t.Errorf("want %q, got %v", c[1], r)
		}
	}
}
