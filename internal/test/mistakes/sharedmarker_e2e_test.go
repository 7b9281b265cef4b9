//go:build e2e && unix

package mistakes

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// startWithMarker starts a single server that has a marker file. An empty program stands for today's.
func startWithMarker(t *testing.T, program string) (*testcluster.Cluster, *testcluster.Node) {
	c := testcluster.New(t, testcluster.Options{Single: true, Program: program})
	putBesideConfig(t, c.Nodes[0], revision.ServedFile, nil)
	c.Start()
	return c, c.Nodes[0]
}

// runDrill restores a backup of a server into a second one, whose configuration file is in the same directory.
func runDrill(t *testing.T, production *testcluster.Cluster) {
	backup := filepath.Join(t.TempDir(), "backup")
	operate(t, production, production.Nodes[0], "snapshot", "save", backup)

	drill := testcluster.New(t, testcluster.Options{Single: true})
	n := drill.Nodes[0]
	n.Set("data_dir", n.DataDir)
	config := filepath.Join(production.Nodes[0].Dir, "drill.toml")
	rename(t, n.Config, config)
	n.Config = config
	drill.TokenFile = production.TokenFile // the configuration names the files beside it
	n.Start()
	operate(t, drill, n, "snapshot", "restore", backup, "--without-grace-period", "no-lease-is-live")
	grantOf(t, drill, "drill")
	n.Stop()
}

// wantNoPause starts a server, and returns the token of a new grant.
func wantNoPause(t *testing.T, c *testcluster.Cluster, key string) uint64 {
	t.Helper()
	c.Start()
	if r := c.Nodes[0].Command("status"); r.Code != 0 || strings.Contains(r.Output, "was undone") {
		t.Fatalf("exit code %d:\n%s", r.Code, r.Output)
	}
	return grantOf(t, c, key)
}

// wantPause starts a server, and checks that it waits because of older data.
func wantPause(t *testing.T, c *testcluster.Cluster) {
	t.Helper()
	c.Nodes[0].Start()
	awaitResult(t, c, c.Nodes[0], []string{"status"}, func(r testcluster.Result) bool {
		return strings.Contains(r.Output, "was undone") && strings.Contains(r.Output, "no locks are granted for")
	})
}

func TestRestoreDrillBesideProductionDoesNotDisturbIt(t *testing.T) {
	t.Parallel()
	c, n := startWithMarker(t, "")
	token := grantOf(t, c, "invoices")
	runDrill(t, c)
	n.Stop()
	if next := wantNoPause(t, c, "later"); next >= token+lock.TokenJump {
		t.Errorf("the tokens have jumped from %d to %d", token, next)
	}
	wantHolder(t, c, "invoices", token)
}

func TestRestoreDrillBeforeAnUpgradeCausesNoPause(t *testing.T) {
	t.Parallel()
	c, n := startWithMarker(t, released.Program(t, released.Latest))
	grantOf(t, c, "invoices")
	runDrill(t, c)
	n.Stop()
	n.Program = c.Program
	wantNoPause(t, c, "later")
}

func TestMountThatReturnsWithAnotherVersionOrConfigurationIsNoticed(t *testing.T) {
	t.Parallel()
	type change struct{ from, to, config string }
	old := released.Program(t, released.Latest)
	changes := map[string]change{
		"renamed":  {config: "renamed.toml"},
		"upgrade":  {from: old, config: "ticketing.toml"},
		"rollback": {to: old, config: "ticketing.toml"},
	}
	for name, change := range changes {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c, n := startWithMarker(t, cmp.Or(change.from, change.to)) // only a release's own data can roll back to it
			n.Stop()
			n.Program = cmp.Or(change.from, c.Program)
			c.Start()
			token := restoreWithoutMounts(t, c, "invoices")
			c.Kill()
			mountDisk(t, n)
			n.Program = cmp.Or(change.to, c.Program)
			config := filepath.Join(n.Dir, change.config)
			rename(t, n.Config, config)
			n.Config = config
			wantPause(t, c)
			if next := nextToken(t, c); next <= token {
				t.Errorf("the next token is %d, after %d", next, token)
			}
		})
	}
}

// The steps are those of "Move a server to a new host" in the manual.
func TestDataCopiedAfterATrialStartPausesUnlessItsMarkerComesAlong(t *testing.T) {
	t.Parallel()
	source, oldHost := startWithMarker(t, "")
	token := grantOf(t, source, "invoices")
	oldHost.Stop()

	c, newHost := startWithMarker(t, "")
	newHost.Stop()
	newHost.RevertData(oldHost.CopyData())
	wantPause(t, c)
	awaitInStatus(t, c, newHost, "trial")
	newHost.Stop()

	marker, err := os.ReadFile(filepath.Join(oldHost.Dir, revision.ServedFile))
	if err != nil {
		t.Fatal(err)
	}
	newHost.RevertData(oldHost.CopyData())
	putBesideConfig(t, newHost, revision.ServedFile, marker)
	wantNoPause(t, c, "later")
	wantHolder(t, c, "invoices", token)
}
