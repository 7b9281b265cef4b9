package runcmd

import (
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/runcmd/supervisor"
	"github.com/ticketing-io/ticketing/core/wire"
)

// runnerWith returns a runner that was started at a time with these flags.
func runnerWith(t *testing.T, start time.Time, args ...string) *runner {
	r, cmd := &runner{p: clitest.NewProgram(), startedAt: start}, &cobra.Command{}
	r.flags.Add(cmd)
	clitest.NoErrors(t, cmd.ParseFlags(args), r.flags.Check(cmd.Flags().Changed), r.findTick())
	return r
}

func TestChildrenMayWorkUntilTheNextScheduledTime(t *testing.T) {
	tick := time.Date(2026, 3, 1, 2, 0, 0, 0, time.UTC)
	daily := []string{"--schedule=0 2 * * *", "--zone=UTC"}
	for name, c := range map[string]struct {
		flags            []string
		start, end, want time.Duration
	}{
		"a plain lock":          {nil, 0, time.Minute, time.Hour},
		"a period":              {[]string{"--once-per=week"}, 0, time.Minute, time.Hour},
		"a schedule":            {daily, 0, time.Hour, 23 * time.Hour},
		"an early start":        {daily, -30 * time.Second, -20 * time.Second, 24*time.Hour + 20*time.Second},
		"an end at the last":    {daily, 0, 24*time.Hour - time.Second, 10 * time.Second},
		"a run of over one day": {daily, 0, 25 * time.Hour, 23 * time.Hour},
		"no wait":               {append(daily, "--try"), 0, time.Hour, 23*time.Hour - 15*time.Second},
		"a short wait":          {append(daily, "--wait=5s"), 0, time.Hour, 23*time.Hour - 10*time.Second},
	} {
		if got := runnerWith(t, tick.Add(c.start), c.flags...).timeForChildren(tick.Add(c.end)); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestStoppedChildrenOfSSHGiveOnlyOneReasonAgainstATakeover(t *testing.T) {
	r := &runner{argv: []string{"ssh", "db", "backup"}}
	end := supervisor.End{Started: true, Cause: supervisor.TimedOut, Remote: true}
	end.Succeeded, end.ChildrenStopped = true, true
	if got := r.reportOf(end); got.Code != wire.ExitStoppedChildren {
		t.Errorf("got %+v, but a release with both reasons is invalid", got)
	}
}

func TestFlagsChooseTheLeaseAndTheWaitForChildren(t *testing.T) {
	for flag, want := range map[string]struct {
		lease    time.Duration
		children supervisor.Children
	}{
		"--try":                  {15 * time.Second, supervisor.AwaitWork},
		"--schedule=@daily":      {2 * time.Minute, supervisor.AwaitWork},
		"--schedule=*/5 * * * *": {75 * time.Second, supervisor.AwaitWork},
		"--once-per=minute":      {15 * time.Second, supervisor.AwaitWork},
		"--kill-after=10s":       {15 * time.Second, supervisor.CleanUp},
		"--warn-after=365d":      {15 * time.Second, supervisor.CleanUp},
		"--wait-children":        {15 * time.Second, supervisor.AwaitAll},
	} {
		var j supervisor.Job
		r := runnerWith(t, time.Now(), flag)
		r.setChildren(&j)
		if r.flags.Lease != want.lease || j.Children != want.children {
			t.Errorf("%s: got %s and %d, want %v", flag, r.flags.Lease, j.Children, want)
		}
	}
}
