//go:build !(linux || darwin || freebsd || windows)

package diskspace

// Free reports that the free space is unknown on this system.
func Free(string) (bytes int64, known bool) { return 0, false }
