package lockscmd

import (
	"bytes"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// brokenPipe returns the write end of a pipe whose read end is closed.
func brokenPipe(t *testing.T) *os.File {
	t.Helper()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	r.Close()
	t.Cleanup(func() { w.Close() })
	return w
}

// If acquire can't print the token, it releases the lock.
func TestAcquireWithABrokenPipe(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	for _, args := range [][]string{{"acquire", "k", "--lease=30s"}, {"acquire", "k", "--lease=30s", "--json"}} {
		cmd := clitest.Command(s.Env(), args...)
		var stderr bytes.Buffer
		cmd.Stdout, cmd.Stderr = brokenPipe(t), &stderr
		if code := testcluster.Run(t, cmd).Wait(); code != exitcode.Error || !strings.Contains(stderr.String(), "was released") {
			t.Errorf("%v: exit code %d: %s", args, code, stderr.String())
		}
		if r := clitest.Run(t, s.Env(), "release", "k", clitest.AcquireToken(t, s.Env(), "k", "--wait", "0s")); r.Code != exitcode.OK {
			t.Fatalf("got %v", r)
		}
	}
}

func TestAcquireWithAClosedOutput(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	for redirection, want := range map[string]int{">&-": exitcode.Error, ">/dev/full": exitcode.Error, ">/dev/null": exitcode.OK} {
		key := "k" + redirection
		cmd := exec.Command("sh", "-c", `exec "$0" acquire "$1" --lease 30s `+redirection, clitest.Binary, key)
		cmd.Env = append(os.Environ(), s.Env()...)
		if code := testcluster.Run(t, cmd).Wait(); code != want {
			t.Errorf("%s: exit code %d, want %d", redirection, code, want)
		}
		if want == exitcode.Error {
			clitest.WantFree(t, s, key)
		} else {
			clitest.WantHeld(t, s, key)
		}
	}
}
