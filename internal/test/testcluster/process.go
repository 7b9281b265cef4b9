package testcluster

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// signalBase plus the number of a signal is what a shell reports for a process that the signal has ended.
const signalBase = 128

// Process is a program in the background. It is killed when the test ends, which then shows its output if it has failed.
type Process struct {
	t      testing.TB
	name   string
	cmd    *exec.Cmd
	dir    string        // has the files log and stdout
	exited chan struct{} // closed when cmd.ProcessState is set

	awaited, frozen bool // the test has seen its end; has frozen it
}

// Run starts a program other than a server, such as a client. Log and Stdout have the outputs that cmd leaves nil.
// Watched runs store their results in the test's testenv.StateDir.
func Run(t testing.TB, cmd *exec.Cmd) *Process {
	t.Helper()
	cmd.Env = append(cmd.Environ(), testenv.StateEnv(t))
	return run(t, strings.Join(cmd.Args, " "), cmd, nil)
}

func run(t testing.TB, name string, cmd *exec.Cmd, on *host) *Process {
	t.Helper()
	p := &Process{t: t, name: name, cmd: cmd, dir: t.TempDir(), exited: make(chan struct{})}
	for base, output := range map[string]*io.Writer{"log": &cmd.Stderr, "stdout": &cmd.Stdout} {
		file, err := os.Create(filepath.Join(p.dir, base))
		check(t, err)
		defer file.Close()
		if *output == nil {
			*output = file
		}
	}
	check(t, on.do(cmd.Start))

	go func() {
		cmd.Wait() // its error only names the exit code
		close(p.exited)
	}()
	t.Cleanup(func() {
		p.Kill()
		if !t.Failed() {
			return
		}
		if output := p.Log() + p.Stdout(); output != "" {
			t.Logf("%s logged:\n%s", name, output)
		}
	})
	return p
}

// PID returns the ID of the process.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Log returns what the process has written to standard error.
func (p *Process) Log() string { return string(read(p.t, filepath.Join(p.dir, "log"))) }

// Stdout returns what the process has written to standard output.
func (p *Process) Stdout() string { return string(read(p.t, filepath.Join(p.dir, "stdout"))) }

// AwaitLog waits for a line of Log that contains text, and returns the first one.
func (p *Process) AwaitLog(text string) string {
	p.t.Helper()
	return p.awaitLine(p.Log, text)
}

// AwaitStdout is AwaitLog for Stdout.
func (p *Process) AwaitStdout(text string) string {
	p.t.Helper()
	return p.awaitLine(p.Stdout, text)
}

func (p *Process) awaitLine(output func() string, text string) (found string) {
	p.t.Helper()
	testenv.Await(p.t, fmt.Sprintf("%s to write %q", p.name, text), func() bool {
		for line := range strings.Lines(output()) {
			line, complete := strings.CutSuffix(line, "\n")
			if complete && strings.Contains(line, text) {
				found = line
				return true
			}
		}
		return false
	})
	return found
}

// Exited reports whether the process has ended.
func (p *Process) Exited() bool {
	select {
	case <-p.exited:
		return true
	default:
		return false
	}
}

// Signal sends a signal. The process must still run.
func (p *Process) Signal(signal os.Signal) {
	p.t.Helper()
	check(p.t, p.cmd.Process.Signal(signal))
}

// Wait waits for the end of the process. It returns the exit code that a shell would report.
func (p *Process) Wait() int {
	p.t.Helper()
	select {
	case <-p.exited:
	case <-time.After(testenv.Patience):
		p.t.Fatalf("%s did not end within %v", p.name, testenv.Patience)
	}
	p.awaited = true

	status := p.cmd.ProcessState.Sys().(syscall.WaitStatus)
	if status.Signaled() {
		return signalBase + int(status.Signal())
	}
	return status.ExitStatus()
}

// Stop ends the process with TERM, and returns its exit code.
func (p *Process) Stop() int {
	p.t.Helper()
	p.Signal(syscall.SIGTERM)
	return p.Wait()
}

// Kill ends the process, as a crash would. It may have exited already.
func (p *Process) Kill() {
	p.t.Helper()
	p.cmd.Process.Kill() // fails only after the exit
	p.Wait()
}
