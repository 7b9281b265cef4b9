package access

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
)

// isPrivate reports whether only the owner of a file, and root, can access it.
// Windows has no file modes, but a temporary directory for each user.
func isPrivate(info fs.FileInfo) bool {
	return runtime.GOOS == "windows" || info.Mode().Perm()&0o077 == 0
}

// repair reclaims the directory if other users can access it. In a container, it is part of the data volume, which "chmod -R"
// and Kubernetes' fsGroup open to the group.
func (d socketDir) repair() error {
	info, err := os.Lstat(d.path)
	isExposed := err == nil && info.IsDir() && !isPrivate(info)
	if !isExposed {
		return nil
	}
	err = d.reclaim(info)
	if err != nil {
		return fmt.Errorf("other users can access %s, and the server can't change that; delete the directory: %w", d.path, err)
	}
	return nil
}

// reclaim closes an exposed directory to other users, or removes it if it belongs to another user ID. It deletes the sockets in
// it, because others may have put them there. A server that still runs opens its socket again.
func (d socketDir) reclaim(seen fs.FileInfo) error {
	dir, err := os.OpenRoot(d.path)
	if err != nil {
		return err
	}
	defer dir.Close()
	opened, err := dir.Stat(".")
	if err != nil {
		return err
	}
	if !os.SameFile(seen, opened) { // OpenRoot follows a symbolic link
		return errors.New("the directory was replaced")
	}

	if isOwner(opened, d.owner) {
		err = dir.Chmod(".", 0o700)
		if err != nil {
			return err
		}
		return removeSockets(dir)
	}
	err = removeSockets(dir)
	if err != nil {
		return err
	}
	return os.Remove(d.path)
}

func removeSockets(dir *os.Root) error {
	names, err := fs.Glob(dir.FS(), socketName("*"))
	for _, name := range names {
		err = errors.Join(err, dir.Remove(name))
	}
	return err
}
