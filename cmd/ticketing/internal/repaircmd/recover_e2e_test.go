package repaircmd

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// A damaged single server names the file and the command that brings it back.
func TestRecoverADamagedSingleServer(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "my locks")
	s := clitest.StartServer(t, "--data-dir", dir)
	kept := clitest.AcquireToken(t, s.Env(), "kept", "--lease", "250s")
	clitest.AcquireToken(t, s.Env(), "lost-key", "--lease", "250s")
	clitest.AcquireToken(t, s.Env(), "last", "--lease", "250s")
	if r := clitest.Run(t, nil, "recover", "--data-dir", dir); r.Code != exitcode.Refused {
		t.Errorf("recover while the server runs: %v", r)
	}
	s.Kill()
	segment := filepath.Join(dir, "log", "00000000000000000001-0000000000000000.wal")
	data, err := os.ReadFile(segment)
	if err != nil {
		t.Fatal(err)
	}
	data[bytes.Index(data, []byte("lost-key"))] ^= 1
	if err := os.WriteFile(segment, data, 0o600); err != nil {
		t.Fatal(err)
	}

	r := clitest.Run(t, nil, "serve", "--data-dir", dir, "--listen", "127.0.0.1:0", "--admin-listen", "127.0.0.1:0")
	if r.Code != exitcode.Error || !strings.Contains(r.Stderr, segment) || !strings.Contains(r.Stderr, "ticketing recover --data-dir '"+dir+"'") {
		t.Fatalf("serve: %v", r)
	}
	if r := clitest.Run(t, nil, "recover", "--data-dir", filepath.Dir(dir)); r.Code != exitcode.Error {
		t.Errorf("recover with another directory: %v", r)
	}
	for _, want := range []string{"Locks kept: 1.", "needs no recovery"} {
		if r := clitest.Run(t, []string{"TICKETING_DATA_DIR=" + dir}, "recover"); r.Code != exitcode.OK || !strings.Contains(r.Stdout, want) {
			t.Fatalf("recover: %v, want %q", r, want)
		}
	}
	s.StartAndWait()
	if r := clitest.Run(t, s.Env(), "acquire", "lost-key", "--lease=30s", "--wait", "0s"); r.Code != exitcode.Busy {
		t.Errorf("acquire in the grace period: %v", r)
	}
	if r := clitest.Run(t, s.Env(), "release", "kept", kept); r.Code != exitcode.OK {
		t.Errorf("release of a lock from before the damage: %v", r)
	}
}
