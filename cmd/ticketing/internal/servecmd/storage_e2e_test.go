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

// startPlain starts a server that no setting tells where to keep its locks, and returns its data directory.
func startPlain(t *testing.T, flags ...string) (s *clitest.Server, dataDir string) {
	t.Helper()
	s = clitest.NewServer(t, flags...)
	s.InMemory = false
	s.StartAndWait()
	line := s.AwaitLog("locks are stored on disk")
	_, rest, _ := strings.Cut(line, `"data_dir":"`)
	dataDir, _, _ = strings.Cut(rest, `"`)
	if !strings.HasPrefix(dataDir, filepath.Join(s.Dir, ".local/state/ticketing")) {
		t.Fatalf("want a directory in the home %s, got %s", s.Dir, line)
	}
	return s, dataDir
}

func TestPlainServeKeepsAHeldLockThroughRestarts(t *testing.T) {
	t.Parallel()
	s, dataDir := startPlain(t)
	clitest.AcquireToken(t, s.Env(), "k", "--lease", "250s")

	s.Kill()
	s.StartAndWait()
	clitest.WantHeld(t, s, "k")

	s.Stop()
	_, port, _ := net.SplitHostPort(s.Addr)
	s.Flags = append(s.Flags, "--listen", "localhost:"+port)
	s.StartAndWait()
	clitest.WantHeld(t, s, "k")
	clitest.WantFree(t, s, "another")

	s.Stop()
	env := []string{"XDG_STATE_HOME=" + s.Dir + "/.local/state", "TICKETING_LISTEN=" + s.Addr}
	for _, line := range []string{"recover", "check-config --env " + clitest.WriteFile(t, "ticketing.toml", "")} {
		cmd := clitest.Command(nil, strings.Fields(line)...)
		cmd.Env = env
		if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), dataDir) {
			t.Errorf("%s doesn't find %s: %v\n%s", line, dataDir, err, out)
		}
	}

	clitest.NoErrors(t, os.RemoveAll(dataDir))
	s.Start()
	s.AwaitLog("waiting for a grace period")
}

func TestPortZeroGetsAPlaceThatEndsWithTheServer(t *testing.T) {
	t.Parallel()
	s, dataDir := startPlain(t, "--listen", "127.0.0.1:0")
	s.Stop()
	left, err := os.ReadDir(filepath.Join(dataDir, "../.."))
	if err != nil || len(left) > 0 {
		t.Errorf("got %v and %v", left, err)
	}
}

func TestServeRefusesToStartWithoutAPlaceForItsLocks(t *testing.T) {
	t.Parallel()
	dangling := filepath.Join(t.TempDir(), "link")
	clitest.NoErrors(t, os.Symlink("missing/too", dangling))
	for _, home := range []string{"", clitest.WriteFile(t, "file", ""), dangling} {
		s := clitest.NewServer(t)
		s.InMemory, s.Variables = false, append(s.Variables, "HOME="+home)
		s.Start()
		if s.Wait() != exitcode.Error || !strings.Contains(s.Log(), "--data-dir DIR, or pass --in-memory") {
			t.Errorf("HOME=%s: got %s", home, s.Log())
		}
	}
}

func TestServeAndCheckConfigRefuseAVariableWithoutThePrefix(t *testing.T) {
	t.Parallel()
	const want = "rename the variable to TICKETING_CLIENT_TOKENS,"
	env := []string{"CLIENT_TOKENS=0123456789abcdef0123"}
	file := clitest.WriteFile(t, "ticketing.toml", "")
	for line, code := range map[string]int{
		"serve --listen 127.0.0.1:0 --admin-listen 127.0.0.1:0": exitcode.Error,
		"check-config --env " + file:                            exitcode.Error,
		"check-config " + file:                                  exitcode.OK,
	} {
		if r := clitest.Run(t, env, strings.Fields(line)...); r.Code != code || !strings.Contains(r.Stderr, want) {
			t.Errorf("%s: got %v", line, r)
		}
	}
}
