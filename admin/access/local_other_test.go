//go:build unix

package access

import (
	"cmp"
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// All directories are the test's own. It acts as root, whatever user runs it.
func TestRootIsToldAboutAnotherUsersServer(t *testing.T) {
	top, err := os.MkdirTemp("", "m") // the path of a socket must be short
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(top)
	root := machine{own: top + "/own", system: top + "/system", runUsers: top + "/run", temp: top + "/tmp"}
	listen := func(dir string, owner int) string {
		if err := errors.Join(os.MkdirAll(dir, 0o700), os.Chown(dir, owner, -1)); err != nil {
			t.Fatal(err)
		}
		ln, err := net.Listen("unix", filepath.Join(dir, "admin-1.sock"))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { ln.Close() })
		return ln.Addr().String()
	}
	expect := func(socket string, named bool) {
		t.Helper()
		c, other, err := root.find(t.Context(), "1")
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if c.RemoteAddr().String() != socket || (other != "") != named || named && !strings.HasSuffix(other, socket) {
			t.Errorf("reached %s as %q, want %s (named: %t)", c.RemoteAddr(), other, socket, named)
		}
	}

	bob := cmp.Or(os.Getuid(), 54321)
	expect(listen(root.temp+"/ticketing-"+strconv.Itoa(bob), bob), true)
	expect(listen(root.runUsers+"/"+strconv.Itoa(bob)+"/ticketing", bob), true)
	third := root
	third.uid = bob + 1
	if _, _, err := third.find(t.Context(), "1"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a user other than root: got %v", err)
	}
	if os.Getuid() == 0 {
		expect(listen(root.temp+"/ticketing-0", 0), false) // started without XDG_RUNTIME_DIR
	}
	expect(listen(root.system, bob), false)
	if os.Getuid() == 0 {
		expect(listen(root.own, 0), false)
	}
}

// A container can return with another user ID, and find the socket of its last run on a volume that is open to the group.
func TestAnExposedSocketDirectoryOfAnotherUserIsRemoved(t *testing.T) {
	dir := socketDir{path: t.TempDir(), owner: os.Getuid() + 1}
	stale := filepath.Join(dir.path, socketName("1"))
	if err := errors.Join(os.Chmod(dir.path, 0o770), os.WriteFile(stale, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	if err := dir.repair(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Lstat(dir.path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v, want the directory gone", err)
	}
}
