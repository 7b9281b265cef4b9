package runcmd

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/runcmd/supervisor"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// processTree is a script with a child in its own process group and one in another. Each process prints its
// PID.
const processTree = `echo command=$$
	sh -c 'echo child=$$; while :; do sleep 0.05; done' &
	timeout 100 sh -c 'echo other=$$; while :; do sleep 0.05; done' &
	while :; do sleep 0.05; done`

// If run is killed, all processes of the command are killed too. The lock stays held until its lease
// expires.
func TestCommandIsKilledWithRun(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	r := startRun(t, s, "k", "--", "sh", "-c", processTree)
	pids := []int{r.guard(), r.announced("command"), r.announced("child"), r.announced("other")}
	r.Kill()
	testenv.Await(t, "the end of the command", func() bool { return !slices.ContainsFunc(pids, isRunning) })
	clitest.WantHeld(t, s, "k")
}

// If the guard is killed, run kills the command and releases the lock.
func TestCommandIsKilledWithTheGuard(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	r := startRun(t, s, "k", "--", "sh", "-c", processTree)
	pids := []int{r.announced("command"), r.announced("child"), r.announced("other")}
	unix.Kill(r.guard(), unix.SIGKILL)
	if code := r.Wait(); code != 137 {
		t.Errorf("exit code %d, want 137", code)
	}
	r.AwaitLog("the guard process of run was killed")
	wantGone(t, "after the guard was killed", pids...)
	clitest.WantFree(t, s, "k")
}

// If run and the guard are killed at the same time, the parent-death signal still ends the command itself.
func TestCommandIsKilledWithRunAndGuard(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	r := startRun(t, s, "k", "--", "sleep", "100")
	guard := r.guard()
	command := childOf(t, guard)
	unix.Kill(guard, unix.SIGSTOP) // so that it can't react to the end of run
	r.Kill()
	unix.Kill(guard, unix.SIGKILL)
	testenv.Await(t, "the end of the command", func() bool { return !isRunning(command) })
}

// If run is killed by a pattern of its command line, the guard must survive to end the command. So its own
// command line must not match the pattern.
func TestGuardHasADifferentCommandLine(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	r := startRun(t, s, "order-42", "--", "sleep", "100")
	file := fmt.Sprintf("/proc/%d/cmdline", r.guard())
	var line []byte
	testenv.Await(t, "the guard's command line", func() bool { // before its exec, it has that of run
		line, _ = os.ReadFile(file)
		return strings.Contains(string(line), supervisor.GuardTitle)
	})
	for _, part := range []string{"ticketing", "run", "order-42", "sleep"} {
		if strings.Contains(string(line), part) {
			t.Errorf("the guard's command line %q contains %q", line, part)
		}
	}
}

// guardOrder is the order that run sends to its guard.
type guardOrder struct {
	KillAt time.Duration // by bootTime
	Argv   [][]byte
}

// bootTime is the time since the machine started.
func bootTime() time.Duration {
	var ts unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &ts); err != nil {
		panic(err)
	}
	return time.Duration(ts.Nano())
}

// The guard doesn't start the command if its lock may already be lost.
func TestGuardDoesNotStartTheCommandTooLate(t *testing.T) {
	t.Parallel()
	for name, killAt := range map[string]time.Duration{"long ago": 0, "just now": bootTime()} {
		order, err := json.Marshal(guardOrder{KillAt: killAt, Argv: [][]byte{[]byte("echo"), []byte("ran")}})
		if err != nil {
			t.Fatal(err)
		}
		if code, out := guardAlone(t, order); code != exitcode.RunLost || out != "" {
			t.Errorf("%s: exit code %d, %q", name, code, out)
		}
	}
	order, err := json.Marshal(guardOrder{Argv: [][]byte{[]byte("echo"), []byte("ran")}})
	if err != nil {
		t.Fatal(err)
	}
	// If the guard starts slowly, the last renewal counts.
	renewed := fmt.Appendf(order, "\n%d\n%d\n", 5, bootTime()+time.Minute)
	if code, out := guardAlone(t, renewed); code != 0 || !strings.Contains(out, "ran") {
		t.Errorf("renewed: exit code %d, %q", code, out)
	}
	if code, out := guardAlone(t, []byte("0\n")); code != exitcode.RunNotStarted || strings.Contains(out, "ran") {
		t.Errorf("no order: exit code %d, %q", code, out)
	}
}

// guardAlone starts a guard without run and sends it an order.
func guardAlone(t *testing.T, order []byte) (int, string) {
	t.Helper()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()
	if _, err := w.Write(append(order, '\n')); err != nil {
		t.Fatal(err)
	}
	cmd := clitest.Command(nil, supervisor.GuardCommand, "3")
	cmd.ExtraFiles = []*os.File{r}
	var out strings.Builder
	cmd.Stdout = &out
	code := testcluster.Run(t, cmd).Wait()
	return code, out.String()
}

// The command leads its own process group, so that run and the guard can signal the whole group. It doesn't
// inherit the socket between them.
func TestCommandLeadsItsProcessGroup(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	r := runResult(t, s, "k", "--", "sh", "-c", `echo $$; cut -d' ' -f5 /proc/$$/stat; ls -l /proc/$$/fd`)
	fields := strings.Fields(r.Stdout)
	if len(fields) < 3 || fields[0] != fields[1] || strings.Contains(r.Stdout, "socket:") {
		t.Errorf("got %v", r)
	}
}
