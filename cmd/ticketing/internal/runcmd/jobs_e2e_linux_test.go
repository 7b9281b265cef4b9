//go:build e2e

package runcmd

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// recordedRuns returns the runs that "ticketing jobs" shows.
func recordedRuns(c *clitest.Cluster, key string) []jobs.Run {
	var job jobs.Job
	testenv.Await(c.T, "the record of "+key, func() bool {
		return json.Unmarshal([]byte(c.Operate(c.Serving(), "jobs", key, "--json").Stdout), &job) == nil
	})
	return job.Runs
}

func TestRunReportsOutcomesAndSucceedsOnce(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	now := time.Now()
	for _, step := range []struct {
		zone, flags, script string
		code                int
		stderr              string
	}{
		{"Asia/Tokyo", "", "exit 143", 143, ""},
		{"Asia/Tokyo", "", "kill $$", 143, ""},
		{"Asia/Tokyo", "--timeout 100ms", "sleep 100", exitcode.RunTooLong, "timed out"},
		{"Europe/Berlin", "--try --cooldown 1m", "true", exitcode.RunError, "Asia/Tokyo"},
		{"Asia/Tokio", "", "true", exitcode.RunError, "unknown time zone"},
		{"Asia/Tokyo", fmt.Sprint("--scheduled-at @", now.Unix()+7200), "true", exitcode.RunError, "ahead of"},
		{"Asia/Tokyo", "--kill-after 100ms", "sleep 100 &", 0, "cut short"},
		{"Japan", "", "exit 9", 0, ""},
	} {
		args := strings.Fields(fmt.Sprintf("run k --once-per day --scheduled-at @%d %s -- sh -c", now.Unix()-2*86400, step.flags))
		r := clitest.Run(t, c.Env("TZ="+step.zone), append(args, step.script)...)
		if r.Code != step.code || !strings.Contains(r.Stderr, step.stderr) || step.stderr == "" && r.Stderr != "" {
			t.Errorf("%+v: %v", step, r)
		}
	}
	var got []string
	for _, r := range recordedRuns(c, "k") {
		if r.Token != "" {
			got = append(got, fmt.Sprint(r.Outcome, " ", r.Code))
		}
	}
	if want := []string{"failed 143", "signalled 15", "timed_out 0", "cut_short 0"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}

	env := c.Env(fmt.Sprintf("TZ=Etc/GMT%+d", now.UTC().Hour()-12)) // where it is noon
	missing := clitest.Run(t, env, "run", "daily", "--once-per", "day", "--minimum", "1h", "--", "/no/such/program")
	if runs := recordedRuns(c, "daily"); missing.Code != exitcode.RunNotStarted || len(runs) != 1 || runs[0].Code != exitcode.RunNotStarted {
		t.Errorf("a missing command: %v, %+v", missing, runs)
	}
	clitest.Run(t, env, "run", "daily", "--once-per", "day", "--", "true")
	if r := clitest.Run(t, env, "run", "daily", "--once-per", "minute", "--", "false"); r.Code != 0 || !strings.Contains(r.Stderr, "with the period 24h") {
		t.Errorf("a shortened period: %v", r)
	}

	c.Acquire("taken", 250*time.Second)
	r := clitest.Run(t, c.Env("TZ=UTC"), "run", "taken", "--once-per", "2s", "--cooldown", "1m", "--", "true")
	if r.Code != exitcode.RunHeld && r.Code != exitcode.RunUnavailable || !strings.Contains(r.Stderr, "the period ended") {
		t.Errorf("a waiter at the end of its period: %v", r)
	}
}

