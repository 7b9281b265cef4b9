package runcmd

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// runResult runs "ticketing run" and waits for its end.
func runResult(t *testing.T, s clitest.Service, args ...string) clitest.Result {
	t.Helper()
	return clitest.Run(t, s.Env(), append([]string{"run"}, args...)...)
}

// startedRun is a "ticketing run" in the background.
type startedRun struct {
	*testcluster.Process
	t *testing.T
}

func startRun(t *testing.T, s clitest.Service, args ...string) *startedRun {
	t.Helper()
	return &startedRun{testcluster.Run(t, clitest.Command(s.Env(), append([]string{"run"}, args...)...)), t}
}

// announced waits until the command prints "NAME=N", and returns the number N.
func (r *startedRun) announced(name string) int {
	r.t.Helper()
	line := r.AwaitStdout(name + "=")
	pid, err := strconv.Atoi(strings.TrimPrefix(line, name+"="))
	if err != nil {
		r.t.Fatal(err)
	}
	return pid
}

// guard returns the PID of the guard.
func (r *startedRun) guard() int {
	r.t.Helper()
	return childOf(r.t, r.PID())
}

// childOf waits until a process has started another program, and returns the child's PID. It ignores
// children with the command line of their parent: the Go runtime forks such a process for a moment, to
// test a feature of the kernel.
func childOf(t *testing.T, parent int) (child int) {
	t.Helper()
	commandLine := func(pid int) string {
		text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
		return string(text)
	}
	testenv.Await(t, fmt.Sprintf("a child of process %d", parent), func() bool {
		all, _ := filepath.Glob("/proc/[0-9]*")
		for _, process := range all {
			pid, _ := strconv.Atoi(filepath.Base(process))
			if processField(pid, "PPid") != strconv.Itoa(parent) {
				continue
			}
			if line := commandLine(pid); line != "" && line != commandLine(parent) {
				child = pid
			}
		}
		return child != 0
	})
	return child
}

// isRunning reports whether a process exists and is not a zombie.
func isRunning(pid int) bool {
	state := processField(pid, "State")
	return state != "" && state[0] != 'Z' && state[0] != 'X'
}

// processField returns a field of /proc/PID/status, or "" if the process has ended.
func processField(pid int, name string) string {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, rest, _ := strings.Cut(string(text), "\n"+name+":\t")
	value, _, _ := strings.Cut(rest, "\n")
	return value
}

// wantGone checks that processes have ended. when is for the error message.
func wantGone(t *testing.T, when string, pids ...int) {
	t.Helper()
	for _, pid := range pids {
		if isRunning(pid) {
			t.Errorf("%s: process %d is still running", when, pid)
			unix.Kill(pid, unix.SIGKILL)
		}
	}
}

func TestRunSetsTheEnvironmentOfTheCommand(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	before := time.Now()
	first := clitest.Number(t, clitest.AcquireToken(t, s.Env(), "another"))
	script := `echo "$TICKETING_KEY $TICKETING_FENCE $TICKETING_DEADLINE"`
	r := runResult(t, s, "order-42", "--timeout", "2h", "--", "sh", "-c", script)
	fields := strings.Fields(r.Stdout)
	if r.Code != 0 || r.Stderr != "" || len(fields) != 3 {
		t.Fatalf("got %v", r)
	}
	if fields[0] != "order-42" || clitest.Number(t, fields[1]) <= first {
		t.Errorf("got key %s, token %s, want order-42 and a token greater than %d", fields[0], fields[1], first)
	}
	deadline, err := time.Parse(time.RFC3339, fields[2])
	if err != nil || deadline.Before(before.Add(2*time.Hour-time.Second)) || deadline.After(time.Now().Add(2*time.Hour)) || !strings.Contains(fields[2], ".") {
		t.Errorf("deadline: got %s, %v, want 2 hours from now with milliseconds", fields[2], err)
	}
	if r := runResult(t, s, "order-42", "--", "sh", "-c", script); len(strings.Fields(r.Stdout)) != 2 {
		t.Errorf("without --timeout: %v", r)
	}
	clitest.WantFree(t, s, "order-42")
}

func TestRunReturnsTheExitCodeOfTheCommand(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	for script, want := range map[string]int{"exit 0": 0, "exit 7": 7, "exit 255": 255, "kill -9 $$": 137, "kill -15 $$": 143} {
		if r := runResult(t, s, "k", "--", "sh", "-c", script); r.Code != want || r.Stderr != "" {
			t.Errorf("%s: want %d: %v", script, want, r)
		}
	}
	clitest.WantFree(t, s, "k")
}

func TestRunPassesInputOutputAndDescriptorsThrough(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	cmd := clitest.Command(s.Env(), "run", "k", "--", "sh", "-c", "cat; echo to stderr >&2; echo to three >&3")
	cmd.Stdin = strings.NewReader("from stdin\n")
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = &stdout, &stderr, []*os.File{w}
	run := testcluster.Run(t, cmd)
	w.Close()
	if code := run.Wait(); code != 0 || stdout.String() != "from stdin\n" || stderr.String() != "to stderr\n" {
		t.Errorf("exit code %d, stdout %q, stderr %q", code, stdout.String(), stderr.String())
	}
	three := make([]byte, 100)
	n, _ := r.Read(three)
	if string(three[:n]) != "to three\n" {
		t.Errorf("descriptor 3 got %q", three[:n])
	}
}

