//go:build e2e

package runcmd

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// sinceYesterday is a weekly schedule. It is chosen once, so that midnight doesn't change it between two runs of a job.
var sinceYesterday = fmt.Sprintf("0 0 * * %d", (time.Now().UTC().Weekday()+6)%7)

// weekly returns the arguments for a job whose period lasts at least another day.
func weekly(key string, more ...string) []string {
	return append([]string{key, "--schedule", sinceYesterday, "--zone", "UTC", "--late-after", "7d"}, more...)
}

// startWaiter starts another host's run, and returns when that waits for the lock.
func startWaiter(c *clitest.Cluster, key string) *startedRun {
	c.T.Helper()
	waiter := startRun(c.T, c, weekly(key, "--", "echo", "repeated")...)
	testenv.Await(c.T, "the waiter", func() bool {
		return strings.Contains(c.Operate(c.Serving(), "locks", "show", key, "--json").Stdout, fmt.Sprintf("echo[%d]", waiter.PID()))
	})
	return waiter
}

func wantNoTakeover(t *testing.T, r clitest.Result, text string) {
	t.Helper()
	if r.Code != exitcode.RunError || r.Stdout != "" || !strings.Contains(r.Stderr, text) {
		t.Errorf("got %v, want a refusal with %q", r, text)
	}
}

func (r *startedRun) result() clitest.Result {
	return clitest.Result{Code: r.Wait(), Stdout: r.Stdout(), Stderr: r.Log()}
}

// fakeSSH returns a program named ssh that runs its last argument.
func fakeSSH(t *testing.T) string {
	path := filepath.Join(t.TempDir(), "ssh")
	clitest.NoErrors(t, os.Symlink("/bin/sh", path))
	return path
}

func TestAnUploadInTheBackgroundFinishesUnderTheLock(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	gate := filepath.Join(t.TempDir(), "gate")
	clitest.NoErrors(t, syscall.Mkfifo(gate, 0o600))
	const script = `setsid -w sh -c 'sleep 60 & echo daemon=$!'; cat "$0" &`
	r := startRun(t, c, weekly("k", "--", "sh", "-c", script, gate)...)
	defer syscall.Kill(r.announced("daemon"), syscall.SIGKILL)
	r.AwaitLog("the command has ended; waiting for cat[")
	clitest.WantHeld(t, c, "k")
	clitest.NoErrors(t, os.WriteFile(gate, []byte("uploaded\n"), 0o600))
	if got := r.result(); got.Code != 0 || !strings.Contains(got.Stdout, "uploaded") || !strings.Contains(got.Stderr, "without the lock: sleep[") {
		t.Errorf("got %v", got)
	}
	awaitOutcome(c, "k", "succeeded")
}

func TestTimingAForgottenChildEndsAtTheLimitAndTheRunIsNotRepeated(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	r := runResult(t, c, weekly("k", "--timeout", "3s", "--", "sh", "-c", "tail -f /dev/null &")...)
	if r.Code != exitcode.RunTooLong || !strings.Contains(r.Stderr, "tail[") {
		t.Errorf("got %v", r)
	}
	wantNoTakeover(t, runResult(t, c, weekly("k", "--", "echo", "repeated")...), "child processes had to be stopped")
	awaitJob(c, "k", "an incident", func(j jobs.Job) bool { return j.State == jobs.Failing && j.Alerting })
}

// socketsOf counts the open sockets of a process.
func socketsOf(pid int) (n int) {
	descriptors, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid)) // the pattern is valid
	for _, path := range descriptors {
		target, _ := os.Readlink(path) // it may have been closed
		if strings.HasPrefix(target, "socket:") {
			n++
		}
	}
	return n
}

func TestAJobThatEndsDuringARebootIsNotRepeated(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	gate := filepath.Join(t.TempDir(), "gate")
	clitest.NoErrors(t, syscall.Mkfifo(gate, 0o600))
	job := asUnderCron(c, weekly("k", "--", "sh", "-c", `echo began; cat "$0"`, gate)...)
	first := &startedRun{testcluster.Run(t, job), t}
	first.AwaitStdout("began")
	waiter := startWaiter(c, "k")
	server := c.Serving()
	server.Kill()
	clitest.NoErrors(t, os.WriteFile(gate, nil, 0o600))
	// A signal can count against the job until run has closed its socket to the guard. One unconnected socket stays.
	testenv.Await(t, "run to see the end of the job", func() bool { return socketsOf(first.PID()) <= 1 })

	first.Signal(syscall.SIGTERM) // instead of a wait for handOverTime
	if r := first.result(); r.Code != 0 || !strings.Contains(r.Stderr, errHandedOver.Error()) {
		t.Errorf("the first host: %v", r)
	}
	server.Start()
	if r := waiter.result(); r.Code != 0 || r.Stdout != "" {
		t.Errorf("the waiting host: %v", r)
	}
	awaitOutcome(c, "k", "succeeded")
}

