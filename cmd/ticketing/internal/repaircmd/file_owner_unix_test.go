//go:build unix

package repaircmd

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// A changed credentials file keeps its group and mode, also if its name is a symbolic link. Otherwise the
// server could not read it, and would accept removed credentials until a restart.
func TestCredentialsFileKeepsItsPermissions(t *testing.T) {
	dir := t.TempDir()
	file, link := filepath.Join(dir, "credentials"), filepath.Join(dir, "link")
	if r := clitest.Run(t, nil, "admin", "credential", "add", "alice", "--role", "admin", "--file", file); r.Code != exitcode.OK {
		t.Fatal(r)
	}
	group := os.Getgid()
	if os.Getuid() == 0 {
		group = 4242
	}
	if err := errors.Join(os.Chown(file, -1, group), os.Chmod(file, 0o640), os.Symlink(file, link)); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{file, link} {
		for _, args := range [][]string{{"add", "bob", "--role", "viewer"}, {"remove", "bob"}} {
			if r := clitest.Run(t, nil, append([]string{"admin", "credential", "--file", name}, args...)...); r.Code != exitcode.OK {
				t.Fatal(r)
			}
			info, err := os.Lstat(file)
			if err != nil || info.Mode() != 0o640 || info.Sys().(*syscall.Stat_t).Gid != uint32(group) {
				t.Errorf("after %s %s: got mode %v, %v, want 0640 and group %d", args[0], name, info.Mode(), err, group)
			}
		}
	}
}

// Operators run recover as root. The node runs as another user, and must be able to read the new files.
func TestRecoverKeepsTheOwnerOfTheData(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can give files to another user")
	}
	dir, file, data := stoppedNode(t)
	makeFolder(t, data)
	peers := filepath.Join(dir, "peers.json")
	if err := errors.Join(os.Chown(data, 4242, 4242), os.WriteFile(peers, []byte(`[{"id":"a","address":"a.example:5226"}]`), 0o600)); err != nil {
		t.Fatal(err)
	}
	clitest.Run(t, nil, "recover", "--config", file, "--peers", peers)
	files := 0
	err := filepath.WalkDir(data, func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		files++
		info, err := d.Info()
		if err == nil && info.Sys().(*syscall.Stat_t).Uid != 4242 {
			t.Errorf("owner of %s: got %d, want 4242", name, info.Sys().(*syscall.Stat_t).Uid)
		}
		return err
	})
	if err != nil || files < 2 {
		t.Errorf("got %d files, %v, want at least 2", files, err)
	}
}
