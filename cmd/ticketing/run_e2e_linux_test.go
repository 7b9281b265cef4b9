package main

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

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// runResult runs "ticketing run" and waits for its end.
func runResult(t *testing.T, s lockService, args ...string) result {
	t.Helper()
	return programResult(t, s.env(), append([]string{"run"}, args...)...)
}

// startedRun is a "ticketing run" in the background.
type startedRun struct {
	*testcluster.Process
	t *testing.T
}

func startRun(t *testing.T, s lockService, args ...string) *startedRun {
	t.Helper()
	return &startedRun{testcluster.Run(t, programCommand(s.env(), append([]string{"run"}, args...)...)), t}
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

func wantFree(t *testing.T, s lockService, key string) {
	t.Helper()
	acquireToken(t, s.env(), key, "--wait", "0s")
}

func wantHeld(t *testing.T, s lockService, key string) {
	t.Helper()
	if r := ticketing(t, s.env(), "acquire", key, "--wait", "0s"); r.code != exitTimeout {
		t.Errorf("%s is not held: %v", key, r)
	}
}

func TestRunSetsTheEnvironmentOfTheCommand(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	before := time.Now()
	first := number(t, acquireToken(t, s.env(), "another"))
	script := `echo "$TICKETING_KEY $TICKETING_FENCE $TICKETING_DEADLINE"`
	r := runResult(t, s, "order-42", "--timeout", "2h", "--", "sh", "-c", script)
	fields := strings.Fields(r.stdout)
	if r.code != 0 || r.stderr != "" || len(fields) != 3 {
		t.Fatalf("got %v", r)
	}
	if fields[0] != "order-42" || number(t, fields[1]) <= first {
		t.Errorf("got key %s, token %s, want order-42 and a token greater than %d", fields[0], fields[1], first)
	}
	deadline, err := time.Parse(time.RFC3339, fields[2])
	if err != nil || deadline.Before(before.Add(2*time.Hour-time.Second)) || deadline.After(time.Now().Add(2*time.Hour)) || !strings.Contains(fields[2], ".") {
		t.Errorf("deadline: got %s, %v, want 2 hours from now with milliseconds", fields[2], err)
	}
	if r := runResult(t, s, "order-42", "--", "sh", "-c", script); len(strings.Fields(r.stdout)) != 2 {
		t.Errorf("without --timeout: %v", r)
	}
	wantFree(t, s, "order-42")
}

func TestRunReturnsTheExitCodeOfTheCommand(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	for script, want := range map[string]int{"exit 0": 0, "exit 7": 7, "exit 255": 255, "kill -9 $$": 137, "kill -15 $$": 143} {
		if r := runResult(t, s, "k", "--", "sh", "-c", script); r.code != want || r.stderr != "" {
			t.Errorf("%s: want %d: %v", script, want, r)
		}
	}
	wantFree(t, s, "k")
}

func TestRunPassesInputOutputAndDescriptorsThrough(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	cmd := programCommand(s.env(), "run", "k", "--", "sh", "-c", "cat; echo to stderr >&2; echo to three >&3")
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
	s := startServer(t)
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
			wantFree(t, s, "k-"+sig.name)
		})
	}
}

// If run was started with ignored signals, for example by nohup, its command ignores them too.
func TestRunKeepsIgnoredSignalsIgnored(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	cmd := exec.Command("sh", "-c", `trap '' HUP; exec "$0" run k -- sh -c 'kill -HUP $$; echo alive'`, thisTest)
	cmd.Env = append(os.Environ(), append(s.env(), asProgram+"=1")...)
	out, err := cmd.Output()
	if err != nil || string(out) != "alive\n" {
		t.Errorf("%q, %v", out, err)
	}
}

func TestRunWithoutTheLock(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	acquireToken(t, s.env(), "held", "--lease", "250s")
	for _, c := range []struct {
		name string
		args string
		want int
	}{
		{"held key with --try", "held --try -- echo ran", runHeld},
		{"held key with --wait", "held --wait 300ms -- echo ran", runHeld},
		{"bad key", "a\nb -- echo ran", runError},
		{"bad lease", "k --lease 251s -- echo ran", runError},
		{"bad wait", "k --wait -1s -- echo ran", runError},
		{"unreachable server", "k --wait 1s --addr 127.0.0.1:1 -- echo ran", runUnavailable},
		{"unknown command", "k -- no-such-command-anywhere", runNotStarted},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := runResult(t, s, strings.Split(c.args, " ")...)
			if r.code != c.want || r.stdout != "" || r.stderr == "" {
				t.Errorf("want %d: %v", c.want, r)
			}
		})
	}
	wantFree(t, s, "k")
}

// run notices only after the acquire that this file can't be executed. It then releases the lock.
func TestRunReleasesTheLockIfTheCommandIsNotExecutable(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	file := writeFile(t, "noprogram", "\x7fELF and nothing else")
	if err := os.Chmod(file, 0o755); err != nil {
		t.Fatal(err)
	}
	if r := runResult(t, s, "k", "--", file); r.code != runNotStarted || !strings.Contains(r.stderr, "ticketing run: ") {
		t.Errorf("got %v", r)
	}
	wantFree(t, s, "k")
}

// A signal interrupts a run that waits for its lock, and removes its waiter.
func TestSignalInterruptsAWaitingRun(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	token := acquireToken(t, s.env(), "k", "--lease", "250s")
	r := startRun(t, s, "k", "--", "echo", "ran")
	s.awaitWaiter()
	r.Signal(unix.SIGTERM)
	if code := r.Wait(); code != 143 {
		t.Errorf("exit code %d, want 143", code)
	}
	if r.Stdout() != "" {
		t.Error("the command ran")
	}
	if r := ticketing(t, s.env(), "release", "k", token); r.code != exitOK {
		t.Fatalf("got %v", r)
	}
	acquireToken(t, s.env(), "k", "--wait", "5s")
}

// A single server with its locks in memory forgets them when it restarts. run notices this whatever the lease.
func TestRunReportsALockThatTheServerForgot(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	r := startRun(t, s, "k", "--lease", "250s", "--", "sh", "-c", "echo ready; exec sleep 600")
	r.AwaitStdout("ready")
	s.Kill()
	s.start()
	if code := r.Wait(); code != runLost {
		t.Errorf("exit code %d, want %d", code, runLost)
	}
	r.AwaitLog("the server no longer has it")
	r.AwaitLog("--data-dir")
}
