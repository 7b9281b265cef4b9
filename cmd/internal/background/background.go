// Package background starts processes of this program that outlive the command that needs them.
package background

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/ticketing-io/ticketing/client"
)

// NameProcess replaces the name "exe", which a background process has from its path on Linux, so that ps and pgrep
// show it with the program.
func NameProcess() {
	comm, err := os.OpenFile("/proc/self/comm", os.O_WRONLY, 0)
	if err != nil {
		return // it is only for people
	}
	defer comm.Close()
	_, _ = comm.WriteString("ticketing")
}

// WithAbsolutePaths returns a configuration whose paths are valid in every directory.
func WithAbsolutePaths(c client.Config) client.Config {
	for _, path := range []*string{&c.ClientFile, &c.TokenFile, &c.TLS.CAFile, &c.TLS.CertFile, &c.TLS.KeyFile} {
		absolute, err := filepath.Abs(*path)
		if err == nil && *path != "" {
			*path = absolute
		}
	}
	return c
}

// CanBeReadAgain reports whether another process would find the same file under this path.
func CanBeReadAgain(path string) bool {
	info, err := os.Stat(path)
	isDescriptor := path == "/dev/stdin" || strings.HasPrefix(path, "/dev/fd/") || strings.HasPrefix(path, "/proc/self/")
	return err == nil && info.Mode().IsRegular() && !isDescriptor
}
