package machine

import (
	"os"

	"golang.org/x/sys/unix"
)

// exchange swaps two directories atomically.
func exchange(a, b string) error {
	return os.NewSyscallError("renameat2", unix.Renameat2(unix.AT_FDCWD, a, unix.AT_FDCWD, b, unix.RENAME_EXCHANGE))
}

// groupOf returns the group ID of a file.
func groupOf(name string) (int, error) {
	var info unix.Stat_t
	err := unix.Stat(name, &info)
	return int(info.Gid), err
}
