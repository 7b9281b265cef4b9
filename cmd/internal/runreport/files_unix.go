//go:build linux || darwin

package runreport

import (
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// openFlags keep an open from hanging on a pipe in the store.
const openFlags = unix.O_NONBLOCK

func isMine(info fs.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && int(stat.Uid) == os.Geteuid()
}

// checkWritable finds a file system that is mounted read-only.
func checkWritable(dir string) error { return unix.Access(dir, unix.W_OK) }

// tryLock locks a file until it is closed. Its error is errLocked if another open file has the lock.
func tryLock(f *os.File) error {
	err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	if err == unix.EWOULDBLOCK {
		return errLocked
	}
	return err
}
