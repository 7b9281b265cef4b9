//go:build e2e

package main

import (
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"
)

func TestReloadSignalsTheServerOnlyWithAValidConfiguration(t *testing.T) {
	file := writeFile(t, "ticketing.toml", "")
	s := startServer(t, "--admin-listen", "127.0.0.1:0", "--config", file)
	admin := regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(s.log.await("serving console"))
	config := "[admin]\nlisten = '" + admin + "'\n"
	if r := ticketing(t, nil, "reload", "--config", writeFile(t, "invalid.toml", config+"typo = 1\n")); r.code != exitError || !strings.Contains(r.stderr, "typo") {
		t.Errorf("invalid configuration: %s", r)
	}
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	eventually(t, "reload succeeds", func() bool { return ticketing(t, nil, "reload", "--config", file).code == exitOK })
	s.log.await("configuration reloaded")
	if r := ticketing(t, nil, "reload", "--config", writeFile(t, "other.toml", config)); r.code != exitError || !strings.Contains(r.stderr, file) {
		t.Errorf("a file that the server doesn't use: %s", r)
	}
	if r := ticketing(t, []string{"TICKETING_ADMIN_LISTEN=" + admin}, "reload"); r.code != exitOK || !strings.Contains(r.stdout, "no configuration file was checked") {
		t.Errorf("without a file: %s", r)
	}
	s.cmd.Process.Kill()
	s.wait()
	if r := ticketing(t, nil, "reload", "--config", file); r.code != exitError {
		t.Errorf("without a server: %s", r)
	}
}

// The leader warns about its own failed reload and those of its followers, until each has reloaded.
func TestStatusWarnsOfFailedReloads(t *testing.T) {
	t.Parallel()
	file := writeFile(t, "ticketing.toml", "")
	c := startCluster(t, 3, 0, "--config", file)
	for _, step := range []struct {
		config           string
		warnings, strict int
	}{{"typo = 1", 3, exitDegraded}, {"", 0, exitOK}} {
		if err := os.WriteFile(file, []byte(step.config), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, n := range c.nodes {
			n.cmd.Process.Signal(syscall.SIGHUP)
		}
		eventually(t, "status has the result of each reload", func() bool {
			r := c.operate(c.nodes[0], "status")
			return r.code == exitOK && strings.Count(r.stdout, "WARNING: the last reload of node") == step.warnings &&
				c.operate(c.nodes[0], "status", "--strict").code == step.strict
		})
	}
}