func TestCommandsNameADenial(t *testing.T) {
	t.Parallel()
	const token = "token-of-the-web-team"
	config, dir := clitest.WriteFile(t, "ticketing.toml", ""), t.TempDir()
	s := clitest.StartServer(t, "--config", config, "--data-dir", t.TempDir(), "--client-tokens-file", clitest.WriteFile(t, "tokens", "web "+token+"\n"))
	tokenFile := clitest.WriteFile(t, "token", token)
	long := startRun(t, s, "long", "--token-file", tokenFile, "--", "sh", "-c", "echo ready; sleep 100")
	short := startRun(t, s, "short", "--token-file", tokenFile, "--lease", "250s", "--overdue", "1h", "--",
		"sh", "-c", `echo ready; while [ -e "$0" ]; do sleep 0.1; done`, dir)
	long.AwaitStdout("ready")
	short.AwaitStdout("ready")
	if err := os.WriteFile(config, []byte("[[namespace]]\nprefix = ''\nobservers = ['web']\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	s.Signal(syscall.SIGHUP)
	long.AwaitLog("was lost: renew")
	if err := os.Remove(dir); err != nil {
		t.Fatal(err)
	}
	short.AwaitLog("may run again")
	if lost, unrecorded := long.Wait(), short.Wait(); lost != exitcode.RunLost || unrecorded != 0 {
		t.Errorf("exit codes %d and %d", lost, unrecorded)
	}
	for line, code := range map[string]int{
		"run k --try --cooldown 1m -- true": exitcode.RunError, "acquire k --lease 30s": exitcode.Error, "renew k 1": exitcode.Error, "release k 1": exitcode.Error, "holder short": exitcode.OK,
	} {
		if r := clitest.Run(t, s.Env(cli.TokenEnv+"="+token), strings.Fields(line)...); r.Code != code || code != exitcode.OK && !strings.Contains(r.Stderr, "denied") {
			t.Errorf("%s: %v", line, r)
		}
	}
}

func TestRunSharesALock(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	for _, flag := range []string{"--shared", "--slots=2"} {
		startRun(t, s, "k", flag, "--note="+flag, "--", "sh", "-c", "echo ready; sleep 100").AwaitStdout("ready")
	}
	if r := runResult(t, s, "k", "--shared", "--try", "--", "true"); r.Code != exitcode.RunHeld {
		t.Errorf("a third holder: %v", r)
	}
	if r := clitest.Run(t, s.Env(), "holder", "k"); !strings.Contains(r.Stdout, `shared  note "--shared"`) || !strings.Contains(r.Stdout, "slots 2") {
		t.Error(r)
	}
}

// One of the jobs loses its environment, as under sudo.
func TestNestedRunsShowTheirDeadlock(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	dir := t.TempDir()
	const script = `touch "$1/$TICKETING_KEY"; until [ -e "$1/$2" ]; do sleep 0.1; done; "$0" run "$2" -- true`
	startRun(t, c, "a", "--", "sh", "-c", `[ "$TICKETING_HOLDING" = "$TICKETING_FENCE" ] || exit; `+script, clitest.Binary, dir, "b")
	startRun(t, c, "b", "--", "sh", "-c", "unset TICKETING_HOLDING; "+script, clitest.Binary, dir, "a")
	testenv.Await(t, "the deadlock", func() bool { return strings.Contains(c.Operate(c.Serving(), "status").Stdout, "DEADLOCK") })
}

// Six machines start a job in each of 30 periods. A machine's skew shifts the moment at which its scheduler
// fires, and --scheduled-at is what its clock shows then.
func TestEachPeriodHasOneSuccessOrAReason(t *testing.T) {
	t.Parallel()
	const periods, length = 30, 2 * time.Second
	skews := [...]time.Duration{-900 * time.Millisecond, -20 * time.Millisecond, 0, 20 * time.Millisecond, 700 * time.Millisecond, 2500 * time.Millisecond}
	c := clitest.StartCluster(t, 3, 0)
	env := c.Env("TZ=UTC")
	fire := func(at time.Time, script string) clitest.Result {
		return clitest.Run(t, env, "run", "job", "--once-per", length.String(), "--scheduled-at", at.Format(time.RFC3339), "--", "sh", "-c", script)
	}
	// The record explains only the periods between its runs.
	bracket := func() { testenv.Await(t, "a success", func() bool { return fire(time.Now(), "true").Code == 0 }) }
	bracket()
	first := time.Now().Truncate(length).Add(2 * length)
	startOf := func(p int) time.Time { return first.Add(time.Duration(p) * length) }

	var results [periods][len(skews)]clitest.Result
	var record []jobs.Run // it keeps only recent runs, so the test collects them
	var machines sync.WaitGroup
	defer machines.Wait()
	var killed *testcluster.Node
	for p := range periods {
		time.Sleep(time.Until(startOf(p - 1)))
		record = append(record, recordedRuns(c, "job")...)
		for m, skew := range skews {
			script := "sleep 0.2; printf $TICKETING_FENCE"
			switch {
			case p == 10, p%4 == 1 && m < 2:
				script = "exit 3"
			case p == 17: // outlasts the next period
				script = "sleep 5; " + script
			}
			machines.Go(func() {
				time.Sleep(time.Until(startOf(p).Add(skew)))
				results[p][m] = fire(startOf(p), script)
			})
		}
		switch p % 10 {
		case 4: // while the first machine works
			killed = c.Serving()
			time.Sleep(time.Until(startOf(p).Add(skews[0] + 150*time.Millisecond)))
			killed.Kill()
		case 6:
			killed.Start()
		}
	}
	machines.Wait()
	bracket()
	record = append(record, recordedRuns(c, "job")...)

	succeeded := 0
	for p := range periods {
		if checkPeriod(t, startOf(p+1), record, results[p][:]) {
			succeeded++
		}
	}
	if t.Logf("%d of %d periods have a success", succeeded, periods); succeeded == 0 || succeeded == periods {
		t.Error("want successes, but none in the period in which all jobs fail")
	}
}

// checkPeriod compares the record of a period with what its machines did, and reports whether it has a success.
func checkPeriod(t *testing.T, end time.Time, record []jobs.Run, results []clitest.Result) bool {
	outcomes := map[string]string{} // by token, which is empty if nothing ran
	success := ""
	for _, r := range record {
		covers := r.PeriodEnd.Equal(end) || r.Outcome == "not_asked" && end.After(r.Start) && !end.After(r.End)
		if !covers || r.Outcome == "running" || r.Outcome == "waiting" {
			continue
		}
		if outcomes[r.Token] = r.Outcome; r.Outcome == "succeeded" {
			if success != "" && success != r.Token {
				t.Errorf("period until %v: two successes", end)
			}
			success = r.Token
		}
	}
	if t.Logf("period until %s: %v", end.Format(time.TimeOnly), outcomes); len(outcomes) == 0 {
		t.Errorf("period until %v: neither a success nor a reason: %v", end, results)
	}
	if success != "" && !slices.ContainsFunc(results, func(r clitest.Result) bool { return r.Stdout == success }) {
		t.Errorf("period until %v: no machine did the work of the success: %v", end, results)
	}
	for _, r := range results {
		if r.Stderr == "" && (r.Stdout != "" && r.Stdout != success || r.Code != 0 && r.Code != 3) {
			t.Errorf("period until %v: unrecorded work or an error, without a message: %v", end, r)
		}
	}
	return success != ""
}

func TestAScheduledJobExplainsItsWaitOnATerminal(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	clitest.AcquireToken(t, s.Env(), "k", "--lease", "250s")
	onTerminal(t, s, "sh", "-c", "exec ticketing run k --wait 2m --cooldown 4m -- true").await(`still waiting for "k"`)
}

func TestJobsResetNamesACooldownThatContinues(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	for key, cooling := range map[string]bool{"cooldown": true, "overdue": false} {
		if r := clitest.Run(t, c.Env(), "run", key, "--try", "--"+key, "1h", "--", "true"); r.Code != exitcode.OK {
			t.Fatal(r)
		}
		if r := c.Operate(c.Serving(), "jobs", "reset", key); r.Code != exitcode.OK || strings.Contains(r.Stdout, "end-cooldown") != cooling {
			t.Errorf("%s: %v", key, r)
		}
	}
}
