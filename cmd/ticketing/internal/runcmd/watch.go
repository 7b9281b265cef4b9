package runcmd

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/runflags"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/runcmd/supervisor"
)

// watch runs the command without the lock, and reports it. It returns the exit code.
func (r *runner) watch() *cli.ExitCodeError {
	badSchedule := r.findTick()
	if badSchedule != nil {
		r.flags.DropPeriod()
	}

	stop, finish := r.startReports()
	j := r.newJob(r.watchedEnviron())
	j.Stop = stop
	end, err := r.runAlone(j)

	trouble := finish(r.watchedReport(end, err))
	if trouble == "" && badSchedule != nil {
		trouble = fmt.Sprintf("%q is recorded without its schedule: %v", r.key, badSchedule)
	}
	if trouble == "" {
		trouble = r.tickLine()
	}
	if trouble != "" {
		printLine(r.p, trouble)
	}
	return r.exitAsAlone(end, err)
}

// watchedEnviron returns the command's whole environment. The key stays that of an enclosing run, whose token the command inherits.
func (r *runner) watchedEnviron() []string {
	env := r.timesEnviron()
	if r.p.Getenv("TICKETING_FENCE") == "" {
		env = append(env, "TICKETING_KEY="+r.key)
	}
	if r.span.isWanted() {
		env = append(env, r.span.environ())
	}
	isReplaced := func(old string) bool {
		name, _, _ := strings.Cut(old, "=")
		return slices.ContainsFunc(env, func(e string) bool { return strings.HasPrefix(e, name+"=") })
	}
	return slices.Concat(slices.DeleteFunc(slices.Clone(r.p.Env), isReplaced), env)
}

// runAlone returns when the command has exited.
func (r *runner) runAlone(j *supervisor.Job) (supervisor.End, error) {
	caught := make(chan os.Signal, signals.Queue)
	signals.Catch(caught, supervisor.PassedOn) // until the exit, so that no signal replaces the command's result
	j.Signals = caught
	return j.Watch()
}

// watchedReport returns the outcome of a watched command. A non-nil err means that it was not started.
func (r *runner) watchedReport(end supervisor.End, err error) client.ReleaseOptions {
	if err != nil {
		return client.ReleaseOptions{Outcome: client.Failed, Code: exitcode.RunNotStarted, Output: r.keptOutput(nil, err)}
	}
	report := outcomeOf(end)
	if report.Outcome != client.Succeeded {
		report.Output = r.keptOutput(end.Output, lostOutput(end))
	}
	return report
}

// exitAsAlone ends run in the way that the command has ended, unless run has ended it.
func (r *runner) exitAsAlone(end supervisor.End, err error) *cli.ExitCodeError {
	if err != nil {
		printLine(r.p, err.Error())
		return &cli.ExitCodeError{Code: supervisor.ShellCode(err)}
	}
	r.reportLostOutput(end)
	if end.Cause != supervisor.Exited {
		f := r.endedByRun(end, nil)
		return &cli.ExitCodeError{Code: f.Exit, Warning: f}
	}
	end.Repeat()
	return &cli.ExitCodeError{Code: end.Exit}
}

// watchedCommand returns the command of a line of run that has --watch-only, or nil. It reads the line as the flags do, but
// goes on after a mistake. A line that may lock must never get a result: its command would run without the lock. Neither may one
// whose first "--" could belong to the command.
func watchedCommand(cmd *cobra.Command, args []string) []string {
	if cmd.Flags().Lookup(runflags.WatchOnlyFlag) == nil {
		return nil
	}
	watched := false
	words := 0     // before the "--", those that belong to no flag
	mayBelong := 0 // how many further words the last flag may have been meant to take
	for i := 0; i < len(args); i++ {
		name, value, hasValue := strings.Cut(strings.TrimPrefix(args[i], "--"), "=")
		flag := cmd.Flags().Lookup(name)
		switch {
		case args[i] == "--":
			onlyRunAndKey := words <= 2
			if watched && onlyRunAndKey && i+1 < len(args) {
				return args[i+1:]
			}
			return nil
		case !strings.HasPrefix(args[i], "--"):
			mayBelong--
			if mayBelong < 0 {
				words++
			}
		case flag == nil && !hasValue:
			mayBelong = 1
		case name == runflags.WatchOnlyFlag:
			on, _ := strconv.ParseBool(value)
			watched, mayBelong = on || !hasValue, 0
		case hasValue || flag.NoOptDefVal != "" || i+1 == len(args):
			mayBelong = 0
		default:
			i, mayBelong = i+1, 0
			if name == "schedule" && runflags.LacksQuotes(args[i]) { // the shell has also replaced its stars
				mayBelong = len(args)
			}
		}
	}
	return nil
}

// RunDespite runs a watched command although its line has failed with a mistake, and returns the error with its exit code.
// No flag can be trusted then. For all other lines, it returns the mistake.
func RunDespite(p *cli.Program, cmd *cobra.Command, args []string, mistake error) error {
	_, hasStarted := errors.AsType[*cli.ExitCodeError](mistake) // the errors of a watched run are exit codes
	argv := watchedCommand(cmd, args)
	if hasStarted || argv == nil {
		return mistake
	}

	r := &runner{p: p, argv: argv}
	end, err := r.runAlone(r.newJob(p.Env))
	printLine(p, fmt.Sprintf("the command ran, but is not recorded, and no flag of run had an effect: %v", mistake))
	return &cli.ExitCodeError{Code: r.exitAsAlone(end, err).Code}
}

// printLine prints a message of run as one line.
func printLine(p *cli.Program, message string) {
	fmt.Fprintf(p.Stderr, "ticketing run: %s\n", cli.Printable(strings.ReplaceAll(strings.TrimSpace(message), "\n", "; ")))
}
