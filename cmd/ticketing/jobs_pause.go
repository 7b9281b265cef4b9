package main

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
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
	}
	durationVar(cmd.Flags(), &length, "for", 0, "how long the pause lasts")
	return jobChangeCommand(p, cmd, jobChange{
		action: "pause-job",
		verb:   "paused",
		fields: func() (fields, error) {
			if !cmd.Flags().Changed("for") {
				return nil, errors.New("missing --for: a pause always has an end, as in --for 2h")
			}
			ms, err := pauseMillis("--for", length)
			return fields{"for_ms": ms}, err
		},
		caveat: pauseCaveat,
		undo:   func(resume string) string { return "To end the pause sooner: " + resume },
	})
}

// pauseMillis returns the length of a pause as the field of an action.
func pauseMillis(flag string, length time.Duration) (string, error) {
	if length < time.Millisecond || length > lock.MaxPause {
		return "", fmt.Errorf("invalid %s: a pause must be longer than 0 and at most 30d", flag)
	}
	return strconv.FormatInt(length.Milliseconds(), 10), nil
}

// pauseCaveat says when a pause ends, and what runs in spite of it.
func pauseCaveat(j *jobs.Job) string {
	if j.Pause == nil {
		return ""
	}
	text := " until " + zonedTime(j.Pause.Until, time.Local)
	if j.Watched {
		text += "\nThe job is only watched, so it still runs. The pause only holds back its alerts."
	}
	if j.LastRun != nil && j.LastRun.Outcome == jobs.OutcomeRunning {
		text += "\nThe run on " + printable(j.LastRun.Host) + " continues. To stop it: " + commandFor("locks stop", j.Key)
	}
	return text
}

func newJobsResume(p *program) *cobra.Command {
	return jobChangeCommand(p, &cobra.Command{
		Use:   "resume KEY",
		Short: "End the pause of a job",
	}, jobChange{
		action:     "resume-job",
		verb:       "resumed",
		onlyPaused: true,
		fields:     func() (fields, error) { return fields{}, nil },
		caveat:     resumeCaveat,
	})
}

// resumeCaveat names the problem that a pause has left, and how it ends.
func resumeCaveat(j *jobs.Job) string {
	if !j.State.Bad() {
		return ""
	}
	return "\nIts state is " + jobStateWithReason(j) + "\n" + adviceText(j)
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
	if strings.HasPrefix(key, "-") {
		command += " --"
	}
	return printable("ticketing " + command + " " + display.ShellWord(key))
}
