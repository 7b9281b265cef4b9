package main

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// With --data-dir, a single server keeps its locks after kill -9, and its tokens increase. Clients can use
// any of its addresses.
func TestDurableServerKeepsItsLocks(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "locks")
	s := startServer(t, "--data-dir", dir)
	_, port, err := net.SplitHostPort(s.Addr)
	if err != nil {
		t.Fatal(err)
	}
	long := acquireToken(t, nil, "long-job", "--lease", "250s", "--addr", "localhost:"+port)
	last := acquireToken(t, nil, "other", "--addr", "127.0.0.1:"+port)

	second := programResult(t, nil, "serve", "--data-dir", dir, "--listen", "127.0.0.1:0", "--admin-listen", "127.0.0.1:0")
	if second.code != exitError || !strings.Contains(second.stderr, "Another server is using this data directory") {
		t.Errorf("second server with the same directory: %v", second)
	}
	s.Kill()

	s.start()
	if r := ticketing(t, s.env(), "acquire", "long-job", "--wait", "0s"); r.code != exitTimeout {
		t.Errorf("acquire of a held key after the restart: %v", r)
	}
	if token := acquireToken(t, s.env(), "other-2"); number(t, token) <= number(t, last) {
		t.Errorf("got token %s after %s", token, last)
	}
	if r := ticketing(t, s.env(), "release", "long-job", long); r.code != exitOK {
		t.Errorf("release with the token from before the restart: %v", r)
	}
}

func TestDurableServerCanBeBackedUp(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "locks")
	_, env := consoleServer(t, "--data-dir", dir)
	acquireToken(t, env, "k")
	if r := ticketing(t, env, "members", "list"); r.code != exitOK || !strings.Contains(r.stdout, "single server") {
		t.Errorf("members list: %v", r)
	}
	file := filepath.Join(t.TempDir(), "snapshot")
	if r := ticketing(t, env, "snapshot", "save", file); r.code != exitOK || !strings.Contains(r.stdout, "locks held: 1") {
		t.Errorf("snapshot save: %v", r)
	}
	if r := ticketing(t, env, "members", "add", "b", "--raft", "b:1", "--client", "b:2"); r.code != exitRefused {
		t.Errorf("members add: %v", r)
	}
	info, err := os.Stat(dir)
	if err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("data directory: got mode %v, %v, want 0700", info.Mode(), err)
	}
}
