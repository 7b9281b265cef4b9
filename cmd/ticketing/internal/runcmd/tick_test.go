package runcmd

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/runflags"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

func TestWithoutAServerTheWaitEndsAtTheNextTick(t *testing.T) {
	const tryLimit, lastAttempt = 30 * time.Second, 10 * time.Second
	start := time.Date(2000, 1, 1, 0, 1, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		flags runflags.Flags
		took  time.Duration
		text  string
	}{
		"default":      {runflags.Flags{Wait: runflags.WaitForever}, 4 * time.Minute, "too late to start the run scheduled for 2000-01-01T00:00:00Z"},
		"forever":      {runflags.Flags{Wait: runflags.WaitForever, WaitGiven: true}, 4 * time.Minute, "too late to start"},
		"shorter wait": {runflags.Flags{Wait: time.Minute, WaitGiven: true}, time.Minute, "refused"},
		"again":        {runflags.Flags{Wait: time.Hour, WaitGiven: true, Again: true}, time.Hour, "refused"},
		"past period":  {runflags.Flags{Wait: runflags.WaitForever, ScheduledAt: start.Add(-time.Hour)}, tryLimit, "too late to start"},
	} {
		synctest.Test(t, func(t *testing.T) {
			time.Sleep(time.Until(start))
			c.flags.Schedule, c.flags.Zone = "*/5 * * * *", time.UTC
			r := &runner{p: &cli.Program{Stderr: new(strings.Builder)}, key: "k", broker: brokerWithoutServer(t), flags: c.flags, startedAt: start}
			if err := r.findTick(); err != nil {
				t.Fatal(err)
			}
			f, _ := errors.AsType[*cli.Fault](r.hold(t.Context(), nil))
			took := time.Since(start).Truncate(lastAttempt)
			if f == nil || f.Exit != exitcode.RunUnavailable || took != c.took || !strings.Contains(f.Error(), c.text) {
				t.Errorf("%s: after %v: %v", name, took, f)
			}
		})
	}
}

func TestARunNamesATickThatMayBeUnintended(t *testing.T) {
	tick := time.Date(2026, 3, 1, 2, 0, 0, 0, time.UTC)
	const counts = `this run of "k" counts for the scheduled time `
	for name, c := range map[string]struct {
		flags runflags.Flags
		delay time.Duration
		want  string // the line's beginning
	}{
		"punctual":     {runflags.Flags{}, 5 * time.Minute, ""},
		"early":        {runflags.Flags{}, -time.Second, ""},
		"staggered":    {runflags.Flags{LateAfter: time.Hour}, time.Hour, ""},
		"chosen tick":  {runflags.Flags{ScheduledAt: tick.In(time.FixedZone("", 3600))}, 99 * time.Hour, ""},
		"wrong zone":   {runflags.Flags{}, 9 * time.Hour, counts + "2026-03-01T02:00:00Z, but started at 2026-03-01T11:00:00Z. If cron"},
		"early repeat": {runflags.Flags{Again: true}, -time.Second, counts + "2026-02-28T02:00:00Z."},
		"wrong offset": {runflags.Flags{ScheduledAt: tick.Add(-time.Hour), Again: true}, 0, counts +
			"2026-02-28T02:00:00Z, because --scheduled-at 2026-03-01T01:00:00Z is not one of the scheduled times."},
	} {
		c.flags.Schedule, c.flags.Zone = "0 2 * * *", time.UTC
		r := &runner{p: &cli.Program{}, key: "k", flags: c.flags, startedAt: tick.Add(c.delay)}
		if err := r.findTick(); err != nil {
			t.Fatal(err)
		}
		got := r.tickLine()
		if !strings.HasPrefix(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// The command doesn't exist, and --try keeps run from recording that, so no case contacts a server.
func TestAMistakeInAScheduleGetsItsOwnAdvice(t *testing.T) {
	for flags, c := range map[string]struct{ want, wrong string }{
		"--zone=UTC|--schedule=0 25 * * *":       {`run: invalid schedule "0 25 * * *"`, "quotes"},
		"--zone=UTC|--schedule|0|2|*|*|*":        {"in quotes", "invalid schedule"},
		"--zone=UTC|--schedule|@daily|extra":     {"expected KEY", "quotes"},
		"--zone=europe/berlin|--schedule=@daily": {"capital letters", "tzdata"},
	} {
		r := clitest.Run(t, nil, strings.Split("run|k|--try|"+flags+"|--|no-such-command", "|")...)
		if r.Code != exitcode.RunError || !strings.Contains(r.Stderr, c.want) || strings.Contains(r.Stderr, c.wrong) {
			t.Errorf("%s: %v", flags, r)
		}
	}
}
