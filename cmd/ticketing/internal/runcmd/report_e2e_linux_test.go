//go:build e2e

package runcmd

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// awaitJob waits until "ticketing jobs" shows a job in a certain way.
func awaitJob(c *clitest.Cluster, key, what string, right func(jobs.Job) bool) (job jobs.Job) {
	c.T.Helper()
	testenv.AwaitNoError(c.T, testenv.Patience, func() error {
		job = jobs.Job{}
		shown := c.Operate(c.Serving(), "jobs", key, "--json")
		if json.Unmarshal([]byte(shown.Stdout), &job) != nil || !right(job) {
			return fmt.Errorf("want %s, got %v", what, shown)
		}
		return nil
	})
	return job
}

func awaitOutcome(c *clitest.Cluster, key, outcome string) jobs.Job {
	c.T.Helper()
	return awaitJob(c, key, outcome, func(j jobs.Job) bool { return len(j.Runs) == 1 && j.Runs[0].Outcome == outcome })
}

// watchedJob is a watched run that exits with 3 when the test says so.
type watchedJob struct {
	*startedRun
	gate string
}

// asUnderCron returns a command of run with its own session, wherever the tests run.
func asUnderCron(s clitest.Service, args ...string) *exec.Cmd {
	cmd := clitest.Command(s.Env(), append([]string{"run"}, args...)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	return cmd
}

func startWatchedJob(t *testing.T, s clitest.Service, key string, flags ...string) watchedJob {
	gate := filepath.Join(t.TempDir(), "gate")
	clitest.NoErrors(t, syscall.Mkfifo(gate, 0o600))
	args := append([]string{key, "--watch-only"}, flags...)
	r := &startedRun{testcluster.Run(t, asUnderCron(s, append(args, "--", "sh", "-c", `echo began; read line <"$0"; exit 3`, gate)...)), t}
	r.AwaitStdout("began")
	return watchedJob{r, gate}
}

// end returns what run has printed.
func (j watchedJob) end() string {
	j.t.Helper()
	clitest.NoErrors(j.t, os.WriteFile(j.gate, []byte("\n"), 0o600))
	if code := j.Wait(); code != 3 {
		j.t.Fatalf("got exit code %d: %s", code, j.Log())
	}
	return j.Log()
}

func wantOneLine(t *testing.T, stderr, text string) {
	t.Helper()
	if strings.Count(stderr, "\n") != 1 || !strings.Contains(stderr, text) {
		t.Errorf("got %q, want one line with %q", stderr, text)
	}
}

func TestTimingTroubleCostsAWatchedJobOneLine(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	m := newCronMachine(c)
	m.runs("paused", "--once-per=week", daysAgo(30, 0))
	c.MustOperate(c.Serving(), "jobs", "pause", "paused", "--for=1h", "--reason=migration")
	m.runs("done", "--schedule=@daily", daysAgo(1, 0))
	hanging := filepath.Join(t.TempDir(), "client.json")
	clitest.NoErrors(t, syscall.Mkfifo(hanging, 0o600))

	yesterday := "--scheduled-at=" + daysAgo(1, 0).Format(time.RFC3339)
	for _, trouble := range []struct{ key, flags, line string }{
		{"paused", "--once-per=week", `"migration". It ran anyway`},
		{"done", "--schedule=@daily, " + yesterday, "succeeded for this period"},
		{"typo", "--schedule=61 * * * *", "recorded without its schedule"},
		{"future", "--schedule=@daily, --scheduled-at=@4000000000", "completes no period"},
		{"zone", "--schedule=@daily, --zone=Mars/Olympus", "no flag of run had an effect"},
		{"flag", "--schedul=@daily", "no flag of run had an effect"},
		{"a key", "--try", "is not recorded"},
		{"file", "--client-file=/dev/null/client.json", "is not recorded"},
		{"hanging", "--client-file=" + hanging, "is not recorded"},
		{"token", "--token=wrong", "is not recorded"},
	} {
		r := m.start(trouble.key, "--watch-only, "+trouble.flags, startsNow)
		if r.Code != 0 || r.Stdout != "ran\n" {
			t.Fatalf("%s: got %v", trouble.key, r)
		}
		wantOneLine(t, r.Stderr, trouble.line)
	}
	awaitJob(c, "typo", "a success", func(j jobs.Job) bool { return j.State == jobs.Succeeded && j.Schedule == nil })
}

func TestRemovingWatchOnlyTurnsTheLockOnAndKeepsTheRecord(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	m, day := newCronMachine(c), daysAgo(2, 0)
	at := "--scheduled-at=" + day.Format(time.RFC3339)
	wantSilence(t, watchTrue(t, c, "k", "--try", "--schedule=@daily", "--zone=UTC", at))
	awaitOutcome(c, "k", "succeeded")
	m.skips("k", "--try, --schedule=@daily", day)
	m.runs("k", "--try, --schedule=@daily", day.AddDate(0, 0, 1))
	awaitJob(c, "k", "both runs", func(j jobs.Job) bool { return j.Runs[0].Watched && !j.LastRun.Watched && !j.Watched })
}

func TestAWatchedRunIsRecordedOnceAcrossAChangeOfLeader(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 3, 0)
	run := startWatchedJob(t, c, "k")
	before := awaitOutcome(c, "k", jobs.OutcomeRunning).Runs[0]
	c.Serving().Kill()
	awaitOutcome(c, "k", jobs.OutcomeRunning)
	run.end()
	if after := awaitOutcome(c, "k", "failed").Runs[0]; after.Token != before.Token || !after.Start.Equal(before.Start) {
		t.Errorf("got %+v, then %+v", before, after)
	}
}
