package servecmd

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// With --data-dir, a single server keeps its locks after kill -9, and its tokens increase. Clients can use
// any of its addresses.
func TestDurableServerKeepsItsLocks(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "locks")
	s := clitest.StartServer(t, "--data-dir", dir)
	_, port, err := net.SplitHostPort(s.Addr)
	if err != nil {
		t.Fatal(err)
	}
	long := clitest.AcquireToken(t, nil, "long-job", "--lease", "250s", "--addr", "localhost:"+port)
	last := clitest.AcquireToken(t, nil, "other", "--addr", "127.0.0.1:"+port)

	second := clitest.Run(t, nil, "serve", "--data-dir", dir, "--listen", "127.0.0.1:0", "--admin-listen", "127.0.0.1:0")
	if second.Code != exitcode.Error || !strings.Contains(second.Stderr, "Another server is using this data directory") {
		t.Errorf("second server with the same directory: %v", second)
	}
	s.Kill()

	s.StartAndWait()
	if r := clitest.Run(t, s.Env(), "acquire", "long-job", "--lease=30s", "--wait", "0s"); r.Code != exitcode.Timeout {
		t.Errorf("acquire of a held key after the restart: %v", r)
	}
	if token := clitest.AcquireToken(t, s.Env(), "other-2"); clitest.Number(t, token) <= clitest.Number(t, last) {
		t.Errorf("got token %s after %s", token, last)
	}
	if r := clitest.Run(t, s.Env(), "release", "long-job", long); r.Code != exitcode.OK {
		t.Errorf("release with the token from before the restart: %v", r)
	}
}

func TestDurableServerCanBeBackedUp(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "locks")
	_, env := clitest.ConsoleServer(t, "--data-dir", dir)
	clitest.AcquireToken(t, env, "k")
	if r := clitest.Run(t, env, "members", "list"); r.Code != exitcode.OK || !strings.Contains(r.Stdout, "single server") {
		t.Errorf("members list: %v", r)
	}
	file := filepath.Join(t.TempDir(), "snapshot")
	if r := clitest.Run(t, env, "snapshot", "save", file); r.Code != exitcode.OK || !strings.Contains(r.Stdout, "locks held: 1") {
		t.Errorf("snapshot save: %v", r)
	}
	if r := clitest.Run(t, env, "members", "add", "b", "--raft", "b:1", "--client", "b:2"); r.Code != exitcode.Refused {
		t.Errorf("members add: %v", r)
	}
	info, err := os.Stat(dir)
	if err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("data directory: got mode %v, %v, want 0700", info.Mode(), err)
	}
}
