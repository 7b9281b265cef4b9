package datadir

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/ticketing-io/ticketing/core/config"
)

// mountTable lists the mounts of this process, as proc_pid_mountinfo(5) describes.
const mountTable = "/proc/self/mountinfo"

// unnamedVolume matches the host's path of an anonymous volume of Docker or Podman, or of a pod's emptyDir.
var unnamedVolume = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(^|/)[0-9a-f]{64}/_data$|/kubernetes\.io~empty-dir/`)
})

// unescapeMount decodes a path in mountTable.
var unescapeMount = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// mount is a line of mountTable.
type mount struct {
	root  string // the part of the file system that is mounted
	point string
	kind  string // such as ext4
}

// CheckMount returns an error if the server runs in the container image, and a container that replaces this one
// would not find the data directory again. dir is "" for a server in memory.
func CheckMount(dir string, env func(string) (string, bool)) error {
	if inImage, _ := env(config.ContainerEnv); inImage == "" || dir == "" {
		return nil
	}
	table, err := os.ReadFile(mountTable)
	if err != nil {
		return fmt.Errorf("cannot tell whether a volume is mounted at the data directory %s: %w", dir, err)
	}
	return checkMountIn(string(table), dir)
}

func checkMountIn(table, dir string) error {
	m := mountOf(table, realPath(dir))
	switch {
	case m.point == "":
		return fmt.Errorf("no volume is mounted at the data directory %s", dir)
	case m.root == "/" && (m.kind == "tmpfs" || m.kind == "ramfs"):
		return fmt.Errorf("the data directory %s is on a %s, which ends with the container", dir, m.kind)
	case unnamedVolume().MatchString(m.root) && !hasData(dir): // with data, it was passed on from another container
		return fmt.Errorf("the data directory %s is on an anonymous volume, which ends with the container", dir)
	}
	return nil
}

// mountOf returns the mount that has a path, or no mount if that is the root. A later mount hides earlier ones.
func mountOf(table, path string) (found mount) {
	for line := range strings.Lines(table) {
		before, after, _ := strings.Cut(line, " - ")
		fields := strings.Fields(before)
		if len(fields) < 5 {
			continue
		}
		kind, _, _ := strings.Cut(after, " ")
		m := mount{root: unescapeMount.Replace(fields[3]), point: unescapeMount.Replace(fields[4]), kind: kind}
		if strings.HasPrefix(path+"/", m.point+"/") {
			found = m
		}
	}
	return found
}

// realPath returns an absolute path without links. Its end need not exist.
func realPath(path string) string {
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	parent := filepath.Dir(path)
	if parent == path {
		return path
	}
	return filepath.Join(realPath(parent), filepath.Base(path))
}

// hasData reports whether a directory has more than hidden files and the directory of the local socket, which a server
// in memory creates too.
func hasData(dir string) bool {
	entries, _ := os.ReadDir(dir)
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		return !strings.HasPrefix(e.Name(), ".") && e.Name() != "ticketing"
	})
}
