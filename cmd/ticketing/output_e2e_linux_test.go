package main

import (
	"bytes"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// brokenPipe returns the write end of a pipe whose read end is closed.
func brokenPipe(t *testing.T) *os.File {
	t.Helper()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	r.Close()
	t.Cleanup(func() { w.Close() })
	return w
}

// If acquire can't print the token, it releases the lock.
func TestAcquireWithABrokenPipe(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	for _, args := range [][]string{{"acquire", "k"}, {"acquire", "k", "--json"}} {
		cmd := programCommand(s.env(), args...)
		var stderr bytes.Buffer
		cmd.Stdout, cmd.Stderr = brokenPipe(t), &stderr
		if code := testcluster.Run(t, cmd).Wait(); code != exitError || !strings.Contains(stderr.String(), "was released") {
			t.Errorf("%v: exit code %d: %s", args, code, stderr.String())
		}
		if r := ticketing(t, s.env(), "release", "k", acquireToken(t, s.env(), "k", "--wait", "0s")); r.code != exitOK {
			t.Fatalf("got %v", r)
		}
	}
}

func TestAcquireWithAClosedOutput(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	for redirection, want := range map[string]int{">&-": exitError, ">/dev/full": exitError, ">/dev/null": exitOK} {
		key := "k" + redirection
		cmd := exec.Command("sh", "-c", `exec "$0" acquire "$1" `+redirection, thisTest, key)
		cmd.Env = append(os.Environ(), s.env(asProgram+"=1")...)
		if code := testcluster.Run(t, cmd).Wait(); code != want {
			t.Errorf("%s: exit code %d, want %d", redirection, code, want)
		}
		if want == exitError {
			wantFree(t, s, key)
		} else {
			wantHeld(t, s, key)
		}
	}
}

// If the reader of its log exits, the server continues and keeps its locks.
func TestServerSurvivesTheReaderOfItsLog(t *testing.T) {
	t.Parallel()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	s := address(testenv.FreeAddr(t))
	cmd := programCommand(nil, "serve", "--listen", string(s), "--admin-listen", "127.0.0.1:0", "--admin-audit-file", writeFile(t, "audit", ""), "--log-level", "debug")
	cmd.Stderr = w
	server := testcluster.Run(t, cmd)
	w.Close()
	acquireToken(t, s.env(), "k", "--wait", "1m", "--lease", "250s")
	r.Close()
	for range 3 { // each reload writes to the log
		server.Signal(syscall.SIGHUP)
		time.Sleep(50 * time.Millisecond)
		wantHeld(t, s, "k")
	}
	if code := server.Stop(); code != exitOK {
		t.Errorf("exit code %d, want %d", code, exitOK)
	}
}

// run removes the client token from the environment of its command, but keeps the name of the token file.
func TestRunHidesTheClientTokenFromTheCommand(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	file := writeFile(t, "token", "")
	env := s.env("TICKETING_TOKEN=not-for-commands", "TICKETING_TOKEN_FILE="+file)
	r := programResult(t, env, "run", "k", "--", "env")
	if r.code != 0 || strings.Contains(r.stdout, "not-for-commands") || !strings.Contains(r.stdout, "TICKETING_TOKEN_FILE="+file) {
		t.Errorf("got %v", r)
	}
}

// If a signal interrupts a waiting command, the error names the signal.
func TestErrorNamesTheSignal(t *testing.T) {
	t.Parallel()
	for _, command := range [][]string{{"run", "k", "--wait", "100s", "--", "true"}, {"acquire", "k", "--wait", "100s"}} {
		s := startServer(t)
		acquireToken(t, s.env(), "k", "--lease", "250s")
		cmd := programCommand(s.env(), command...)
		waiter := testcluster.Run(t, cmd)
		s.awaitWaiter()
		cmd.Process.Signal(syscall.SIGTERM)
		cmd.Process.Signal(syscall.SIGTERM) // timeout(1) signals twice, and the process may have ended by now
		if code := waiter.Wait(); code == 143 && command[0] == "acquire" && waiter.Log() == "" {
			t.Errorf("%v: killed by the repeated signal", command)
		}
		if text := waiter.Log(); !strings.Contains(text, "terminated") || strings.Contains(text, "context canceled") {
			t.Errorf("%v: %s", command, text)
		}
	}
}

func TestAdviceInsideAJobSaysThatTheTokenIsNotPassedOn(t *testing.T) {
	t.Parallel()
	s := startServer(t, "--client-tokens-file", writeFile(t, "tokens", "the-first-token-of-all\n"))
	for fence, want := range map[string]string{"": tokenTodo, "7": jobTokenTodo} {
		if r := programResult(t, s.env("TICKETING_FENCE="+fence), "run", "inner", "--", "true"); !strings.Contains(r.stderr, want) {
			t.Errorf("want %q, got %v", want, r)
		}
	}
}
