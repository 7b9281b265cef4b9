//go:build linux || darwin || freebsd

package diskspace

import "golang.org/x/sys/unix"

// Free returns how many bytes this process may still write in a directory, if that is known.
func Free(dir string) (bytes int64, known bool) {
	var fs unix.Statfs_t
	err := unix.Statfs(dir, &fs)
	return int64(fs.Bavail) * int64(fs.Bsize), err == nil
}
