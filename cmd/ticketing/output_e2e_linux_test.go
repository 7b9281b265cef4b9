package main

import (
	"bytes"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"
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
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		if code := waitExit(t, cmd); code != exitError || !strings.Contains(stderr.String(), "was released") {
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
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		if code := waitExit(t, cmd); code != want {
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
	s := startServer(t)
	addr := s.addr
	s.signal(syscall.SIGKILL)
	s.wait()
	cmd := programCommand(nil, "serve", "--listen", addr, "--log-level", "debug")
	cmd.Stderr = w
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cmd.Process.Kill(); cmd.Wait() })
	w.Close()
	if _, err := r.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	acquireToken(t, s.env(), "k")
	r.Close()
	for range 3 { // each reload writes to the log
		cmd.Process.Signal(syscall.SIGHUP)
		time.Sleep(50 * time.Millisecond)
		wantHeld(t, s, "k")
	}
	cmd.Process.Signal(syscall.SIGTERM)
	if code := waitExit(t, cmd); code != exitOK {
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
		s := startServer(t, "--admin-listen", "127.0.0.1:0")
		acquireToken(t, s.env(), "k", "--lease", "250s")
		cmd := programCommand(s.env(), command...)
		var stderr bytes.Buffer
		cmd.Stderr = &stderr
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		eventually(t, "the waiter", func() bool {
			_, scrape := get(t, s.adminAddr(), "/metrics")
			return strings.Contains(scrape, "\nticketing_waiters 1\n")
		})
		cmd.Process.Signal(syscall.SIGTERM)
		cmd.Process.Signal(syscall.SIGTERM) // timeout(1) signals twice
		if code := waitExit(t, cmd); code == 143 && command[0] == "acquire" && stderr.Len() == 0 {
			t.Errorf("%v: killed by the repeated signal", command)
		}
		if text := stderr.String(); !strings.Contains(text, "terminated") || strings.Contains(text, "context canceled") {
			t.Errorf("%v: %s", command, text)
		}
	}
}

func TestAdviceInsideAJobSaysThatTheTokenIsNotPassedOn(t *testing.T) {
	s := startServer(t, "--client-tokens-file", writeFile(t, "tokens", "the-first-token-of-all\n"))
	for fence, want := range map[string]string{"": tokenTodo, "7": jobTokenTodo} {
		if r := programResult(t, s.env("TICKETING_FENCE="+fence), "run", "inner", "--", "true"); !strings.Contains(r.stderr, want) {
			t.Errorf("want %q, got %v", want, r)
		}
	}
}
