//go:build e2e

package servecmd

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// timeout(1) signals its child and then the child's process group. The server must count this as one
// signal, but not if the second signal comes more than signals.SameSignal later.
func TestTimingRepeatedSignalCountsOnce(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	blockConnection(t, s.Addr)
	s.Signal(syscall.SIGTERM)
	s.AwaitLog(`"msg":"stopping"`)
	s.Signal(syscall.SIGTERM)
	time.Sleep(2 * signals.SameSignal)
	if strings.Contains(s.Log(), "second signal") {
		t.Error("the repeated signal counted as a second one")
	}
	s.Signal(syscall.SIGTERM)
	if code := s.Wait(); code != exitcode.Error {
		t.Errorf("exit code %d, want %d", code, exitcode.Error)
	}
}
