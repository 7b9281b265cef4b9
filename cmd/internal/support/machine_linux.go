package support

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// facts are files that describe the machine. In a container, those below /sys describe the container.
var facts = []string{
	"/etc/os-release", "/proc/version", "/proc/uptime", "/proc/loadavg", "/proc/meminfo",
	"/proc/pressure/cpu", "/proc/pressure/io", "/proc/pressure/memory",
	"/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/memory.events", "/sys/fs/cgroup/cpu.max", "/sys/fs/cgroup/cpu.stat",
}

// Machine writes facts about this machine: its system, load and memory, and whether its clock is
// synchronized.
func Machine(_ context.Context, to io.Writer) error {
	fmt.Fprintf(to, "time: %s\nclock: %s\n", time.Now().UTC().Format(time.RFC3339Nano), clock())
	for _, name := range facts {
		text, err := os.ReadFile(name)
		if err != nil {
			continue // most machines have only some of these files
		}
		if _, err := fmt.Fprintf(to, "\n== %s\n%s", name, text); err != nil {
			return err
		}
	}
	return nil
}

// clock returns whether the kernel's clock is synchronized.
func clock() string {
	var t unix.Timex // without a mode, nothing is changed
	if _, err := unix.Adjtimex(&t); err != nil {
		return "unknown: " + err.Error()
	}
	if t.Status&unix.STA_UNSYNC != 0 {
		return "NOT synchronized"
	}
	return fmt.Sprintf("synchronized, largest error %s", time.Duration(t.Maxerror)*time.Microsecond)
}

// space writes the free space and the free inodes of the disk with a directory.
func space(to io.Writer, dir string) error {
	var s unix.Statfs_t
	if err := unix.Statfs(dir, &s); err != nil {
		return fmt.Errorf("free space of %s: %w", dir, err)
	}
	const mib = 1 << 20
	size := uint64(s.Bsize)
	_, err := fmt.Fprintf(to, "disk: %d MiB free of %d MiB, %d inodes free of %d\n",
		s.Bavail*size/mib, s.Blocks*size/mib, s.Ffree, s.Files)
	return err
}
