package main

import (
	"os"

	"golang.org/x/sys/unix"
)

// tempRoom is the number of free bytes that the quick tests and their builds need, with a wide margin. Containers often have only 64 MiB.
const tempRoom = 4 << 30

// tempEnv returns the variable that moves temporary files to dir. It returns nil if the user has chosen a directory, or if dir is unfit.
func tempEnv(dir string) []string {
	if os.Getenv("TMPDIR") != "" {
		return nil
	}
	var fs unix.Statfs_t
	err := unix.Statfs(dir, &fs)
	if err != nil || !fitsTests(fs) {
		return nil
	}
	return []string{"TMPDIR=" + dir}
}

// fitsTests reports whether a file system has room for the test programs, and is mounted so that they can run.
func fitsTests(fs unix.Statfs_t) bool {
	isRestricted := fs.Flags&(unix.ST_NOEXEC|unix.ST_RDONLY) != 0
	return !isRestricted && fs.Bavail*uint64(fs.Bsize) >= tempRoom
}
