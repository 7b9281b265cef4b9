//go:build !(linux || darwin || freebsd || windows)

package kept

func freeSpace(string) (bytes int64, known bool) { return 0, false }
