//go:build e2e

package runcmd

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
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

// heartbeat returns a script that writes the time to a file until it is killed.
func heartbeat(t *testing.T) (file, script string) {
	file = filepath.Join(t.TempDir(), "heartbeat")
	return file, `while :; do date +%s.%N > ` + file + `.new && mv ` + file + `.new ` + file + `; sleep 0.01; done`
}

// lastBeat returns the last time that a heartbeat script wrote.
func lastBeat(t *testing.T, file string) time.Time {
	t.Helper()
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var sec, nsec int64
	if _, err := fmt.Sscanf(string(data), "%d.%d", &sec, &nsec); err != nil {
		t.Fatalf("%q: %v", data, err)
	}
	return time.Unix(sec, nsec)
}

// If no server renews the lock, run sends TERM and then KILL. All processes of the command end before the
// lease expires.
func TestTimingRunStopsTheCommandBeforeTheLeaseExpires(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	const lease = 10 * time.Second // leaves a second for TERM, and one for KILL
	file, beat := heartbeat(t)
	r := startRun(t, s, "k", "--lease", lease.String(), "--", "sh", "-c",
		`trap 'echo got TERM' TERM; (trap '' TERM; `+beat+`) & echo child=$!; while :; do sleep 0.05; done`)
	child := r.announced("child")
	s.Kill()
	end := time.Now().Add(lease) // the lease expires earlier, because the last renewal was before now
	if code := r.Wait(); code != exitcode.RunLost {
		t.Errorf("exit code %d, want %d", code, exitcode.RunLost)
	}
	r.AwaitStdout("got TERM")
	r.AwaitLog("was lost: no server renewed it within its lease of 10s: none answered for ")
	wantGone(t, "after the lease", child)
	if last := lastBeat(t, file); last.After(end) {
		t.Errorf("the command was running until %s, but the lease expired before %s", last, end)
	}
}

func TestTimingRunTellsAServerThatWasFrozenWhyItGaveUp(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	r := startRun(t, s, "k", "--lease", "20s", "--", "sh", "-c",
		`trap 'echo got TERM' TERM; echo token=$TICKETING_FENCE; while :; do sleep 0.05; done`)
	r.announced("token")
	s.Signal(unix.SIGSTOP)
	r.AwaitStdout("got TERM")
	s.Signal(unix.SIGCONT)
	if code := r.Wait(); code != exitcode.RunLost {
		t.Errorf("exit code %d, want %d", code, exitcode.RunLost)
	}
	s.AwaitLog(`"reason":"no_answer"`)
}

func TestRunTellsTheServerThatItsCommandOutlastedTheLock(t *testing.T) {
	t.Parallel()
	s, admin := clitest.ConsoleServer(t)
	r := startRun(t, s, "k", "--lease", "250s", "--", "sh", "-c", "echo token=$TICKETING_FENCE; exec sleep 600")
	token := fmt.Sprint(r.announced("token"))
	if forced := clitest.Run(t, admin, "locks", "release", "k", "--now", "--token", token); forced.Code != 0 {
		t.Fatal(forced)
	}
	testenv.Await(t, "the late release in the history", func() bool {
		return strings.Contains(clitest.Run(t, admin, "history", "k", "--json").Stdout, `"gave_up"`)
	})
}

// After --timeout, run sends TERM and then KILL. It renews the lock until the command has ended.
func TestTimingRunStopsTheCommandAfterTheTimeout(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	for name, c := range map[string]struct{ script, killAfter string }{
		"ignores TERM":     {`trap 'echo got TERM' TERM; while :; do sleep 0.05; done`, "4s"},
		"exits after TERM": {`trap 'echo got TERM; exit 0' TERM; while :; do sleep 0.05; done`, "1m"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			key := strings.ReplaceAll(name, " ", "-")
			r := startRun(t, s, key, "--lease", "3s", "--timeout", "2s", "--kill-after", c.killAfter, "--", "sh", "-c", c.script)
			r.AwaitStdout("got TERM")
			if code := r.Wait(); code != exitcode.RunTooLong {
				t.Errorf("exit code %d, want %d", code, exitcode.RunTooLong)
			}
			r.AwaitLog("command timed out after 2s")
			clitest.WantFree(t, s, key)
		})
	}
}

// run also ends stopped processes, and processes in other groups. timeout(1) and shells with job control
// create such groups.
func TestTimingRunStopsProcessesInOtherGroups(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	r := startRun(t, s, "k", "--timeout", "3s", "--kill-after", "500ms", "--", "sh", "-c",
		`timeout -s INT 100 sh -c 'trap "" TERM INT; echo a=$$; while :; do sleep 0.05; done' &
		 sh -c 'echo b=$$; kill -STOP $$; echo never' &
		 sh -c 'sh -c "echo c=\$\$; while :; do sleep 0.05; done" &'
		 sleep 100`)
	pids := []int{r.announced("a"), r.announced("b"), r.announced("c")}
	if code := r.Wait(); code != exitcode.RunTooLong {
		t.Errorf("exit code %d, want %d", code, exitcode.RunTooLong)
	}
	wantGone(t, "after the timeout", pids...)
	clitest.WantFree(t, s, "k")
}

// When the command exits, run stops and names the children that don't finish in time.
func TestTimingRunKillsRemainingProcesses(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	r := startRun(t, s, "k", "--kill-after", "1s", "--", "sh", "-c",
		`(trap '' TERM HUP; echo a=`+"`sh -c 'echo $PPID'`"+`; while :; do sleep 0.05; done) &
		 timeout 100 sh -c 'echo b=$$; while :; do sleep 0.05; done' &
		 sleep 2; exit 3`)
	pids := []int{r.announced("a"), r.announced("b")}
	if code := r.Wait(); code != 3 {
		t.Errorf("exit code %d, want 3", code)
	}
	wantGone(t, "after the command", pids...)
	for message, pid := range map[string]int{"killed processes": pids[0], "stopped processes": pids[1]} {
		if line := r.AwaitLog(message); !strings.Contains(line, fmt.Sprintf("sh[%d]", pid)) {
			t.Errorf("process %d is not named in: %s", pid, line)
		}
	}
	clitest.WantFree(t, s, "k")
}

