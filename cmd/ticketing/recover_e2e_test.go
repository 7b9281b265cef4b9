package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A damaged single server names the file and the command that brings it back.
func TestRecoverADamagedSingleServer(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "my locks")
	s := startServer(t, "--data-dir", dir)
	kept := acquireToken(t, s.env(), "kept", "--lease", "250s")
	acquireToken(t, s.env(), "lost-key", "--lease", "250s")
	acquireToken(t, s.env(), "last", "--lease", "250s")
	if r := ticketing(t, nil, "recover", "--data-dir", dir); r.code != exitRefused {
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

	r := programResult(t, nil, "serve", "--data-dir", dir, "--listen", "127.0.0.1:0", "--admin-listen", "127.0.0.1:0")
	if r.code != exitError || !strings.Contains(r.stderr, segment) || !strings.Contains(r.stderr, "ticketing recover --data-dir '"+dir+"'") {
		t.Fatalf("serve: %v", r)
	}
	if r := ticketing(t, nil, "recover", "--data-dir", filepath.Dir(dir)); r.code != exitError {
		t.Errorf("recover with another directory: %v", r)
	}
	for _, want := range []string{"Locks kept: 1.", "needs no recovery"} {
		if r := ticketing(t, []string{"TICKETING_DATA_DIR=" + dir}, "recover"); r.code != exitOK || !strings.Contains(r.stdout, want) {
			t.Fatalf("recover: %v, want %q", r, want)
		}
	}
	s.start()
	if r := ticketing(t, s.env(), "acquire", "lost-key", "--wait", "0s"); r.code != exitBusy {
		t.Errorf("acquire in the grace period: %v", r)
	}
	if r := ticketing(t, s.env(), "release", "kept", kept); r.code != exitOK {
		t.Errorf("release of a lock from before the damage: %v", r)
	}
}
