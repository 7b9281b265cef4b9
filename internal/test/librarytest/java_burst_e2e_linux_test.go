//go:build e2e

package librarytest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/internal/test/need"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// The threads share one carrier, as under a container's CPU limit, and there are too few files for a connection each.
// The test isn't parallel, because it would starve the short leases of others.
func TestJavaKeepsItsLocksInABurstOfVirtualThreads(t *testing.T) {
	limited := []string{need.Tool(t, "prlimit"), "--nofile=2048", javaWithVirtualThreads(t), "-XX:ActiveProcessorCount=1"}
	program := testenv.JavaTestProgram(t, "VirtualBurst", "/logback/")
	env := newTLSWorld(t).cluster.Env()
	out := testenv.Run(t, "", env, slices.Concat(limited, program[1:])...)
	if !strings.Contains(out, "5000 calls kept their locks") {
		t.Errorf("got:\n%s", out)
	}
}

// The limit lasts for longer than the default lease, and the rest of the burst runs without it.
func TestJavaKeepsItsLocksInABurstOnAQuarterOfACore(t *testing.T) {
	t.Parallel()
	program := testenv.JavaTestProgram(t, "StarvedBurst", "/logback/")
	// As in a small pod, the JVM counts one CPU, and its optimizing compiler takes a part of the time.
	program = slices.Insert(program, slices.Index(program, "-cp"), "-XX:ActiveProcessorCount=1", "-XX:TieredStopAtLevel=4")
	cmd := exec.Command(program[0], program[1:]...)
	cmd.Env = newTLSWorld(t).env
	process := testcluster.Run(t, cmd)

	process.AwaitStdout("the burst begins")
	limitToAQuarterOfACore(process.PID(), 18*time.Second)
	code := process.Wait()
	if code != 0 {
		t.Errorf("the program exited with %d", code)
	}
}

// limitToAQuarterOfACore imitates a container's limit without root, for a time or until the process ends. It stops the
// process whenever that has used its share of a period.
func limitToAQuarterOfACore(pid int, duration time.Duration) {
	const period, step = 100 * time.Millisecond, 2 * time.Millisecond
	defer unix.Kill(pid, unix.SIGCONT)
	allowed, _ := cpuTime(pid)
	refill := time.Now()
	for end := refill.Add(duration); time.Now().Before(end); time.Sleep(step) {
		used, err := cpuTime(pid)
		if err != nil {
			return
		}
		for time.Now().After(refill) {
			allowed, refill = min(allowed, used)+period/4, refill.Add(period)
		}
		if used >= allowed {
			unix.Kill(pid, unix.SIGSTOP)
			time.Sleep(time.Until(refill))
		} else {
			unix.Kill(pid, unix.SIGCONT)
		}
	}
}

// cpuTime reads the clock that clock_getcpuclockid(3) returns for a process.
func cpuTime(pid int) (time.Duration, error) {
	var used unix.Timespec
	err := unix.ClockGettime(int32(^pid<<3|2), &used)
	return time.Duration(used.Nano()), err
}

// javaWithVirtualThreads returns the path of an installed Java 21 or later. Not every distribution has one.
func javaWithVirtualThreads(t *testing.T) string {
	recent := regexp.MustCompile(`JAVA_VERSION="(2[1-9]|[3-9]\d)`)
	homes, err := filepath.Glob("/usr/lib/jvm/*")
	check(t, err)
	for _, home := range homes {
		release, err := os.ReadFile(filepath.Join(home, "release"))
		if err == nil && recent.Match(release) {
			return filepath.Join(home, "bin/java")
		}
	}
	t.Skip("needs Java 21 or later in /usr/lib/jvm")
	return ""
}
