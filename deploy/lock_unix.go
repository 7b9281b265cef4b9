//go:build unix

package deploy

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// tryLock locks a directory, and returns false if somebody else has a conflicting lock. It ignores other errors,
// because some network file systems can't lock a directory.
func tryLock(dir *os.File, mode lockMode) (unlock func(), ok bool) {
	how := unix.LOCK_EX
	if mode == forReading {
		how = unix.LOCK_SH
	}
	err := unix.Flock(int(dir.Fd()), how|unix.LOCK_NB)
	return func() {}, !errors.Is(err, unix.EWOULDBLOCK) // closing the directory unlocks it
}
