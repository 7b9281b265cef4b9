package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/signals"
)

// timeout is the limit for everything that these tests wait for. It is long, so that only a real failure
// reaches it on a busy machine.
const timeout = time.Minute

// programCommand returns a command that runs this program in its own process.
func programCommand(env []string, args ...string) *exec.Cmd {
	cmd := exec.Command(thisTest, args...)
	cmd.Env = append(os.Environ(), asProgram+"=1")
	cmd.Env = append(cmd.Env, env...)
	return cmd
}

// server is a running "ticketing serve".
type server struct {
	t    testing.TB
	cmd  *exec.Cmd
	addr string
	log  *lines
	out  *lines // standard output
}

// startServer starts a server and waits until it accepts clients.
func startServer(t testing.TB, args ...string) *server {
	t.Helper()
	s := &server{t: t, cmd: programCommand(nil, append([]string{"serve", "--listen", "127.0.0.1:0", "--log-format", "json"}, args...)...)}
	s.log, s.out = readLines(t, &s.cmd.Stderr), readLines(t, &s.cmd.Stdout)
	if err := s.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		s.cmd.Process.Kill()
		s.cmd.Wait()
	})
	var serving struct{ Listen string }
	line := s.log.await(`"msg":"serving"`)
	if err := json.Unmarshal([]byte(line), &serving); err != nil {
		t.Fatal(err)
	}
	s.addr = serving.Listen
	return s
}

// env returns the environment with which client commands use this server.
func (s *server) env(more ...string) []string {
	return append([]string{"TICKETING_ADDR=" + s.addr}, more...)
}

func (s *server) signal(sig syscall.Signal) {
	s.t.Helper()
	if err := s.cmd.Process.Signal(sig); err != nil {
		s.t.Fatal(err)
	}
}

// wait waits for the end of the server and returns its exit code.
func (s *server) wait() int { return waitExit(s.t, s.cmd) }

// waitExit waits for the end of a process. It returns the exit code that a shell would report.
func waitExit(t testing.TB, cmd *exec.Cmd) int {
	t.Helper()
	done := make(chan error, 1)
	go func() { done <- cmd.Wait() }()
	select {
	case err := <-done:
		var e *exec.ExitError
		if err != nil && !errors.As(err, &e) {
			t.Fatal(err)
		}
		status := cmd.ProcessState.Sys().(syscall.WaitStatus)
		if status.Signaled() {
			return signals.ExitBase + int(status.Signal())
		}
		return status.ExitStatus()
	case <-time.After(timeout):
		cmd.Process.Kill()
		t.Fatalf("%v did not end within %s", cmd.Args, timeout)
		return 0
	}
}

// lines collects the lines that a process writes.
type lines struct {
	t    testing.TB
	mu   sync.Mutex
	all  []string
	more chan struct{} // closed and replaced after each line
}

// readLines connects an output of a process to a new collector of lines.
func readLines(t testing.TB, to *io.Writer) *lines {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	*to = w
	l := &lines{t: t, more: make(chan struct{})}
	done := make(chan struct{})
	go func() {
		defer close(done)
		scan := bufio.NewScanner(r)
		for scan.Scan() {
			l.mu.Lock()
			l.all = append(l.all, scan.Text())
			close(l.more)
			l.more = make(chan struct{})
			l.mu.Unlock()
		}
	}()
	t.Cleanup(func() { // runs after the cleanup that ends the process, because that is registered later
		w.Close()
		r.SetReadDeadline(time.Now())
		<-done
		r.Close()
	})
	return l
}

// await returns the first line that contains text.
func (l *lines) await(text string) string {
	l.t.Helper()
	timeout := time.After(timeout)
	for {
		l.mu.Lock()
		all, more := l.all, l.more
		l.mu.Unlock()
		for _, line := range all {
			if strings.Contains(line, text) {
				return line
			}
		}
		select {
		case <-more:
		case <-timeout:
			l.t.Fatalf("no line contains %q in:\n%s", text, strings.Join(all, "\n"))
		}
	}
}

// String returns all lines so far.
func (l *lines) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Join(l.all, "\n")
}

// eventually waits until condition returns true.
func eventually(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for end := time.Now().Add(timeout); !condition(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("timed out waiting for: %s", what)
		}
	}
}

// acquireToken runs "ticketing acquire" and returns the fencing token.
func acquireToken(t *testing.T, env []string, args ...string) string {
	t.Helper()
	r := ticketing(t, env, append([]string{"acquire"}, args...)...)
	if r.code != exitOK {
		t.Fatalf("acquire %v: %v", args, r)
	}
	return strings.TrimSpace(r.stdout)
}

// programResult runs a command line in its own process.
func programResult(t *testing.T, env []string, args ...string) result {
	t.Helper()
	cmd := programCommand(env, args...)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	code := waitExit(t, cmd)
	return result{code, stdout.String(), stderr.String()}
}
