//go:build e2e

package starved

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const (
	groups = "/sys/fs/cgroup"
	// period is the time for which a group gets its share, as in Kubernetes.
	period = 100 * time.Millisecond
)

// limited returns the start of a command line that runs the rest with a CPU limit, together with its children. The
// group has the highest weight, so that it gets its share on a busy machine too. With 0 cores, there is no limit.
func limited(b *testing.B, cores float64) []string {
	if cores == 0 {
		return nil
	}
	quota := strconv.Itoa(int(cores * float64(period.Microseconds())))
	parent := groups
	settings := map[string]string{"cpu.max": fmt.Sprint(quota, " ", period.Microseconds()), "cpu.weight": "10000"}
	_, err := os.Stat(groups + "/cpu/cpu.cfs_quota_us")
	isVersion1 := err == nil
	if isVersion1 {
		parent = groups + "/cpu"
		settings = map[string]string{"cpu.cfs_quota_us": quota, "cpu.shares": "102400"}
	}

	group, err := os.MkdirTemp(parent, "ticketing-starved-")
	if err != nil {
		b.Fatal("the CPU limit needs root: ", err)
	}
	b.Cleanup(func() { testenv.AwaitNoError(b, testenv.Patience, func() error { return os.Remove(group) }) })
	for name, value := range settings {
		check(b, os.WriteFile(filepath.Join(group, name), []byte(value), 0))
	}
	return []string{"sh", "-c", `echo $$ >"$0/cgroup.procs" && exec "$@"`, group}
}

// usage is what a process occupies.
type usage struct{ threads, sockets int }

func usageOf(pid int) (u usage) {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*", pid))
	u.threads = len(threads)
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid))
	for _, file := range files {
		target, _ := os.Readlink(file) // it may have been closed meanwhile
		if strings.HasPrefix(target, "socket:") {
			u.sockets++
		}
	}
	return u
}

func check(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}
