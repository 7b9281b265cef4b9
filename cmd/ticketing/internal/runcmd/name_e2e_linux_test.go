//go:build e2e

package runcmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func TestAScriptThatBlocksAnotherOfItsInterpreterIsStuck(t *testing.T) {
	t.Parallel()
	python, report := need.Tool(t, "python3"), filepath.Join(t.TempDir(), "report.py")
	const script = "import time; print('began', flush=True); time.sleep(600)"
	clitest.NoErrors(t, os.WriteFile(report, []byte(script), 0o600))
	s, admin := clitest.ConsoleServer(t)
	hung := startRun(t, s, "ledger", "--", python, report)
	hung.AwaitStdout("began")
	defer hung.Stop()

	var status string
	testenv.Await(t, "the stuck lock", func() bool {
		startRun(t, s, "ledger", "--wait", "500ms", "--", python, "order.py").Wait()
		status = clitest.Run(t, admin, "status").Stdout
		return strings.Contains(status, "Stuck lock: ledger")
	})
	if !strings.Contains(status, "report.py") || !strings.Contains(status, "order.py") {
		t.Error(status)
	}
}
