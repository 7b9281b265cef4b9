package store

import (
	"os"

	"golang.org/x/sys/unix"
)

// available returns the free space for this process on the file system of dir, in bytes.
func available(dir string) (bytes uint64, ok bool) {
	var fs unix.Statfs_t
	if unix.Statfs(dir, &fs) != nil {
		return 0, false
	}
	return fs.Bavail * uint64(fs.Bsize), true
}

// thisBoot returns the ID of the running system, or zero.
func thisBoot() (id bootID) {
	text, _ := os.ReadFile("/proc/sys/kernel/random/boot_id") // without it, each crash counts as a power cut
	copy(id[:], text)
	return id
}
