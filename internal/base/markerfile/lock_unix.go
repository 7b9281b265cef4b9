//go:build unix

package markerfile

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// tryLock locks the file unless another server has. It ignores other errors, because a marker on a file system without
// locks is better than none.
func tryLock(file *os.File) (isBusy bool) {
	err := unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	return errors.Is(err, unix.EWOULDBLOCK)
}

// unlock ignores errors, because closing the file unlocks it too.
func unlock(file *os.File) { _ = unix.Flock(int(file.Fd()), unix.LOCK_UN) }
