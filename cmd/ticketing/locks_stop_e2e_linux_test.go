//go:build e2e

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// wantPrinted checks the exit code of a command, and parts of what it has printed.
func wantPrinted(t *testing.T, r result, code int, parts ...string) {
	t.Helper()
	if r.code != code {
		t.Fatalf("want the exit code %d, got %v", code, r)
	}
	for _, part := range parts {
		if !strings.Contains(r.stdout+r.stderr, part) {
			t.Errorf("the output lacks %q: %v", part, r)
		}
	}
}

func TestAnOperatorPausesAndResumesAPrefix(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, 0)
	operate := func(line string) result { return c.operate(c.Nodes[0], strings.Fields(line)...) }
	ran := func() (keys string) {
		for _, key := range []string{"db/a", "db/b", "old-db/a"} {
			keys += programResult(t, c.env(), "run", key, "--overdue", "1h", "--", "echo", key).stdout
		}
		return keys
	}
	all := ran()

	wantPrinted(t, operate("jobs pause --prefix db/ --for 1h --reason migration"), exitOK, `paused "db/a" until`, `paused "db/b" until`)
	if got := ran(); got != "old-db/a\n" {
		t.Errorf("during the pause, these jobs ran: %q", got)
	}
	wantPrinted(t, operate("jobs resume --prefix db/"), exitOK, `resumed "db/a"`, `resumed "db/b"`, "migration")
	if got := ran(); got != all {
		t.Errorf("after the pause, these jobs ran: %q", got)
	}
}

func TestAnOperatorStopsPausesAndResumesAHungJob(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, 0)
	operate := func(args ...string) result { return c.operate(c.Nodes[0], args...) }
	awaitJob := func(text string) {
		t.Helper()
		testenv.Await(t, text, func() bool { return strings.Contains(operate("jobs", "report").stdout, text) })
	}
	env := c.env(fmt.Sprintf("TZ=Etc/GMT%+d", time.Now().UTC().Hour()-12)) // where it is noon
	job := func(script string, flags ...string) []string {
		args := strings.Fields("run report --once-per day --keep-output --warn-after 1s")
		return append(append(args, flags...), "--", "sh", "-c", script)
	}

	wantPrinted(t, programResult(t, env, job(`printf '\033[31mno such table\n' >&2; exit 3`)...), 3)
	awaitJob(`| no such table`)
	wantPrinted(t, programResult(t, env, "run", "report", "--", "true"), exitOK)
	awaitJob("it lacked the job's flags")
	wantPrinted(t, operate("status"), exitOK, "healthy: locks are granted, but 1 job needs attention (1 failing)")

	cleanedUp := filepath.Join(t.TempDir(), "cleaned-up")
	hung := testcluster.Run(t, programCommand(env, job("trap 'sleep 0.3; touch "+cleanedUp+"; exit 1' TERM; echo ready; while :; do sleep 0.1; done")...))
	hung.AwaitStdout("ready")
	awaitJob("FAILING (still running for")
	wantPrinted(t, operate("jobs", "report"), exitOK, "locks stop", "slow after")

	stop := operate("locks", "stop", "report", "--pause", "2h", "--reason", "it hangs", "--wait", "1m")
	wantPrinted(t, stop, exitOK, "the work has ended", "the job is paused until")
	if _, err := os.Stat(cleanedUp); err != nil {
		t.Errorf("the command returned before the work had ended: %v", err)
	}
	hung.Wait()

	if skipped := programResult(t, env, job("echo it ran")...); skipped.stdout != "" || !strings.Contains(skipped.stderr, "it hangs") {
		t.Errorf("a run during the pause: %v", skipped)
	}
	wantPrinted(t, operate("status", "--strict"), exitOK, "1 paused")
	wantPrinted(t, operate("locks", "show", "report"), exitOK, "paused", "it hangs")
	wantPrinted(t, operate("locks", "stop", "report"), exitRefused, "is not held")
	wantPrinted(t, operate("jobs", "pause", "report", "--for", "3h", "--reason", "repairs"), exitOK, "ticketing jobs resume report")
	wantPrinted(t, operate("jobs", "report"), exitOK, "(repairs)", "jobs resume report", "stopped by")

	wantPrinted(t, operate("jobs", "resume", "report"), exitOK, "--scheduled-at")
	wantPrinted(t, operate("status", "--strict"), exitDegraded)
	wantPrinted(t, programResult(t, env, job("true")...), exitOK)
	wantPrinted(t, operate("status", "--strict"), exitOK)

	c.acquire("plain", longestLease)
	wantPrinted(t, operate("locks", "stop", "plain"), exitRefused, "can't be asked", "locks release --token")
}

func TestAnOperatorStopsWatchedRunsThatOverlap(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, 0)
	operate := func(args ...string) result { return c.operate(c.Nodes[0], args...) }
	awaitJob := func(text string) {
		t.Helper()
		testenv.Await(t, text, func() bool { return strings.Contains(operate("jobs", "report").stdout, text) })
	}
	dir := t.TempDir()
	start := func(name string) *testcluster.Process {
		script := "trap 'sleep 0.3; touch " + filepath.Join(dir, name) + "; echo cleaned up; exit 1' TERM; echo ready; while :; do sleep 0.1; done"
		p := testcluster.Run(t, programCommand(c.env(), "run", "report", "--watch-only", "--keep-output", "--", "sh", "-c", script))
		p.AwaitStdout("ready")
		return p
	}
	first, second := start("first"), start("second")
	awaitJob("2 runs at once")

	wantPrinted(t, operate("locks", "stop", "report"), exitRefused, "2 runs of", "--token")
	stop := operate("locks", "stop", "report", "--client", fmt.Sprintf("[%d]", first.PID()), "--pause", "2h", "--reason", "it hangs", "--wait", "1m")
	wantPrinted(t, stop, exitOK, "the work has ended", "held no lock", "the job is paused until", "it still runs", "other runs are in progress")
	if _, err := os.Stat(filepath.Join(dir, "first")); err != nil {
		t.Errorf("the command returned before the work had ended: %v", err)
	}
	first.Wait()
	wantPrinted(t, operate("jobs", "report"), exitOK, "only watched", "so it still runs", "stopped by", "| cleaned up", "running")

	wantPrinted(t, operate("locks", "stop", "report", "--json", "--wait", "1m"), exitOK, `"watched":true`, `"end":"interrupted"`)
	second.Wait()
	wantPrinted(t, operate("locks", "stop", "report"), exitRefused, "no run of", "only watched")
	wantPrinted(t, operate("history"), exitOK, "it hangs")
}
