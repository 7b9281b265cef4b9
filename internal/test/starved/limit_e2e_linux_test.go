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

// limited returns the start of a command line that runs the rest with a CPU limit, together with its children. With 0
// cores, there is no limit.
func limited(b *testing.B, cores float64) []string {
	if cores == 0 {
		return nil
	}
	g := newGroup(b)
	g.limit(cores)
	return g.wrapper()
}

// group is a control group. It has the highest weight, so that it gets its share on a busy machine too.
type group struct {
	b          *testing.B
	dir        string
	isVersion1 bool
}

// newGroup returns a group without a limit.
func newGroup(b *testing.B) group {
	_, err := os.Stat(groups + "/cpu/cpu.cfs_quota_us")
	g := group{b: b, isVersion1: err == nil}
	parent, setting, weight := groups, "cpu.weight", "10000"
	if g.isVersion1 {
		parent, setting, weight = groups+"/cpu", "cpu.shares", "102400"
	}

	g.dir, err = os.MkdirTemp(parent, "ticketing-starved-")
	if err != nil {
		b.Fatal("the CPU limit needs root: ", err)
	}
	b.Cleanup(func() { testenv.AwaitNoError(b, testenv.Patience, func() error { return os.Remove(g.dir) }) })
	g.set(setting, weight)
	return g
}

func (g group) set(name, value string) {
	check(g.b, os.WriteFile(filepath.Join(g.dir, name), []byte(value), 0))
}

func (g group) limit(cores float64) {
	quota := strconv.Itoa(int(cores * float64(period.Microseconds())))
	if g.isVersion1 {
		g.set("cpu.cfs_quota_us", quota)
	} else {
		g.set("cpu.max", fmt.Sprint(quota, " ", period.Microseconds()))
	}
}

// wrapper returns the start of a command line that runs the rest in the group.
func (g group) wrapper() []string {
	return []string{"sh", "-c", `echo $$ >"$0/cgroup.procs" && exec "$@"`, g.dir}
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

func check(b testing.TB, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}
