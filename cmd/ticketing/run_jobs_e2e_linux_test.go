//go:build e2e

package main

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

	"github.com/ticketing-io/ticketing/internal/jobs"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// recordedRuns returns the runs that "ticketing jobs" shows.
func (c *testCluster) recordedRuns(key string) []jobs.Run {
	var job jobs.Job
	testenv.Await(c.t, "the record of "+key, func() bool {
		return json.Unmarshal([]byte(c.operate(c.serving(), "jobs", key, "--json").stdout), &job) == nil
	})
	return job.Runs
}

func TestRunReportsOutcomesAndSucceedsOnce(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, 0)
	now := time.Now()
	for _, step := range []struct {
		zone, flags, script string
		code                int
		stderr              string
	}{
		{"Asia/Tokyo", "", "exit 143", 143, ""},
		{"Asia/Tokyo", "", "kill $$", 143, ""},
		{"Asia/Tokyo", "--timeout 100ms", "sleep 100", runTooLong, "timed out"},
		{"Europe/Berlin", "--try --cooldown 1m", "true", runError, "Asia/Tokyo"},
		{"Asia/Tokio", "", "true", runError, "unknown time zone"},
		{"Asia/Tokyo", fmt.Sprint("--scheduled-at @", now.Unix()+7200), "true", runError, "ahead of"},
		{"Asia/Tokyo", "--kill-after 100ms", "sleep 100 &", 0, "cut short"},
		{"Japan", "", "exit 9", 0, ""},
	} {
		args := strings.Fields(fmt.Sprintf("run k --once-per day --scheduled-at @%d %s -- sh -c", now.Unix()-2*86400, step.flags))
		r := programResult(t, c.env("TZ="+step.zone), append(args, step.script)...)
		if r.code != step.code || !strings.Contains(r.stderr, step.stderr) || step.stderr == "" && r.stderr != "" {
			t.Errorf("%+v: %v", step, r)
		}
	}
	var got []string
	for _, r := range c.recordedRuns("k") {
		if r.Token != "" {
			got = append(got, fmt.Sprint(r.Outcome, " ", r.Code))
		}
	}
	if want := []string{"failed 143", "signalled 15", "timed_out 0", "cut_short 0"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}

	env := c.env(fmt.Sprintf("TZ=Etc/GMT%+d", now.UTC().Hour()-12)) // where it is noon
	missing := programResult(t, env, "run", "daily", "--once-per", "day", "--minimum", "1h", "--", "/no/such/program")
	if runs := c.recordedRuns("daily"); missing.code != runNotStarted || len(runs) != 1 || runs[0].Code != runNotStarted {
		t.Errorf("a missing command: %v, %+v", missing, runs)
	}
	programResult(t, env, "run", "daily", "--once-per", "day", "--", "true")
	if r := programResult(t, env, "run", "daily", "--once-per", "minute", "--", "false"); r.code != 0 || !strings.Contains(r.stderr, "with the period 24h") {
		t.Errorf("a shortened period: %v", r)
	}

	c.acquire("taken", 250*time.Second)
	r := programResult(t, c.env("TZ=UTC"), "run", "taken", "--once-per", "2s", "--cooldown", "1m", "--", "true")
	if r.code != runHeld && r.code != runUnavailable || !strings.Contains(r.stderr, "the period ended") {
		t.Errorf("a waiter at the end of its period: %v", r)
	}
}

func TestCommandsNameADenial(t *testing.T) {
	t.Parallel()
	const token = "token-of-the-web-team"
	config, dir := writeFile(t, "ticketing.toml", ""), t.TempDir()
	s := startServer(t, "--config", config, "--data-dir", t.TempDir(), "--client-tokens-file", writeFile(t, "tokens", "web "+token+"\n"))
	tokenFile := writeFile(t, "token", token)
	long := startRun(t, s, "long", "--token-file", tokenFile, "--lease", "8s", "--", "sh", "-c", "echo ready; sleep 100")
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
	if lost, unrecorded := long.Wait(), short.Wait(); lost != runLost || unrecorded != 0 {
		t.Errorf("exit codes %d and %d", lost, unrecorded)
	}
	for line, code := range map[string]int{
		"run k --try --cooldown 1m -- true": runError, "acquire k": exitError, "renew k 1": exitError, "release k 1": exitError, "holder short": exitOK,
	} {
		if r := programResult(t, s.env(tokenEnv+"="+token), strings.Fields(line)...); r.code != code || code != exitOK && !strings.Contains(r.stderr, "denied") {
			t.Errorf("%s: %v", line, r)
		}
	}
}

