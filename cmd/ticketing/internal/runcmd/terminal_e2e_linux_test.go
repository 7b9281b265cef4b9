package runcmd

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// terminalSession is a shell on its own terminal.
type terminalSession struct {
	t    *testing.T
	keys *os.File // the user's side of the terminal
	mu   sync.Mutex
	seen string
}

// onTerminal starts a shell on a terminal, with "ticketing" in its path and the server's address in its
// environment.
func onTerminal(t *testing.T, s clitest.Service, shell ...string) *terminalSession {
	t.Helper()
	keys, screen := clitest.OpenTerminal(t)
	folder := t.TempDir()
	if err := os.Symlink(clitest.Binary, filepath.Join(folder, "ticketing")); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(shell[0], shell[1:]...)
	cmd.Env = append(os.Environ(), s.Env("PATH="+folder+":"+os.Getenv("PATH"), "PS1=$ ")...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = screen, screen, screen
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	t.Cleanup(func() { keys.Close() })
	testcluster.Run(t, cmd)
	screen.Close()
	ts := &terminalSession{t: t, keys: keys}
	go ts.watch()
	return ts
}

func (ts *terminalSession) watch() {
	buf := make([]byte, 1024)
	for {
		n, err := ts.keys.Read(buf)
		ts.mu.Lock()
		ts.seen += string(buf[:n])
		ts.mu.Unlock()
		if err != nil {
			return
		}
	}
}

// await waits until text is on the screen.
func (ts *terminalSession) await(text string) {
	ts.t.Helper()
	testenv.AwaitNoError(ts.t, testenv.Patience, func() error {
		ts.mu.Lock()
		defer ts.mu.Unlock()
		if !strings.Contains(ts.seen, text) {
			return fmt.Errorf("%q on the screen, which shows %q", text, ts.seen)
		}
		return nil
	})
}

func (ts *terminalSession) press(keys string) {
	ts.t.Helper()
	if _, err := ts.keys.WriteString(keys); err != nil {
		ts.t.Fatal(err)
	}
}

const ctrlC, ctrlZ = "\x03", "\x1a"

// The command can read from the terminal, and so can the shell after run has ended.
func TestCommandReadsFromTheTerminal(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	ts := onTerminal(t, s, "sh", "-c", `ticketing run k -- sh -c 'echo ready; read x; echo inner-$x'; read y; echo outer-$y`)
	ts.await("ready")
	ts.press("one\n")
	ts.await("inner-one")
	ts.press("two\n")
	ts.await("outer-two")
}

func TestCtrlCGoesToTheCommand(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	ts := onTerminal(t, s, "sh", "-c", `ticketing run k -- sh -c 'trap "echo interrupted; exit 4" INT; echo ready; while :; do sleep 0.05; done'; echo code-$?`)
	ts.await("ready")
	ts.press(ctrlC)
	ts.await("interrupted")
	ts.await("code-4")
	clitest.WantFree(t, s, "k")
}

// In a pipeline, run leaves the terminal to the other programs, and forwards Ctrl-C as a signal.
func TestCtrlCInAPipeline(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	ts := onTerminal(t, s, "sh", "-c", `trap : INT; ticketing run k -- sh -c 'trap "echo interrupted; exit 4" INT; echo ready; while :; do sleep 0.05; done' | (trap '' INT; cat)`)
	ts.await("ready")
	ts.press(ctrlC)
	ts.await("interrupted")
}

// Ctrl-Z must not suspend the command, because other clients may be waiting for its lock.
func TestCtrlZDoesNotSuspendTheCommand(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	ts := onTerminal(t, s, "sh", "-c", `ticketing run k -- sh -c 'echo ready; read x; echo got-$x'; echo code-$?`)
	ts.await("ready")
	ts.press(ctrlZ)
	ts.await("cannot suspend the command")
	ts.press("it\n")
	ts.await("got-it")
	ts.await("code-0")
}

// After the shell's fg, the command of a background run can read from the terminal.
func TestCommandReadsFromTheTerminalAfterFg(t *testing.T) {
	t.Parallel()
	bash, err := exec.LookPath("bash")
	if err != nil {
		t.Skip("needs bash")
	}
	s := clitest.StartServer(t)
	ts := onTerminal(t, s, bash, "--norc", "--noprofile", "-i")
	ts.press("ticketing run k -- sh -c 'echo rea''dy; read x; echo got-$x' &\n")
	ts.await("ready")
	ts.press("fg\n")
	ts.press("it\n")
	ts.await("got-it")
	ts.press("echo code''-$?\n")
	ts.await("code-0")
}

func TestBenchShowsItsProgressOnATerminal(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	ts := onTerminal(t, s, "sh", "-c", `trap : INT; ticketing bench --duration 60s --workers 2; echo code-$?`)
	ts.await("pairs/s")
	ts.press(ctrlC) // ends the benchmark and prints its result
	ts.await("double grants")
	ts.await("code-0")
}
