//go:build e2e

package runcmd

import (
	"os"
	"path/filepath"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// The commands in these tests try to continue after the lock is lost.

// asChain is an argument that makes the test binary run as a chain of processes: each process starts the
// next one and exits. So a process that run finds has ended before run can kill it. The processes write the
// time to a file. The arguments are the file, "stay" or "end" (whether the command itself keeps running),
// and "same" or "own" (the process group of the chain).
const asChain = "as-chain"

// thisTest is the path of the test binary, which also plays commands that a shell can't.
var thisTest, _ = os.Executable()

func init() {
	if len(os.Args) == 5 && os.Args[1] == asChain {
		chain(os.Args[2], os.Args[3] == "stay", os.Args[4] == "own")
	}
}

// chainTime is the time in seconds after which a chain ends by itself. It also ends when its file is removed.
const chainTime = 15

// chain uses only raw system calls after the first fork, because the new process has only one thread of the
// Go runtime.
//
//go:norace
func chain(file string, stay, own bool) {
	fd, err := unix.Open(file, unix.O_CREAT|unix.O_WRONLY, 0o600)
	if err != nil {
		panic(err)
	}
	path, err := unix.BytePtrFromString(file) // absolute, so faccessat ignores its directory
	if err != nil {
		panic(err)
	}
	sigIgnore := struct{ handler, flags, restorer, mask uintptr }{handler: 1}
	unix.RawSyscall6(unix.SYS_RT_SIGACTION, uintptr(unix.SIGTERM), uintptr(unsafe.Pointer(&sigIgnore)), 0, 8, 0, 0)
	var start, now unix.Timespec
	unix.RawSyscall(unix.SYS_CLOCK_GETTIME, unix.CLOCK_BOOTTIME, uintptr(unsafe.Pointer(&start)), 0)
	if pid := fork(); pid != 0 {
		if stay {
			time.Sleep(chainTime * time.Second)
		}
		time.Sleep(300 * time.Millisecond)
		os.Exit(0)
	}
	if own {
		unix.RawSyscall(unix.SYS_SETPGID, 0, 0, 0)
	}
	for {
		unix.RawSyscall(unix.SYS_CLOCK_GETTIME, unix.CLOCK_BOOTTIME, uintptr(unsafe.Pointer(&now)), 0)
		unix.RawSyscall6(unix.SYS_PWRITE64, uintptr(fd), uintptr(unsafe.Pointer(&now)), unsafe.Sizeof(now), 0, 0, 0)
		_, _, missing := unix.RawSyscall(unix.SYS_FACCESSAT, 0, uintptr(unsafe.Pointer(path)), unix.F_OK)
		if missing != 0 || now.Sec > start.Sec+chainTime || fork() != 0 {
			unix.RawSyscall(unix.SYS_EXIT_GROUP, 0, 0, 0)
		}
	}
}

//go:norace
func fork() uintptr {
	pid, _, _ := unix.RawSyscall6(unix.SYS_CLONE, uintptr(unix.SIGCHLD), 0, 0, 0, 0, 0)
	return pid
}

// wantNoWrites checks that nobody writes to a file any more.
func wantNoWrites(t *testing.T, file string) {
	t.Helper()
	before, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	time.Sleep(300 * time.Millisecond)
	if after, _ := os.ReadFile(file); string(after) != string(before) {
		t.Error("the job is still running")
	}
}

// run ends a job that keeps forking when its command exits, after the timeout, and when run is killed.
func TestRunStopsAJobThatKeepsForking(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	for _, group := range []string{"same", "own"} {
		t.Run(group+" group, the command exits", func(t *testing.T) {
			t.Parallel()
			key, file := "end-"+group, filepath.Join(t.TempDir(), "chain")
			if r := runResult(t, s, key, "--lease", "20s", "--kill-after", "200ms", "--", thisTest, asChain, file, "end", group); r.Code != 0 {
				t.Errorf("got %v", r)
			}
			wantNoWrites(t, file)
			clitest.WantFree(t, s, key)
		})
		t.Run(group+" group, timeout", func(t *testing.T) {
			t.Parallel()
			key, file := "stay-"+group, clitest.WriteFile(t, "chain", "")
			if r := runResult(t, s, key, "--timeout", "3s", "--kill-after", "500ms", "--", thisTest, asChain, file, "stay", group); r.Code != exitcode.RunTooLong {
				t.Errorf("got %v", r)
			}
			wantNoWrites(t, file)
			clitest.WantFree(t, s, key)
		})
		t.Run(group+" group, run is killed", func(t *testing.T) {
			t.Parallel()
			key, file := "killed-"+group, filepath.Join(t.TempDir(), "chain")
			r := startRun(t, s, key, "--", thisTest, asChain, file, "stay", group)
			testenv.Await(t, "the chain", func() bool { data, _ := os.ReadFile(file); return len(data) > 0 })
			guard := r.guard()
			r.Kill()
			testenv.Await(t, "the end of the guard", func() bool { return !isRunning(guard) })
			wantNoWrites(t, file)
		})
	}
}

// A shell with job control starts each child in a new process group.
func TestRunStopsAJobThatKeepsCreatingGroups(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	file := clitest.WriteFile(t, "beat", "")
	r := runResult(t, s, "k", "--timeout", "2s", "--kill-after", "500ms", "--", "bash", "-c", `set -m; trap '' TERM; while :; do ( date +%s.%N > "$0" ) & done`, file)
	if r.Code != exitcode.RunTooLong || len(r.Stderr) > 1000 {
		t.Errorf("got %v", r)
	}
	wantNoWrites(t, file)
	clitest.WantFree(t, s, "k")
}

// Without free file descriptors, run and the guard can't read /proc. They still end the command.
func TestTimingRunStopsTheCommandWithoutFileDescriptors(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	file, beat := heartbeat(t)
	const lease = 10 * time.Second
	r := startRun(t, s, "k", "--lease", lease.String(), "--", "sh", "-c", `trap '' TERM; echo command=$$; `+beat)
	command := r.announced("command")
	for _, pid := range []int{r.PID(), r.guard()} {
		if err := unix.Prlimit(pid, unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: 3, Max: 3}, nil); err != nil {
			t.Fatal(err)
		}
	}
	s.Kill()
	end := time.Now().Add(lease) // the lease expires earlier, because the last renewal was before now
	if code := r.Wait(); code != exitcode.RunLost {
		t.Errorf("exit code %d, want %d", code, exitcode.RunLost)
	}
	wantGone(t, "after the lease", command)
	if last := lastBeat(t, file); last.After(end) {
		t.Errorf("the command was running until %s, but the lease expired before %s", last, end)
	}
}

// A daemon that keeps forking doesn't delay the release of the lock.
func TestForkingDaemonDoesNotKeepTheLock(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	file := filepath.Join(t.TempDir(), "chain")
	r := runResult(t, s, "k", "--lease", "60s", "--", "sh", "-c", `setsid "$0" `+asChain+` "$1" end own >/dev/null 2>&1 & sleep 0.5`, thisTest, file)
	if r.Code != 0 || r.Stderr != "" {
		t.Errorf("got %v", r)
	}
	clitest.WantFree(t, s, "k")
}
