package jobscmd

import (
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

func newJobsPause(p *cli.Program) *cobra.Command {
	var length time.Duration
	cmd := &cobra.Command{
		Use:   "pause KEY --for DURATION",
		Short: "Skip a job's runs for a while",
	}
	cli.DurationVar(cmd.Flags(), &length, "for", 0, "how long the pause lasts")
	shortens := cmd.Flags().Bool("shorten", false, "replace the job's pause even if that would have lasted longer")
	return jobChangeCommand(p, cmd, jobChange{
		shortens: shortens,
		action:   "pause-job",
		verb:     "paused",
		fields: func() (admincli.Fields, error) {
			if !cmd.Flags().Changed("for") {
				return nil, errors.New("missing --for: say how long the pause should last, as in --for 2h")
			}
			ms, err := admincli.PauseMillis("--for", length)
			return admincli.Fields{"for_ms": ms}, err
		},
		caveat:      pauseCaveat,
		briefCaveat: pauseEnd,
		undo:        func(resume string) string { return "To end the pause sooner: " + resume },
	})
}

const shortenHint = "To shorten a pause on purpose, add --shorten."

// keptText says that a job's longer pause stays.
func keptText(key string, p *jobs.Pause) string {
	return `kept the longer pause of "` + cli.Printable(key) + `": ` + view.PauseText(p, time.Local)
}

// endedText returns a line about the pause that a job had before the action. p may be nil.
func endedText(p *jobs.Pause) string {
	if p == nil {
		return ""
	}
	return "\nBefore, it was paused " + view.PauseText(p, time.Local)
}

// pauseEnd says when a pause ends.
func pauseEnd(j *jobs.Job) string {
	if j.Pause == nil {
		return ""
	}
	return " until " + view.ZonedTime(j.Pause.Until, time.Local)
}

// pauseCaveat says when a pause ends, and what runs in spite of it.
func pauseCaveat(j *jobs.Job) string {
	if j.Pause == nil {
		return ""
	}
	text := pauseEnd(j)
	if j.Watched {
		text += "\nThe job uses --watch-only, so it still runs. The pause only silences its alerts."
	}
	if j.LastRun != nil && j.LastRun.Outcome == jobs.OutcomeRunning {
		text += "\nThe run on " + cli.Printable(j.LastRun.Host) + " continues. To stop it: " + view.CommandFor("locks stop", j.Key)
	}
	return text
}

func newJobsResume(p *cli.Program) *cobra.Command {
	return jobChangeCommand(p, &cobra.Command{
		Use:   "resume KEY",
		Short: "End a job's pause",
	}, jobChange{
		action:      "resume-job",
		verb:        "resumed",
		onlyPaused:  true,
		fields:      func() (admincli.Fields, error) { return admincli.Fields{}, nil },
		caveat:      resumeCaveat,
		briefCaveat: badState,
	})
}

// badState names the problem that a pause has left.
func badState(j *jobs.Job) string {
	if !j.State.Bad() {
		return ""
	}
	return "\nIts state is " + jobStateWithReason(j)
}

// resumeCaveat is badState, and how that ends.
func resumeCaveat(j *jobs.Job) string {
	if !j.State.Bad() {
		return ""
	}
	return badState(j) + "\n" + adviceText(j)
}
