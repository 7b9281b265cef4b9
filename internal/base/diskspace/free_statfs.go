//go:build linux || darwin || freebsd

package diskspace

import "golang.org/x/sys/unix"

// Free returns how many bytes this process may still write in a directory, if that is known.
func Free(dir string) (bytes int64, known bool) {
	var fs unix.Statfs_t
	err := unix.Statfs(dir, &fs)
	known = err == nil && fs.Blocks > 0 // some FUSE file systems report no size
	return int64(fs.Bavail) * int64(fs.Bsize), known
}
