//go:build e2e

package runcmd

import (
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// outageProxy forwards connections to the servers in turn. outage closes them all, and new ones for the time d.
func outageProxy(t *testing.T, servers ...string) (addr string, outage func(d time.Duration)) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	var open []net.Conn
	var until time.Time
	outage = func(d time.Duration) {
		mu.Lock()
		defer mu.Unlock()
		until = time.Now().Add(d)
		for _, c := range open {
			c.Close()
		}
	}
	t.Cleanup(func() { l.Close(); outage(testenv.Patience) })
	forward := func(in net.Conn) {
		defer in.Close()
		mu.Lock()
		open = append(open, in)
		backend := servers[len(open)%len(servers)]
		down := time.Now().Before(until)
		mu.Unlock()
		if down {
			return
		}
		if out, err := net.Dial("tcp", backend); err == nil {
			defer out.Close()
			go func() { io.Copy(in, out); in.Close() }()
			io.Copy(out, in)
		}
	}
	go func() {
		for in, err := l.Accept(); err == nil; in, err = l.Accept() {
			go forward(in)
		}
	}()
	return l.Addr().String(), outage
}

// The jobs start at different times, so the outage begins at every point between two renewals.
func TestTimingJobsSurviveAnOutageOfSevenSeconds(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	addr, outage := outageProxy(t, s.Addr)
	gate := filepath.Join(t.TempDir(), "gate")
	var jobs []*startedRun
	for i := range 16 {
		r := startRun(t, s, fmt.Sprint("k", i), "--addr", addr, "--", "sh", "-c", `echo ready; while [ ! -e "$0" ]; do sleep 0.5; done`, gate)
		r.AwaitStdout("ready")
		jobs = append(jobs, r)
		time.Sleep(300 * time.Millisecond)
	}
	time.Sleep(4 * time.Second) // the first renewal comes early
	outage(7 * time.Second)
	time.Sleep(12 * time.Second) // without a renewal, every job has received TERM by now
	if err := os.WriteFile(gate, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, r := range jobs {
		if code := r.Wait(); code != 0 {
			t.Errorf("exit code %d, want 0", code)
		}
	}
}

// Only a server's answer that the lock is held may skip a scheduled job in silence.
func TestScheduledJobFailsIfNoServerAnswers(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	addr, outage := outageProxy(t, s.Addr)
	outage(testenv.Patience)
	for _, wait := range []string{"1ns", "500ms"} {
		if r := runResult(t, s, "k", "--addr", addr, "--wait", wait, "--cooldown", "1m", "--", "true"); r.Code != exitcode.RunUnavailable || r.Stderr == "" {
			t.Errorf("--wait %s: got %v", wait, r)
		}
	}
}

func TestTimingRunNamesARevokedToken(t *testing.T) {
	t.Parallel()
	const token = "the-first-token-of-all\n"
	tokens := clitest.WriteFile(t, "tokens", token)
	s := clitest.StartServer(t, "--client-tokens-file", tokens)
	r := startRun(t, s, "k", "--token-file", clitest.WriteFile(t, "token", token), "--lease", "5s", "--", "sh", "-c", "echo ready; sleep 100")
	r.AwaitStdout("ready")
	if err := os.WriteFile(tokens, []byte("the-second-token-of-all\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	s.Signal(unix.SIGHUP)
	if code := r.Wait(); code != exitcode.RunLost {
		t.Errorf("exit code %d, want %d", code, exitcode.RunLost)
	}
	r.AwaitLog("the server no longer accepts the client token")
	r.AwaitLog("revoked or replaced")
	s.AwaitLog(`"reason":"refused"`)
}