// A finished command may leave a daemon in another session.
func TestRunDoesNotStopDaemons(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	r := startRun(t, s, "k", "--", "sh", "-c", `setsid sh -c 'echo daemon=$$; exec sleep 100' & sleep 0.5`)
	pid := r.announced("daemon")
	if code := r.Wait(); code != 0 {
		t.Errorf("exit code %d, want 0", code)
	}
	if !isRunning(pid) {
		t.Error("the daemon was killed")
	}
	unix.Kill(pid, unix.SIGKILL)
	clitest.WantFree(t, s, "k")
}

// A stopped guard can't report the end of the command. run continues the guard at each renewal.
func TestStoppedGuardDoesNotKeepTheLock(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	r := startRun(t, s, "k", "--", "sh", "-c", `trap 'exit 3' USR1; echo command=$$; while :; do sleep 0.05; done`)
	command := r.announced("command")
	unix.Kill(r.guard(), unix.SIGSTOP)
	unix.Kill(command, unix.SIGUSR1)
	if code := r.Wait(); code != 3 {
		t.Errorf("exit code %d, want 3", code)
	}
	clitest.WantFree(t, s, "k")
}

// A stopped run can neither renew its lock nor end its command. The guard then ends the command before
// another client gets the lock. The time for this moves with each renewal.
func TestTimingGuardStopsTheCommandOfAStoppedRun(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	const lease = 10 * time.Second
	file, beat := heartbeat(t)
	r := startRun(t, s, "k", "--lease", lease.String(), "--", "sh", "-c", `trap '' TERM; (`+beat+`) & `+processTree)
	pids := []int{r.announced("command"), r.announced("child"), r.announced("other")}
	time.Sleep(lease + lease/2)
	clitest.WantHeld(t, s, "k")
	r.Signal(unix.SIGSTOP)
	clitest.AcquireToken(t, s.Env(), "k", "--wait", "60s")
	next := time.Now()
	testenv.Await(t, "the end of the command", func() bool { return !slices.ContainsFunc(pids, isRunning) })
	if last := lastBeat(t, file); last.After(next) {
		t.Errorf("the command was running until %s, but another client had the lock at %s", last, next)
	}
	r.Signal(unix.SIGCONT)
	if code := r.Wait(); code != exitcode.RunLost {
		t.Errorf("exit code %d, want %d", code, exitcode.RunLost)
	}
}

// run can't kill a process that changed its user. It prints a message, and keeps the lock until the process
// ends or run is interrupted.
func TestTimingRunKeepsTheLockWhileAProcessCantBeKilled(t *testing.T) {
	t.Parallel()
	if os.Getuid() != 0 {
		t.Skip("needs root to create a setuid program")
	}
	s := clitest.StartServer(t)
	setuidRoot := publicCopy(t, thisTest, 0o4755)
	for _, interrupt := range []bool{false, true} {
		t.Run(fmt.Sprintf("interrupt %t", interrupt), func(t *testing.T) {
			t.Parallel()
			const nobody = 65534
			key := fmt.Sprintf("k-%t", interrupt)
			cmd := exec.Command(publicCopy(t, clitest.Binary, 0o755), "run", key, "--lease", "3s", "--timeout", "2s", "--kill-after", "0s", "--", setuidRoot)
			cmd.Env = append(os.Environ(), s.Env(asRoot+"=1")...)
			cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
			r := &startedRun{testcluster.Run(t, cmd), t}
			pid := r.announced("root")
			t.Cleanup(func() { unix.Kill(pid, unix.SIGKILL) })
			r.AwaitLog(fmt.Sprintf("cannot kill processes of the command: [%d]", pid))
			time.Sleep(4 * time.Second) // longer than the lease
			clitest.WantHeld(t, s, key)
			want := exitcode.RunTooLong
			if interrupt {
				want = exitcode.RunLost
				r.Signal(unix.SIGTERM)
			} else {
				unix.Kill(pid, unix.SIGKILL)
			}
			if code := r.Wait(); code != want {
				t.Errorf("exit code %d, want %d", code, want)
			}
			clitest.AcquireToken(t, s.Env(), key, "--wait", "60s")
		})
	}
}

// publicCopy copies a program to a directory that all users can access.
func publicCopy(t *testing.T, program string, mode uint32) (file string) {
	t.Helper()
	folder, err := os.MkdirTemp("", "ticketing")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(folder) })
	if err := os.Chmod(folder, 0o755); err != nil {
		t.Fatal(err)
	}
	file = filepath.Join(folder, "ticketing")
	// Use cp, because a file can't be executed while it is open for writing. If this process wrote it, a
	// process that another test starts at the same time could inherit the open file.
	if out, err := exec.Command("cp", program, file).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if err := unix.Chmod(file, mode); err != nil { // os.Chmod uses other bits for setuid
		t.Fatal(err)
	}
	return file
}

// asRoot is an environment variable that makes a setuid copy of the test binary run as root. Then only root
// can kill it.
const asRoot = "TICKETING_TEST_AS_ROOT"

func init() {
	if os.Getenv(asRoot) == "" || os.Geteuid() == os.Getuid() {
		return
	}
	if err := unix.Setresuid(0, 0, 0); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	fmt.Printf("root=%d\n", os.Getpid())
	time.Sleep(testenv.Patience)
	os.Exit(0)
}
