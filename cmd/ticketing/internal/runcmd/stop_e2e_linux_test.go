//go:build e2e

package runcmd

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// stopJob asks the holder of a key to stop.
func stopJob(c *clitest.Cluster, key string, token int) {
	c.MustOperate(c.Serving(), "locks", "stop", key, "--token", fmt.Sprint(token), "--wait", "0s", "--reason", "it hangs")
}

// The first renewal of this lease comes after 18 s at the earliest, so only the watch can be faster than noticeTime.
// The client's tests check the promised 2 s in fake time.
const rareRenewals, noticeTime = "--lease=250s", 15 * time.Second

func TestAStopSurvivesAFailOverAndCopiesNeverOverlap(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 3, 0)
	dir := t.TempDir()
	log, finish := filepath.Join(dir, "log"), filepath.Join(dir, "finish")
	const script = `trap 'echo cleaning; until [ -e "$1" ]; do sleep 0.05; done; echo ended >>"$0"; exit 0' TERM
echo token=$TICKETING_FENCE; sleep 600 & wait`
	first := startRun(t, c, "k", rareRenewals, "--overdue", "1h", "--kill-after", "5m", "--", "sh", "-c", script, log, finish)
	token := first.announced("token")
	second := startRun(t, c, "k", "--overdue", "1h", "--", "sh", "-c", `echo started >>"$0"`, log)

	c.Serving().Kill()
	stopJob(c, "k", token)
	asked := time.Now()
	first.AwaitStdout("cleaning")
	took := time.Since(asked)
	t.Logf("TERM arrived %s after the stop", took)
	if took > noticeTime {
		t.Errorf("TERM arrived after %s", took)
	}
	first.AwaitLog(`asked "k" to stop: "it hangs"`)

	testenv.Await(t, "the second copy in the queue", func() bool {
		return strings.Contains(c.Operate(c.Serving(), "locks", "show", "k").Stdout, fmt.Sprintf("sh[%d]", second.PID()))
	})
	if err := os.WriteFile(finish, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	codes := [2]int{first.Wait(), second.Wait()}
	order, _ := os.ReadFile(log)
	if codes != [2]int{exitcode.RunTooLong, 0} || string(order) != "ended\nstarted\n" {
		t.Errorf("exit codes %v, order %q", codes, order)
	}
	if run := recordedRuns(c, "k")[0]; run.Outcome != "interrupted" || run.Stopped == nil {
		t.Errorf("got the run %+v", run)
	}
}

func TestOperatorsEndAJob(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	for _, test := range []struct {
		key, flag, onTerm string
		code              int
		stderr, outcome   string
	}{
		{"deaf", "--kill-after=100ms", "", exitcode.RunTooLong, "stopped by an admin", "interrupted"},
		{"finishing", "--finishes-on-term", "exit 0", 0, "to stop", "succeeded"},
		{"failing", "--finishes-on-term", "exit 3", exitcode.RunTooLong, "stopped by an admin", "interrupted"},
		{"released", "--kill-after=5m", "", exitcode.RunLost, "was lost: an admin released the lock", ""},
	} {
		t.Run(test.key, func(t *testing.T) {
			t.Parallel()
			r := startRun(t, c, test.key, rareRenewals, "--overdue", "1h", test.flag, "--",
				"sh", "-c", `trap "$0" TERM; echo pid=$$; echo token=$TICKETING_FENCE; sleep 600 & wait`, test.onTerm)
			pid, token := r.announced("pid"), r.announced("token")
			if test.code == exitcode.RunLost {
				c.MustOperate(c.Serving(), "locks", "release", test.key, "--token", fmt.Sprint(token), "--reason", "it hangs")
			} else {
				stopJob(c, test.key, token)
			}
			asked := time.Now()
			if code := r.Wait(); code != test.code || time.Since(asked) > noticeTime {
				t.Errorf("exit code %d after %s, want %d", code, time.Since(asked), test.code)
			}
			wantGone(t, "after run", pid)
			r.AwaitLog(test.stderr)
			if run := recordedRuns(c, test.key)[0]; test.outcome != "" && string(run.Outcome) != test.outcome {
				t.Errorf("got the run %+v", run)
			}
		})
	}
}

func TestRunSkipsAPausedJob(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	run := func(flags, command string) clitest.Result {
		return clitest.Run(t, c.Env("TZ=UTC"), strings.Fields("run k "+flags+" -- "+command)...)
	}
	run("--schedule @daily", "false")
	c.MustOperate(c.Serving(), "jobs", "pause", "k", "--for", "2h", "--reason", "migration")
	for flags, code := range map[string]int{
		"--schedule @daily": 0, "--try --cooldown 1m": 0, "--schedule @daily --again": exitcode.RunHeld, "--overdue 1h": exitcode.RunHeld, "": exitcode.RunHeld,
	} {
		r := run(flags, "echo ran")
		named := strings.Contains(r.Stderr, `paused "k" until 2`) && strings.Contains(r.Stderr, `"migration"`)
		if r.Code != code || r.Stdout != "" || !named || strings.Count(r.Stderr, "\n") != 1 {
			t.Errorf("%s: got %v, want the exit code %d", flags, r, code)
		}
	}
	c.MustOperate(c.Serving(), "jobs", "resume", "k")
	if r := run("--schedule @daily --warn-after 90s --alert-after 3", "echo ran"); r.Code != 0 || r.Stdout != "ran\n" {
		t.Errorf("after the pause: %v", r)
	}
	record := c.Operate(c.Serving(), "jobs", "k", "--json").Stdout
	if !strings.Contains(record, `"warn_after_ms":90000`) || !strings.Contains(record, `"alert_after":3`) {
		t.Errorf("the record lacks the alert settings: %s", record)
	}
}
