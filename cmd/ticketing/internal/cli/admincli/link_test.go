package admincli

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/settings"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// Commands find the nodes in a node's configuration: first the node itself with both its addresses, then
// the other members.
func TestConfigurationListsTheNodes(t *testing.T) {
	dir := t.TempDir()
	base := "[cluster]\nnode_id = \"b\"\ndata_dir = \"" + filepath.Join(dir, "data") + "\"\n"
	const members = `members = [{id="a",raft="a.example:5226",client="a.example:5225"},{id="b",raft="b.example:5226",client="b.example:5225"},{id="c",raft="c.example:5226",client="c.example:5225"}]`
	for _, c := range []struct {
		name, text string
		want       []target
	}{
		{"listed", "insecure = true\n" + base + "listen = \":5226\"\n" + members,
			[]target{{"b.example:5226", "b"}, {"127.0.0.1:5226", "b"}, {"a.example:5226", "a"}, {"c.example:5226", "c"}}},
		{"joining", "advertise = \"b.example:5225\"\n" + base + "listen = \"[::1]:5227\"", []target{{"[::1]:5227", "b"}}},
		{"error in another setting", "max_waiters = 0\nadvertise = \"b.example:5225\"\n" + base, []target{{"127.0.0.1:5226", "b"}}},
		{"listens on all addresses", "insecure = true\nadvertise = \"b.example:5225\"\n" + base + "listen = \"[::]:5227\"", []target{{"127.0.0.1:5227", "b"}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			cfg, err := settings.Load(clitest.NewProgram(), clitest.WriteFile(t, "ticketing.toml", c.text))
			if err != nil {
				t.Fatal(err)
			}
			if got := targetsOf(&cfg); !slices.Equal(got, c.want) {
				t.Errorf("got %v, want %v", got, c.want)
			}
		})
	}
	clitest.WithCluster(t, membersList, func(t *testing.T, f *clitest.FakeCluster) {
		r := f.Run("members", "list", "--config", clitest.WriteFile(t, "ticketing.toml", "[cluster]\nnode_id = \"a\"\n"))
		if r.Code != exitcode.Error || !strings.Contains(r.Stderr, "cluster.data_dir") {
			t.Errorf("invalid configuration: %v", r)
		}
	})
}
