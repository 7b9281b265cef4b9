package runcmd

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/internal/base/display"
)

// cures has the advice for each warning about a job.
var cures = map[client.WarningKind]string{
	client.WarnOtherPeriod: "If these are two jobs, give each its own key. To change how often a job runs without skipping a run, use --schedule.",
	client.WarnEarlyStart:  "If this run was meant for the next period, use --schedule, which allows a job to start slightly early.",
	client.WarnOffSchedule: "If cron started it, check --schedule and --zone, or raise --late-after.",
	client.WarnConflict: "The job can run on both schedules. Use the same --schedule and --zone on all hosts, or give each job its own key.\n" +
		"The conflict ends once a time in the other schedule passes and no host starts the job. " +
		"To end it now, which also forgets the last success: ticketing jobs reset KEY",
	client.WarnCronTZ: "If your cron honors CRON_TZ, use --schedule, or pass the same time zone to --zone. " +
		"Debian's cron ignores CRON_TZ, so remove it there.",
	client.WarnShortOverdue: "Use an --overdue that is longer than the time between two runs. With --schedule, a missing run is reported even without --overdue.",
}

// needlessCure is the advice for a start whose machine has succeeded for its tick. A longer --late-after would hide the loss.
const needlessCure = "If cron started it, the times in the crontab entry differ from --schedule: \"ticketing crontab check\" compares them."

func (r *runner) warnOfJob(w client.Warning) {
	cure := r.withKey(cures[w.Kind])
	repeatsTick := r.flags.Again && r.flags.Schedule != ""
	if repeatsTick && w.Kind == client.WarnOtherPeriod {
		cure = "To make up for a scheduled run, pass the job's usual schedule to --schedule, and its time zone to --zone."
	}
	r.warn(fmt.Errorf("warning for %q: %s", r.key, w.Message), cli.Advice{Todo: cure})
}

// withKey puts the key into the commands that an advice names.
func (r *runner) withKey(todo string) string {
	return strings.ReplaceAll(todo, " KEY", " "+display.ShellWord(r.key))
}

// reportSkip prints one line about a run whose period is done, unless its silence is certainly intended.
func (r *runner) reportSkip(err error) {
	done, _ := errors.AsType[client.DoneError](err)
	if done.Doubt.Kind == 0 && !r.p.OnTerminal() {
		return
	}
	fmt.Fprintf(r.p.Stderr, "ticketing run: %s\n", cli.Printable(r.skipLine(done)))
}

// skipPaused returns the result of a run that a pause has skipped. It always prints a line.
func (r *runner) skipPaused(pause client.PausedError) error {
	until := pause.Until.In(cmp.Or(r.flags.Zone, time.Local)).Format(time.RFC3339)
	line := fmt.Sprintf("skipped: %q paused %q until %s: %q. To end the pause: ticketing jobs resume %s",
		pause.By, r.key, until, pause.Reason, display.ShellWord(r.key))
	fmt.Fprintf(r.p.Stderr, "ticketing run: %s\n", cli.Printable(line))

	// --again is started by hand, so its skip must not look like a success.
	isRoutine := r.flags.Periodic() && !r.flags.Again || r.flags.SkipsIfHeld()
	if isRoutine {
		return nil
	}
	return &cli.ExitCodeError{Code: exitcode.RunHeld}
}

func (r *runner) skipLine(done client.DoneError) string {
	line := fmt.Sprintf("skipped: %q succeeded at %s on %q", r.key, done.SucceededAt.Format(time.RFC3339), done.SucceededBy)
	if done.SucceededAt.IsZero() { // the server doesn't name the run
		line = fmt.Sprintf("skipped: %q has a success that counts until %s", r.key, done.Until.Format(time.RFC3339))
	}
	if r.start.Answer.Needless {
		return fmt.Sprintf("%s, and this host has started it again for the scheduled time %s. %s To run it anyway, add --again.",
			line, r.tick(), needlessCure)
	}
	startedByHand := done.Doubt.Kind == client.WarnOffSchedule && r.p.OnTerminal()
	if startedByHand {
		line += ". This run counts for the scheduled time " + r.tick()
		done.Doubt = client.Warning{}
	}
	if done.Doubt.Kind != 0 {
		line += ", but " + done.Doubt.Message
	}
	line += ". To run it anyway, add --again."
	cure := cures[done.Doubt.Kind]
	if done.Doubt.Kind == client.WarnOffSchedule {
		cure = r.offScheduleCure()
	}
	return strings.TrimSpace(line + " " + cure)
}
