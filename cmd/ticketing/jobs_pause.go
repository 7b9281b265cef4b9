package main

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/core/display"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/jobs"
)

func newJobsPause(p *program) *cobra.Command {
	var length time.Duration
	cmd := &cobra.Command{
		Use:   "pause KEY --for DURATION",
		Short: "Skip the runs of a job for a time",
		Long: `Skip the runs of a job for up to 30 days. Each skipped run prints who paused the job and why. A paused
job raises no alert. When the pause ends, a skipped period without a later success is reported.

A run that has started continues: see "locks stop --pause". A second pause replaces the first.

If the job is unknown, the exit code is 7.`,
		Example: `  ticketing jobs pause nightly-report --for 2h --reason "database migration"`,
		Args:    exactArgs("KEY"),
	}
	durationVar(cmd.Flags(), &length, "for", 0, "how long the pause lasts")
	return changeCommand(p, cmd, change{
		action: "pause-job",
		fields: func(args []string) (fields, error) {
			if !cmd.Flags().Changed("for") {
				return nil, errors.New("missing --for: a pause always has an end, as in --for 2h")
			}
			ms, err := pauseMillis("--for", length)
			return fields{"key": args[0], "for_ms": ms}, err
		},
		done:   `paused "{key}"`,
		caveat: pauseCaveat,
	})
}

// pauseMillis returns the length of a pause as the field of an action.
func pauseMillis(flag string, length time.Duration) (string, error) {
	if length < time.Millisecond || length > lock.MaxPause {
		return "", fmt.Errorf("invalid %s: a pause must be longer than 0 and at most 30d", flag)
	}
	return strconv.FormatInt(length.Milliseconds(), 10), nil
}

// pauseCaveat says when a pause ends, and whether a run continues.
func pauseCaveat(ctx context.Context, c *call) string {
	var j jobs.Job
	err := c.Get(ctx, "/job", url.Values{"key": {c.args[0]}}, &j)
	if err != nil || j.Pause == nil {
		return ""
	}
	text := " until " + zonedTime(j.Pause.Until, time.Local) + "\nTo end the pause sooner: " + commandFor("jobs resume", j.Key)
	if j.LastRun != nil && j.LastRun.Outcome == jobs.OutcomeRunning {
		text += "\nThe run on " + printable(j.LastRun.Host) + " continues. To stop it: " + commandFor("locks stop", j.Key)
	}
	return text
}

func newJobsResume(p *program) *cobra.Command {
	return changeCommand(p, &cobra.Command{
		Use:   "resume KEY",
		Short: "End the pause of a job",
		Long: `End the pause of a job. This starts no run: if a period was skipped, the command says how to run it.

If the job is unknown or not paused, the exit code is 7.`,
		Example: "  ticketing jobs resume nightly-report",
		Args:    exactArgs("KEY"),
	}, change{
		action: "resume-job",
		fields: func(args []string) (fields, error) { return fields{"key": args[0]}, nil },
		done:   `resumed "{key}"`,
		caveat: resumeCaveat,
	})
}

// resumeCaveat names the problem that a pause has left, and how it ends.
func resumeCaveat(ctx context.Context, c *call) string {
	var j jobs.Job
	err := c.Get(ctx, "/job", url.Values{"key": {c.args[0]}}, &j)
	if err != nil || !j.State.Bad() {
		return ""
	}
	return "\nIts state is " + jobStateWithReason(&j) + "\n" + adviceText(&j)
}

// pauseText describes a pause without the word "paused".
func pauseText(p *jobs.Pause, zone *time.Location) string {
	return fmt.Sprintf("until %s, by %s: %s", zonedTime(p.Until, zone), printable(p.By), printable(p.Reason))
}

// stopText describes a request to stop.
func stopText(s *jobs.Stop, zone *time.Location) string {
	return fmt.Sprintf("at %s, by %s: %s", zonedTime(s.At, zone), printable(s.By), printable(s.Reason))
}

func zonedTime(t time.Time, zone *time.Location) string {
	return t.In(zone).Format(time.DateTime + " MST")
}

// commandFor returns a command line with a key, which an operator can copy.
func commandFor(command, key string) string {
	if key[0] == '-' {
		command += " --"
	}
	return printable("ticketing " + command + " " + display.ShellWord(key))
}