func TestRunSharesALock(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	for _, flag := range []string{"--shared", "--slots=2"} {
		startRun(t, s, "k", flag, "--note="+flag, "--", "sh", "-c", "echo ready; sleep 100").AwaitStdout("ready")
	}
	if r := runResult(t, s, "k", "--shared", "--try", "--", "true"); r.code != runHeld {
		t.Errorf("a third holder: %v", r)
	}
	if r := ticketing(t, s.env(), "holder", "k"); !strings.Contains(r.stdout, `shared  note "--shared"`) || !strings.Contains(r.stdout, "slots 2") {
		t.Error(r)
	}
}

// One of the jobs loses its environment, as under sudo.
func TestNestedRunsShowTheirDeadlock(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, 0)
	dir := t.TempDir()
	const script = `touch "$1/$TICKETING_KEY"; until [ -e "$1/$2" ]; do sleep 0.1; done; "$0" run "$2" -- true`
	startRun(t, c, "a", "--", "sh", "-c", `[ "$TICKETING_HOLDING" = "$TICKETING_FENCE" ] || exit; `+script, thisTest, dir, "b")
	startRun(t, c, "b", "--", "sh", "-c", "unset TICKETING_HOLDING; "+script, thisTest, dir, "a")
	testenv.Await(t, "the deadlock", func() bool { return strings.Contains(c.operate(c.serving(), "status").stdout, "DEADLOCK") })
}

// Six machines start a job in each of 30 periods. A machine's skew shifts the moment at which its scheduler
// fires, and --scheduled-at is what its clock shows then.
func TestEachPeriodHasOneSuccessOrAReason(t *testing.T) {
	t.Parallel()
	const periods, length = 30, 2 * time.Second
	skews := [...]time.Duration{-900 * time.Millisecond, -20 * time.Millisecond, 0, 20 * time.Millisecond, 700 * time.Millisecond, 2500 * time.Millisecond}
	c := startCluster(t, 3, 0)
	env := c.env("TZ=UTC")
	fire := func(at time.Time, script string) result {
		return programResult(t, env, "run", "job", "--once-per", length.String(), "--scheduled-at", at.Format(time.RFC3339), "--", "sh", "-c", script)
	}
	// The record explains only the periods between its runs.
	bracket := func() { testenv.Await(t, "a success", func() bool { return fire(time.Now(), "true").code == 0 }) }
	bracket()
	first := time.Now().Truncate(length).Add(2 * length)
	startOf := func(p int) time.Time { return first.Add(time.Duration(p) * length) }

	var results [periods][len(skews)]result
	var record []jobs.Run // it keeps only recent runs, so the test collects them
	var machines sync.WaitGroup
	defer machines.Wait()
	var killed *testcluster.Node
	for p := range periods {
		time.Sleep(time.Until(startOf(p - 1)))
		record = append(record, c.recordedRuns("job")...)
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
			killed = c.serving()
			time.Sleep(time.Until(startOf(p).Add(skews[0] + 150*time.Millisecond)))
			killed.Kill()
		case 6:
			killed.Start()
		}
	}
	machines.Wait()
	bracket()
	record = append(record, c.recordedRuns("job")...)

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
func checkPeriod(t *testing.T, end time.Time, record []jobs.Run, results []result) bool {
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
	if success != "" && !slices.ContainsFunc(results, func(r result) bool { return r.stdout == success }) {
		t.Errorf("period until %v: no machine did the work of the success: %v", end, results)
	}
	for _, r := range results {
		if r.stderr == "" && (r.stdout != "" && r.stdout != success || r.code != 0 && r.code != 3) {
			t.Errorf("period until %v: unrecorded work or an error, without a message: %v", end, r)
		}
	}
	return success != ""
}

func TestAScheduledJobExplainsItsWaitOnATerminal(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	acquireToken(t, s.env(), "k", "--lease", "250s")
	onTerminal(t, s, "sh", "-c", "exec ticketing run k --wait 2m --cooldown 4m -- true").await(`still waiting for "k"`)
}

func TestJobsResetNamesACooldownThatContinues(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, 0)
	for key, cooling := range map[string]bool{"cooldown": true, "overdue": false} {
		if r := programResult(t, c.env(), "run", key, "--try", "--"+key, "1h", "--", "true"); r.code != exitOK {
			t.Fatal(r)
		}
		if r := c.operate(c.serving(), "jobs", "reset", key); r.code != exitOK || strings.Contains(r.stdout, "end-cooldown") != cooling {
			t.Errorf("%s: %v", key, r)
		}
	}
}
