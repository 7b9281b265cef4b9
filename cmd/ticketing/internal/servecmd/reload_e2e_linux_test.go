//go:build e2e

package servecmd

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func TestReloadSignalsTheServerOnlyWithAValidConfiguration(t *testing.T) {
	t.Parallel()
	file := clitest.WriteFile(t, "ticketing.toml", "")
	s := clitest.StartServer(t, "--in-memory", "--config", file)
	config := "[admin]\nlisten = '" + s.Admin + "'\n"
	if r := clitest.Run(t, nil, "reload", "--config", clitest.WriteFile(t, "invalid.toml", config+"typo = 1\n")); r.Code != exitcode.Error || !strings.Contains(r.Stderr, "typo") {
		t.Errorf("invalid configuration: %s", r)
	}
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	testenv.Await(t, "reload succeeds", func() bool { return clitest.Run(t, nil, "reload", "--config", file).Code == exitcode.OK })
	s.AwaitLog("configuration reloaded")
	if r := clitest.Run(t, nil, "reload", "--config", clitest.WriteFile(t, "other.toml", config)); r.Code != exitcode.Error || !strings.Contains(r.Stderr, file) {
		t.Errorf("a file that the server doesn't use: %s", r)
	}
	withoutFile := clitest.Run(t, []string{"TICKETING_ADMIN_LISTEN=" + s.Admin}, "reload")
	if withoutFile.Code != exitcode.OK || !strings.Contains(withoutFile.Stdout, "no configuration file was checked") {
		t.Errorf("without a file: %s", withoutFile)
	}
	s.Kill()
	if r := clitest.Run(t, nil, "reload", "--config", file); r.Code != exitcode.Error {
		t.Errorf("without a server: %s", r)
	}
}

// The leader warns about its own failed reload and those of its followers, until each has reloaded.
func TestStatusWarnsOfFailedReloads(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 3, 0)
	for _, step := range []struct {
		typo             any
		warnings, strict int
	}{{1, 3, exitcode.Degraded}, {nil, 0, exitcode.OK}} {
		for _, n := range c.Nodes {
			n.Set("typo", step.typo)
			n.Signal(syscall.SIGHUP)
		}
		testenv.Await(t, "status has the result of each reload", func() bool {
			r := c.Operate(c.Nodes[0], "status")
			return r.Code == exitcode.OK && strings.Count(r.Stdout, "WARNING: the last reload of node") == step.warnings &&
				c.Operate(c.Nodes[0], "status", "--strict").Code == step.strict
		})
	}
}
