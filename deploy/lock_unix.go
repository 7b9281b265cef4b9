//go:build unix

package deploy

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// tryLock locks a directory, and returns false if somebody else has the lock. It ignores other errors, because some
// network file systems can't lock a directory.
func tryLock(dir *os.File) (unlock func(), ok bool) {
	err := unix.Flock(int(dir.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	return func() {}, !errors.Is(err, unix.EWOULDBLOCK) // closing the directory unlocks it
}
