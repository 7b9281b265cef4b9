//go:build e2e && unix

package mistakes

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// onEachSize runs a test on a single server, a one-node cluster and a cluster of three, each with a marker file.
func onEachSize(t *testing.T, test func(t *testing.T, c *testcluster.Cluster)) {
	t.Parallel()
	for name, o := range map[string]testcluster.Options{
		"single": {Single: true}, "one": {Size: 1, TLS: true}, "three": {TLS: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := testcluster.New(t, o)
			for _, n := range c.Nodes {
				putBesideConfig(t, n, revision.ServedFile, nil)
			}
			c.Start()
			awaitMarkers(t, c.Nodes...)
			test(t, c)
		})
	}
}

// startWithoutMounts restarts all nodes on empty directories. Renaming a directory stands in for a mount.
func startWithoutMounts(t *testing.T, c *testcluster.Cluster) {
	c.Kill()
	for _, n := range c.Nodes {
		rename(t, n.DataDir, n.DataDir+".disk")
		n.EmptyData()
		n.Start()
	}
	awaitInStatus(t, c, c.Nodes[0], "waiting another")
}

func mountDisk(t *testing.T, n *testcluster.Node) {
	rename(t, n.DataDir, n.DataDir+".hidden")
	rename(t, n.DataDir+".disk", n.DataDir)
}

func rename(t *testing.T, from, to string) {
	t.Helper()
	if err := os.Rename(from, to); err != nil {
		t.Fatal(err)
	}
}

// restoreWithoutMounts loses the mounts, restores a backup, and returns the token of a lock that the restored cluster has granted.
func restoreWithoutMounts(t *testing.T, c *testcluster.Cluster, key string) uint64 {
	backup := filepath.Join(t.TempDir(), "backup")
	grantOf(t, c, "earlier")
	operate(t, c, c.Nodes[0], "snapshot", "save", backup)
	startWithoutMounts(t, c)
	operate(t, c, c.Nodes[0], "snapshot", "restore", backup, "--without-grace-period", "no-lease-is-live") // only to save 250 s
	return grantOf(t, c, key)
}

// nextToken returns the fencing token of the next grant, also during a grace period.
func nextToken(t *testing.T, c *testcluster.Cluster) uint64 {
	var saved struct {
		Next uint64 `json:"next_token,string"`
	}
	save := []string{"snapshot", "save", filepath.Join(t.TempDir(), "backup"), "--json"}
	awaitResult(t, c, c.Nodes[0], save, func(r testcluster.Result) bool { return json.Unmarshal([]byte(r.Output), &saved) == nil && r.Code == 0 })
	return saved.Next
}

func TestMountThatReturnsAfterARestoreMakesNoSecondHolder(t *testing.T) {
	onEachSize(t, func(t *testing.T, c *testcluster.Cluster) {
		token := restoreWithoutMounts(t, c, "invoices")
		c.Kill()
		for i, n := range c.Nodes {
			if i == 2 {
				awaitInStatus(t, c, c.Nodes[0], "node n3 has not returned to that data")
				wantNoLeader(t, c.Nodes[:2]...)
			}
			mountDisk(t, n)
			n.Start()
		}

		awaitResult(t, c, c.Nodes[0], []string{"status"}, func(r testcluster.Result) bool {
			return strings.Contains(r.Output, "a restore or recovery was undone") && strings.Contains(r.Output, "no locks are granted for 4m")
		})
		for _, n := range c.Nodes {
			if answer := n.Post("acquire", `{"key": "invoices"}`); answer.Token != 0 {
				t.Errorf("a second holder: %s", answer.Body)
			}
		}
		if next := nextToken(t, c); next <= token {
			t.Errorf("the next token is %d, after %d", next, token)
		}
	})
}

func TestEmptyStartAfterARestoreLowersNoToken(t *testing.T) {
	onEachSize(t, func(t *testing.T, c *testcluster.Cluster) {
		token := restoreWithoutMounts(t, c, "invoices")
		c.Kill()
		for _, n := range c.Nodes {
			n.EmptyData()
			n.Start()
		}
		operate(t, c, c.Nodes[0], "waive-grace-period", "no-lease-is-live")
		if next := grantOf(t, c, "later"); next <= token {
			t.Errorf("got the token %d after %d", next, token)
		}
	})
}

func TestNodeExitsWhenItsMountArrivesDuringTheWait(t *testing.T) {
	onEachSize(t, func(t *testing.T, c *testcluster.Cluster) {
		token := grantOf(t, c, "invoices")
		startWithoutMounts(t, c)
		for _, n := range c.Nodes {
			n.Freeze() // a real mount is one step
			mountDisk(t, n)
			n.Thaw()
		}
		for _, n := range c.Nodes {
			testenv.Await(t, n.ID+" to exit", n.Exited)
			if code := n.Wait(); code == 0 || !strings.Contains(n.Log(), "mounted or replaced while the server waited") {
				t.Errorf("%s: exit code %d, so systemd would not restart it, or no reason:\n%s", n.ID, code, n.Log())
			}
		}

		c.Start()
		wantHolder(t, c, "invoices", token)
		grantOf(t, c, "free")
	})
}
