//go:build unix

package settings

import (
	"io/fs"
	"os"
	"syscall"
)

// CopyOwner changes the owner and the group of a file to those of another file.
func CopyOwner(name string, other fs.FileInfo) error {
	to, ok := other.Sys().(*syscall.Stat_t)
	if !ok {
		return nil
	}
	return os.Lchown(name, int(to.Uid), int(to.Gid))
}
