package access

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"os/user"
	"path/filepath"
	"testing"
)

// The server's own user needs no credential on the local socket. No other user can open it.
func TestLocalSocket(t *testing.T) {
	run := t.TempDir()
	t.Setenv("XDG_RUNTIME_DIR", run)
	t.Setenv("RUNTIME_DIRECTORY", "")
	ctx := context.Background()
	const port = "64999" // not used by a server on this machine
	if _, _, err := FindLocal(ctx, port); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("without a server: %v", err)
	}
	listen := func() net.Listener {
		ln, err := ListenLocal(ctx, port)
		if err != nil {
			t.Fatal(err)
		}
		return ln
	}
	ln := listen()
	if info, err := os.Stat(filepath.Join(run, "ticketing")); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("directory: got %v, %v", info, err)
	}
	near, _, err := FindLocal(ctx, port)
	if err != nil {
		t.Fatal(err)
	}
	far, err := ln.Accept()
	if err != nil {
		t.Fatal(err)
	}
	if me, err := user.Current(); err != nil || LocalUser(far) != me.Username && LocalUser(far) != localName {
		t.Errorf("user of the connection: got %q, want %v (%v)", LocalUser(far), me, err)
	}
	near.Close()
	far.Close()
	if _, err := ListenLocal(ctx, port); err == nil {
		t.Error("a second server could use the socket")
	}

	// A killed server leaves its socket behind. The next one replaces it.
	ln.(*net.UnixListener).SetUnlinkOnClose(false)
	ln.Close()
	ln = listen()
	defer ln.Close()

	if _, err := ListenLocal(ctx, "../x"); err == nil {
		t.Error("a path was accepted as a port")
	}
	if err := os.Chmod(filepath.Join(run, "ticketing"), 0o755); err != nil {
		t.Fatal(err)
	}
	if _, _, err := FindLocal(ctx, port); err == nil || errors.Is(err, fs.ErrNotExist) {
		t.Errorf("connecting in a directory that others can enter: got %v", err)
	}

	// The next server makes the directory private, and trusts no socket that it finds there.
	next, err := ListenLocal(ctx, "64998")
	if err != nil {
		t.Fatal(err)
	}
	defer next.Close()
	if info, err := os.Stat(filepath.Join(run, "ticketing")); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("repaired directory: got %v, %v", info, err)
	}
	if _, err := os.Lstat(ln.Addr().String()); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the socket from before the repair: got %v", err)
	}
}
