//go:build e2e

package main

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func TestReloadSignalsTheServerOnlyWithAValidConfiguration(t *testing.T) {
	t.Parallel()
	file := writeFile(t, "ticketing.toml", "")
	s := startServer(t, "--config", file)
	config := "[admin]\nlisten = '" + s.Admin + "'\n"
	if r := ticketing(t, nil, "reload", "--config", writeFile(t, "invalid.toml", config+"typo = 1\n")); r.code != exitError || !strings.Contains(r.stderr, "typo") {
		t.Errorf("invalid configuration: %s", r)
	}
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	testenv.Await(t, "reload succeeds", func() bool { return ticketing(t, nil, "reload", "--config", file).code == exitOK })
	s.AwaitLog("configuration reloaded")
	if r := ticketing(t, nil, "reload", "--config", writeFile(t, "other.toml", config)); r.code != exitError || !strings.Contains(r.stderr, file) {
		t.Errorf("a file that the server doesn't use: %s", r)
	}
	withoutFile := ticketing(t, []string{"TICKETING_ADMIN_LISTEN=" + s.Admin}, "reload")
	if withoutFile.code != exitOK || !strings.Contains(withoutFile.stdout, "no configuration file was checked") {
		t.Errorf("without a file: %s", withoutFile)
	}
	s.Kill()
	if r := ticketing(t, nil, "reload", "--config", file); r.code != exitError {
		t.Errorf("without a server: %s", r)
	}
}

// The leader warns about its own failed reload and those of its followers, until each has reloaded.
func TestStatusWarnsOfFailedReloads(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 3, 0)
	for _, step := range []struct {
		typo             any
		warnings, strict int
	}{{1, 3, exitDegraded}, {nil, 0, exitOK}} {
		for _, n := range c.Nodes {
			n.Set("typo", step.typo)
			n.Signal(syscall.SIGHUP)
		}
		testenv.Await(t, "status has the result of each reload", func() bool {
			r := c.operate(c.Nodes[0], "status")
			return r.code == exitOK && strings.Count(r.stdout, "WARNING: the last reload of node") == step.warnings &&
				c.operate(c.Nodes[0], "status", "--strict").code == step.strict
		})
	}
}
