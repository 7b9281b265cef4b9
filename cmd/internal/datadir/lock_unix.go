//go:build unix

package datadir

import (
	"os"

	"golang.org/x/sys/unix"
)

// tryLock locks a file until it is closed. It fails if another process has the lock.
func tryLock(file *os.File) error { return unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB) }
