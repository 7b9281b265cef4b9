//go:build e2e

package runcmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// run renews the lock while the command runs, here for several leases.
func TestTimingRunRenewsTheLock(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	gate := filepath.Join(t.TempDir(), "gate")
	r := startRun(t, s, "k", "--lease", "3s", "--", "sh", "-c", `echo ready; while [ ! -e `+gate+` ]; do sleep 0.05; done; exit 5`)
	r.AwaitStdout("ready")
	for range 5 {
		time.Sleep(2 * time.Second)
		clitest.WantHeld(t, s, "k")
	}
	if err := os.WriteFile(gate, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if code := r.Wait(); code != 5 || r.Log() != "" {
		t.Errorf("exit code %d, want 5", code)
	}
	clitest.WantFree(t, s, "k")
}

// If the job fails, a waiting machine runs it.
func TestTimingNextMachineRunsAFailedJob(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	first := startRun(t, s, "k", "--try", "--cooldown", "1m", "--", "sh", "-c", "echo ready; sleep 1; exit 1")
	first.AwaitStdout("ready")
	second := runResult(t, s, "k", "--wait", "30s", "--cooldown", "1m", "--", "echo", "ran")
	if second.Code != 0 || second.Stdout != "ran\n" {
		t.Errorf("got %v", second)
	}
	if code := first.Wait(); code != 1 {
		t.Errorf("exit code %d, want 1", code)
	}
	if third := runResult(t, s, "k", "--wait", "6s", "--cooldown", "1m", "--", "echo", "ran"); third != (clitest.Result{}) {
		t.Errorf("third machine, during the cooldown: got %v, want no output and exit code 0", third)
	}
}

// If the release with the cooldown fails, run still reports success, and warns that the job may run again.
func TestTimingRunWarnsWhenTheCooldownFails(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	gate := filepath.Join(t.TempDir(), "gate")
	r := startRun(t, s, "k", "--lease", "5s", "--try", "--cooldown", "1m", "--", "sh", "-c", `echo ready; while [ ! -e `+gate+` ]; do sleep 0.05; done`)
	r.AwaitStdout("ready")
	s.Kill()
	if err := os.WriteFile(gate, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if code := r.Wait(); code != 0 {
		t.Errorf("exit code %d, want 0", code)
	}
	r.AwaitLog("The job can run again")
}

// A waiting run reconnects after a restart of the server.
func TestWaitingRunSurvivesARestart(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	clitest.AcquireToken(t, s.Env(), "k", "--lease", "250s")
	r := startRun(t, s, "k", "--", "echo", "ran")
	s.AwaitWaiter()
	s.Kill()
	r.AwaitLog("connection refused") // printed after 5 s
	s.StartAndWait()                 // without the lock of the other holder
	if code := r.Wait(); code != 0 || r.Stdout() != "ran\n" {
		t.Errorf("exit code %d, %q", code, r.Stdout())
	}
}

func TestTimingRenewALockFromAcquire(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	token := clitest.AcquireToken(t, s.Env(), "k", "--lease", "4s")
	if r := clitest.Run(t, s.Env(), "renew", "k", token, "--lease", "250s"); r.Code != exitcode.OK || !strings.Contains(r.Stdout, `renewed "k" for 4m10s`) {
		t.Errorf("got %v", r)
	}
	time.Sleep(4500 * time.Millisecond)
	if r := clitest.Run(t, s.Env(), "acquire", "k", "--lease=30s", "--try"); r.Code != exitcode.Timeout {
		t.Errorf("got %v", r)
	}
	for args, want := range map[string]int{
		"k " + token + " --lease 251s": exitcode.Usage,
		"k 17":                         exitcode.NotCurrent,
		"another " + token:             exitcode.NotCurrent,
		"k " + token + " --json":       exitcode.OK,
	} {
		if r := clitest.Run(t, s.Env(), append([]string{"renew"}, strings.Fields(args)...)...); r.Code != want {
			t.Errorf("renew %s: want %d: %v", args, want, r)
		}
	}
}
