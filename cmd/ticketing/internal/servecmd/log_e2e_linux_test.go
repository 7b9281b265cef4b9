package servecmd

import (
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// If the reader of its log exits, the server continues and keeps its locks.
func TestServerSurvivesTheReaderOfItsLog(t *testing.T) {
	t.Parallel()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	s := clitest.Address(testenv.FreeAddr(t))
	cmd := clitest.Command(nil, "serve", "--in-memory", "--listen", string(s), "--admin-listen", "127.0.0.1:0", "--admin-audit-file", clitest.WriteFile(t, "audit", ""), "--log-level", "debug")
	cmd.Stderr = w
	server := testcluster.Run(t, cmd)
	w.Close()
	clitest.AcquireToken(t, s.Env(), "k", "--wait", "1m", "--lease", "250s")
	r.Close()
	for range 3 { // each reload writes to the log
		server.Signal(syscall.SIGHUP)
		time.Sleep(50 * time.Millisecond)
		clitest.WantHeld(t, s, "k")
	}
	if code := server.Stop(); code != exitcode.OK {
		t.Errorf("exit code %d, want %d", code, exitcode.OK)
	}
}