func TestRunForwardsSignals(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	for _, sig := range []struct {
		name   string
		number syscall.Signal
	}{{"HUP", unix.SIGHUP}, {"INT", unix.SIGINT}, {"QUIT", unix.SIGQUIT}, {"TERM", unix.SIGTERM}, {"USR1", unix.SIGUSR1}, {"USR2", unix.SIGUSR2}} {
		t.Run(sig.name, func(t *testing.T) {
			r := startRun(t, s, "k-"+sig.name, "--", "sh", "-c", `trap 'echo got `+sig.name+`; exit 9' `+sig.name+`; echo ready; while :; do sleep 0.05; done`)
			r.AwaitStdout("ready")
			r.Signal(sig.number)
			r.AwaitStdout("got " + sig.name)
			if code := r.Wait(); code != 9 {
				t.Errorf("exit code %d, want 9", code)
			}
			clitest.WantFree(t, s, "k-"+sig.name)
		})
	}
}

// If run was started with ignored signals, for example by nohup, its command ignores them too.
func TestRunKeepsIgnoredSignalsIgnored(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	cmd := exec.Command("sh", "-c", `trap '' HUP; exec "$0" run k -- sh -c 'kill -HUP $$; echo alive'`, clitest.Binary)
	cmd.Env = append(os.Environ(), s.Env()...)
	out, err := cmd.Output()
	if err != nil || string(out) != "alive\n" {
		t.Errorf("%q, %v", out, err)
	}
}

func TestRunWithoutTheLock(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	clitest.AcquireToken(t, s.Env(), "held", "--lease", "250s")
	for _, c := range []struct {
		name string
		args string
		want int
	}{
		{"held key with --try", "held --try -- echo ran", exitcode.RunHeld},
		{"bad key", "a\nb -- echo ran", exitcode.RunError},
		{"bad lease", "k --lease 251s -- echo ran", exitcode.RunError},
		{"bad wait", "k --wait -1s -- echo ran", exitcode.RunError},
		{"unreachable server", "k --wait 1s --addr 127.0.0.1:1 -- echo ran", exitcode.RunUnavailable},
		{"unknown command", "k -- no-such-command-anywhere", exitcode.RunNotStarted},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := runResult(t, s, strings.Split(c.args, " ")...)
			if r.Code != c.want || r.Stdout != "" || r.Stderr == "" {
				t.Errorf("want %d: %v", c.want, r)
			}
		})
	}
	clitest.WantFree(t, s, "k")
}

// run notices only after the acquire that this file can't be executed. It then releases the lock.
func TestRunReleasesTheLockIfTheCommandIsNotExecutable(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	file := clitest.WriteFile(t, "noprogram", "\x7fELF and nothing else")
	if err := os.Chmod(file, 0o755); err != nil {
		t.Fatal(err)
	}
	if r := runResult(t, s, "k", "--", file); r.Code != exitcode.RunNotStarted || !strings.Contains(r.Stderr, "ticketing run: ") {
		t.Errorf("got %v", r)
	}
	clitest.WantFree(t, s, "k")
}

// A signal interrupts a run that waits for its lock, and removes its waiter.
func TestSignalInterruptsAWaitingRun(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	token := clitest.AcquireToken(t, s.Env(), "k", "--lease", "250s")
	r := startRun(t, s, "k", "--", "echo", "ran")
	s.AwaitWaiter()
	r.Signal(unix.SIGTERM)
	if code := r.Wait(); code != 143 {
		t.Errorf("exit code %d, want 143", code)
	}
	if r.Stdout() != "" {
		t.Error("the command ran")
	}
	if r := clitest.Run(t, s.Env(), "release", "k", token); r.Code != exitcode.OK {
		t.Fatalf("got %v", r)
	}
	clitest.AcquireToken(t, s.Env(), "k")
}

// A single server with its locks in memory forgets them when it restarts. run notices this whatever the lease.
func TestRunReportsALockThatTheServerForgot(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	r := startRun(t, s, "k", "--lease", "250s", "--", "sh", "-c", "echo ready; exec sleep 600")
	r.AwaitStdout("ready")
	s.Kill()
	s.StartAndWait()
	if code := r.Wait(); code != exitcode.RunLost {
		t.Errorf("exit code %d, want %d", code, exitcode.RunLost)
	}
	r.AwaitLog("the server no longer has it")
	r.AwaitLog("--in-memory")
}

// run removes the client token from the environment of its command, but keeps the name of the token file.
func TestRunHidesTheClientTokenFromTheCommand(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	file := clitest.WriteFile(t, "token", "")
	env := s.Env("TICKETING_TOKEN=not-for-commands", "TICKETING_TOKEN_FILE="+file)
	r := clitest.Run(t, env, "run", "k", "--", "env")
	if r.Code != 0 || strings.Contains(r.Stdout, "not-for-commands") || !strings.Contains(r.Stdout, "TICKETING_TOKEN_FILE="+file) {
		t.Errorf("got %v", r)
	}
}
