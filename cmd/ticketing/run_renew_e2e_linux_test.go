package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// run renews the lock while the command runs, here for several leases.
func TestRunRenewsTheLock(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	gate := filepath.Join(t.TempDir(), "gate")
	r := startRun(t, s, "k", "--lease", "3s", "--", "sh", "-c", `echo ready; while [ ! -e `+gate+` ]; do sleep 0.05; done; exit 5`)
	r.stdout.await("ready")
	for range 5 {
		time.Sleep(2 * time.Second)
		wantHeld(t, s, "k")
	}
	if err := os.WriteFile(gate, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if code := r.wait(); code != 5 || r.stderr.String() != "" {
		t.Errorf("exit code %d, want 5\n%s", code, r.stderr)
	}
	wantFree(t, s, "k")
}

// Six machines have the same line in their crontab, and their clocks differ by more than the duration of
// the job. Only one machine runs the job, and the others print nothing.
func TestScheduledJobRunsOnOneMachine(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	file := filepath.Join(t.TempDir(), "ran")
	var machines []*startedRun
	for range 6 {
		machines = append(machines, startRun(t, s, "nightly-report", "--try", "--cooldown", "1m", "--", "sh", "-c", `echo ran >> "$0"`, file))
		time.Sleep(100 * time.Millisecond)
	}
	for _, r := range machines {
		if code := r.wait(); code != 0 || r.stdout.String()+r.stderr.String() != "" {
			t.Errorf("exit code %d, want 0\n%s%s", code, r.stdout, r.stderr)
		}
	}
	if data, err := os.ReadFile(file); err != nil || string(data) != "ran\n" {
		t.Errorf("output of the job: got %q, %v, want one line", data, err)
	}
	wantHeld(t, s, "nightly-report")
}

// If the job fails, a waiting machine runs it.
func TestNextMachineRunsAFailedJob(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	first := startRun(t, s, "k", "--try", "--cooldown", "1m", "--", "sh", "-c", "echo ready; sleep 1; exit 1")
	first.stdout.await("ready")
	second := runResult(t, s, "k", "--wait", "30s", "--cooldown", "1m", "--", "echo", "ran")
	if second.code != 0 || second.stdout != "ran\n" {
		t.Errorf("got %v", second)
	}
	if code := first.wait(); code != 1 {
		t.Errorf("exit code %d, want 1", code)
	}
	if third := runResult(t, s, "k", "--wait", "6s", "--cooldown", "1m", "--", "echo", "ran"); third != (result{}) {
		t.Errorf("third machine, during the cooldown: got %v, want no output and exit code 0", third)
	}
}

// If the release with the cooldown fails, run still reports success, and warns that the job may run again.
func TestRunWarnsWhenTheCooldownFails(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	gate := filepath.Join(t.TempDir(), "gate")
	r := startRun(t, s, "k", "--lease", "5s", "--try", "--cooldown", "1m", "--", "sh", "-c", `echo ready; while [ ! -e `+gate+` ]; do sleep 0.05; done`)
	r.stdout.await("ready")
	s.signal(unix.SIGKILL)
	s.wait()
	if err := os.WriteFile(gate, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if code := r.wait(); code != 0 {
		t.Errorf("exit code %d, want 0", code)
	}
	r.stderr.await("may run it again")
}

// A waiting run reconnects after a restart of the server.
func TestWaitingRunSurvivesARestart(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	acquireToken(t, s.env(), "k", "--lease", "250s")
	r := startRun(t, s, "k", "--", "echo", "ran")
	time.Sleep(500 * time.Millisecond)
	s.signal(unix.SIGKILL)
	s.wait()
	r.stderr.await("connection refused") // printed after 5 s
	startServer(t, "--listen", s.addr)   // without the lock of the other holder
	if code := r.wait(); code != 0 || r.stdout.String() != "ran" {
		t.Errorf("exit code %d, %q", code, r.stdout)
	}
}

func TestRenewALockFromAcquire(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	token := acquireToken(t, s.env(), "k", "--lease", "2s")
	if r := ticketing(t, s.env(), "renew", "k", token, "--lease", "250s"); r.code != exitOK || !strings.Contains(r.stdout, `renewed "k" for 4m10s`) {
		t.Errorf("got %v", r)
	}
	time.Sleep(2500 * time.Millisecond)
	if r := ticketing(t, s.env(), "acquire", "k", "--try"); r.code != exitTimeout {
		t.Errorf("got %v", r)
	}
	for args, want := range map[string]int{
		"k " + token + " --lease 251s": exitUsage,
		"k 17":                         exitNotCurrent,
		"another " + token:             exitNotCurrent,
		"k " + token + " --json":       exitOK,
	} {
		if r := ticketing(t, s.env(), append([]string{"renew"}, strings.Fields(args)...)...); r.code != want {
			t.Errorf("renew %s: want %d: %v", args, want, r)
		}
	}
}