func TestTimingNoHostTakesOverWorkBehindSSH(t *testing.T) {
	t.Parallel()
	const mayRun = "may still be running"
	c, ssh := clitest.StartCluster(t, 3, 0), fakeSSH(t)
	if r := runResult(t, c, weekly("k", "--", ssh, "-c", "exit 255")...); r.Code != 255 || r.Stderr != "" {
		t.Errorf("an ordinary failure: %v", r)
	}
	first := startRun(t, c, weekly("k", "--timeout", "4s", "--", ssh, "-c", "echo began; exec sleep 100")...)
	first.AwaitStdout("began")
	waiter := startRun(t, c, weekly("k", "--", "echo", "repeated")...)
	if r := first.result(); r.Code != exitcode.RunTooLong || !strings.Contains(r.Stderr, mayRun) {
		t.Errorf("the first host: %v", r)
	}
	wantNoTakeover(t, waiter.result(), mayRun)
	awaitJob(c, "k", "an incident", func(j jobs.Job) bool {
		return j.Alerting && j.LastRun.Outcome == "timed_out" && strings.Contains(j.Text, mayRun)
	})

	c.Serving().Kill()
	wantNoTakeover(t, runResult(t, c, weekly("k", "--", "echo", "repeated")...), mayRun)
	if r := runResult(t, c, weekly("k", "--again", "--", "echo", "repeated")...); r.Code != 0 || r.Stdout != "repeated\n" {
		t.Errorf("--again: %v", r)
	}
}

func TestNoHostTakesOverFromSSHAfterAnAdminsRelease(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	first := startRun(t, c, weekly("k", "--", fakeSSH(t), "-c", "echo token=$TICKETING_FENCE; exec sleep 100")...)
	token := fmt.Sprint(first.announced("token"))
	waiter := startRun(t, c, weekly("k", "--", "echo", "repeated")...)
	c.MustOperate(c.Serving(), "locks", "release", "k", "--token", token)
	wantNoTakeover(t, waiter.result(), "may still be running")
}

func TestADroppedRunEndsWithoutItsCommand(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	c.Acquire("k", time.Minute)
	waiter := startWaiter(c, "k")
	var key struct{ Queue []struct{ ID string } }
	if err := json.Unmarshal([]byte(c.Operate(c.Serving(), "locks", "show", "k", "--json").Stdout), &key); err != nil {
		t.Fatal(err)
	}
	c.MustOperate(c.Serving(), "locks", "drop-waiter", "k", key.Queue[0].ID)
	r := waiter.result()
	if r.Code != exitcode.RunError || r.Stdout != "" || !strings.Contains(r.Stderr, "an admin removed this request") {
		t.Errorf("the dropped run: %v", r)
	}
}

func TestAStandbyTakesOverFromSSHButStopSaysThatTheWorkMayGoOn(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	first := startRun(t, c, "k", "--", fakeSSH(t), "-c", "echo began; exec sleep 100")
	first.AwaitStdout("began")
	standby := startRun(t, c, "k", "--", "echo", "took over")
	stop := c.Operate(c.Serving(), "locks", "stop", "k", "--reason", "test")
	if stop.Code != exitcode.Degraded || !strings.Contains(stop.Stdout, "may still be running") {
		t.Errorf("got %v", stop)
	}
	standby.AwaitStdout("took over")
}

func TestAMistypedCommandKeepsItsPasswordFromTheServer(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	for i, word := range []string{"mysqldump -pSECRET db", "PASSWORD=SECRET"} {
		key := fmt.Sprint("k", i)
		runResult(t, c, weekly(key, "--keep-output", "--", word, "prog")...)
		awaitOutcome(c, key, "failed")
		if shown := c.Operate(c.Serving(), "jobs", key); !strings.Contains(shown.Stdout, "run[") || strings.Contains(shown.Stdout, "SECRET") {
			t.Errorf("got %v", shown)
		}
	}
}
