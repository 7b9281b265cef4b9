//go:build e2e

package runcmd

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// The rules have their tests in core/service. These show that run tells the server what they need, and what it prints.

func TestEachNeedlessStartPrintsALineAndTwoPeriodsAreAConflict(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	m, first := newCronMachine(c), time.Now().UTC().Add(-90*time.Minute).Truncate(time.Minute)
	job := fmt.Sprintf("--schedule=%d * * * *", first.Minute())
	retry := job + ", --late-after=1h"
	for _, tick := range []time.Time{first, first.Add(time.Hour)} {
		m.runs("k", job, tick)
		m.runs("retry", retry, tick)
		time.Sleep(lock.NeedlessAfter)
		m.skips("k", job, tick.Add(time.Minute), "this host has started it again", "crontab check")
		m.skips("retry", retry, tick.Add(10*time.Minute))
	}
	awaitJob(c, "k", "a conflict", func(j jobs.Job) bool { return j.State == jobs.Conflict && strings.Contains(j.Text, "more often") })
	awaitJob(c, "retry", "no alert", func(j jobs.Job) bool { return j.State == jobs.Succeeded })
}

func TestARepeatedScheduleHasTheTicksOfBoth(t *testing.T) {
	t.Parallel()
	m, two := newCronMachine(clitest.StartCluster(t, 1, 0)), daysAgo(3, 2*time.Hour)
	const job = "--schedule=0 2 * * *, --schedule=30 14 * * *"
	for _, at := range []time.Duration{0, 12*time.Hour + 30*time.Minute, 24 * time.Hour} {
		m.runs("k", job, two.Add(at))
		m.skips("k", job, two.Add(at))
	}
}

func TestATryBehindTheLastRunIsAsQuietAsFlock(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	m := newCronMachine(c)
	first := startRun(t, c, "k", "--schedule=* * * * *", "--zone=UTC", "--scheduled-at=@1700000040", "--", "sh", "-c", "echo began; exec sleep 600")
	first.AwaitStdout("began")
	if r := m.start("k", "--try, --schedule=* * * * *", startsNow); r != (clitest.Result{Code: exitcode.RunHeld}) {
		t.Errorf("got %v", r)
	}
	awaitJob(c, "k", "an overlap", func(j jobs.Job) bool { return j.Runs[len(j.Runs)-1].Outcome == jobs.OutcomeOverlapped })

	c.Acquire("other", time.Minute)
	if r := m.start("other", "--try, --schedule=* * * * *", startsNow); r.Code != exitcode.RunHeld || r.Stderr == "" {
		t.Errorf("behind a holder that is no run: got %v", r)
	}
}
