package runcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/label"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/runflags"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/runcmd/supervisor"
	"github.com/ticketing-io/ticketing/core/calendar/schedule"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// deadlineFormat is RFC 3339 with milliseconds.
const deadlineFormat = "2006-01-02T15:04:05.000Z07:00"

func newRun(p *cli.Program) *cobra.Command {
	var flags runflags.Flags
	cmd := &cobra.Command{
		Use:   "run KEY [flags] -- COMMAND [ARG...]",
		Short: "Run a command under a lock, or a job on one of several hosts",
		Args: func(cmd *cobra.Command, args []string) error {
			if runflags.LacksQuotes(flags.Schedule) && cmd.ArgsLenAtDash() > 1 {
				return cli.UsageFault(cmd, errors.New("invalid arguments: expected KEY -- COMMAND. Put the five fields in quotes: --schedule '0 2 * * 1-5'"))
			}
			if cmd.ArgsLenAtDash() != 1 || len(args) < 2 {
				return cli.UsageFault(cmd, errors.New("invalid arguments: expected KEY -- COMMAND"))
			}
			return nil
		},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := flags.Check(cmd.Flags().Changed); err != nil {
				return cli.UsageFault(cmd, err)
			}
			lockcli.WarnOfKey(p, args[0])
			r := &runner{p: p, flags: flags, key: args[0], argv: args[1:], startedAt: time.Now(), span: chooseSpan(p)}
			if flags.WatchOnly {
				return r.watch()
			}
			if err := r.findTick(); err != nil {
				return err
			}
			// Check this first, so that other clients don't wait for a misspelled command.
			if _, err := supervisor.LookPath(args[1]); err != nil {
				r.recordNotStarted(cmd.Context(), err)
				return notStarted(err)
			}
			if len(args) > 2 && filepath.Base(args[1]) == "setsid" && !strings.HasPrefix(args[2], "-") {
				fmt.Fprintln(p.Stderr, `ticketing run: setsid exits at once, so its program runs without the lock: use "setsid -w", or "setsid -f" for a daemon`)
			}
			err := r.run(lockcli.InTrace(cmd.Context(), p))
			r.resumeReports()
			if e, ok := errors.AsType[*cli.ExitCodeError](err); ok && e.Warning == nil {
				r.end.PassOnCtrlC()
			}
			return err
		},
	}
	flags.Add(cmd)
	return cmd
}

// runner runs a command while it holds a lock.
type runner struct {
	p           *cli.Program
	flags       runflags.Flags
	key         string
	argv        []string
	startedAt   time.Time          // before anything that can be slow
	ticks       *schedule.Schedule // nil without --schedule
	period      schedule.Period    // zero without --schedule
	start       clienthook.Start
	span        runSpan
	cronDiffers *schedule.Schedule // the schedule as Kubernetes reads it, if that has other days
	broker      *client.Broker
	signals     chan os.Signal
	dials       dialErrors
	denial      atomic.Pointer[error] // of the last answered renewal, or nil
	holding     []string              // tokens of the enclosing runs
	nested      bool                  // an enclosing run holds the same key
	domain      client.Domain         // of the lock
	end         supervisor.End

	loss clienthook.Loss // why the lock was lost, if the command was stopped for that
}

// run acquires the lock and runs the command. Its error has run's exit code.
func (r *runner) run(ctx context.Context) error {
	enclosing, sameKey := supervisor.Enclosing(r.key)
	r.holding = cli.SplitList(r.p.Getenv(cli.HoldingEnv))
	for _, token := range slices.Backward(enclosing) {
		if text := strconv.FormatUint(token, 10); !slices.Contains(r.holding, text) {
			r.holding = append(r.holding, text)
		}
	}
	broker, err := r.flags.Client.Connect(r.p, func(c *client.Config) {
		c.Name = r.processName()
		c.Events, c.Holding = r.record, strings.Join(r.holding, ",")
	})
	if err != nil {
		return lockcli.RunFault(ctx, err)
	}
	defer broker.Close()
	r.broker = broker
	stopDelivery := r.deliverEarlier()
	defer stopDelivery()

	r.signals = make(chan os.Signal, signals.Queue)
	signals.Catch(r.signals, supervisor.PassedOn)
	// A signal cancels the acquire. Once the lock is acquired, signals go to the command.
	ctx, stop := signals.CancelOn(ctx, r.signals)
	defer signals.Restore(ctx, r.signals)
	stop = sync.OnceFunc(stop)
	defer stop()
	stopReaping := supervisor.ReapOrphans()
	defer stopReaping()
	if r.nested, err = r.isNested(ctx, sameKey); err != nil {
		return err
	}
	if r.nested && r.flags.Exclusive() {
		return r.waitsForParent()
	}
	r.awaitEarlier(ctx)
	begun := false
	var result error
	err = r.hold(ctx, func(work context.Context, lock *client.Ticket) error {
		stop()
		if ctx.Err() != nil {
			return ctx.Err()
		}
		begun, r.domain = true, lock.Domain()
		r.adoptTick()
		r.reportTick()
		stopReaping()
		result = r.runUnder(work, lock)
		return nil
	})
	if begun {
		return result
	}
	return err
}

// processName returns the name under which operators see this run. It has the script rather than its interpreter, or
// all scripts of a host would pass for copies of one program.
func (r *runner) processName() string {
	program := r.program()
	if program == "" {
		return client.ProcessName("run")
	}
	return client.ProcessName(cmp.Or(label.Script(r.argv), program))
}

// program returns the file name of the command, or "" if its first word may contain a secret.
func (r *runner) program() string {
	if name := label.Program(r.argv[0]); name != "" {
		return name
	}
	if _, err := supervisor.LookPath(r.argv[0]); err != nil {
		return ""
	}
	return filepath.Base(r.argv[0])
}

// label returns what people should call the job, or "".
func (r *runner) label() string { return label.ForRun(r.key, r.flags.Note, r.argv) }

func (r *runner) holdOptions() client.HoldOptions {
	o := r.jobOptions()
	o.Lease, o.Wait, o.Try = r.flags.Lease, r.flags.Wait, r.flags.Wait == 0 || r.nested
	o.Minimum, o.Record = r.flags.Minimum, r.flags.Cooldown > 0
	o.Shared, o.Note = r.flags.Shared, r.flags.Note
	o.Warn, o.Watch, o.SkipPaused = r.warnOfJob, true, true
	o.WaitForParent = true // isNested has decided, and can tell a detached run from a nested one
	// The default of a third is too late to survive an outage of half a lease, because run needs the last
	// fifth to stop the command.
	o.RenewAfter = lockcli.WholeSeconds(r.flags.Lease) / 4
	if !r.flags.LeaseGiven { // so that an outage may last for most of a long default
		o.RenewAfter = client.DefaultHoldLease / 4
	}
	r.limitWait(&o)
	if !o.Shared {
		o.Slots = r.flags.Slots
	}
	return o
}

// runUnder runs the command while the lock is held. When it returns, the command has ended, and the
// lock is released or no longer renewed. work is the context that Hold gives to its function.
func (r *runner) runUnder(work context.Context, lock *client.Ticket) error {
	plan := supervisor.PlanFor(lockcli.WholeSeconds(r.flags.Lease), r.flags.KillAfter)
	if lock.Remaining() < 2*plan.Term {
		// After a wait, a short lease may be almost over. If the renewal fails, Job.Run sees the
		// short remaining time.
		_ = lock.Renew(context.Background(), r.flags.Lease)
	}
	stopRequested, endWatch := r.watchForStop(work)
	defer endWatch() // after the release, because a write can block
	j := r.newJob(slices.Concat(withoutClientToken(r.p.Env), r.jobEnviron(lock)))
	j.Token, j.Remaining, j.Lost, j.Plan = lock.Token(), lock.Remaining, lock.Expired(), plan
	j.GiveUp = func() { clienthook.GiveUp(lock) }
	j.WatchKeys = r.flags.IsJob()
	r.setChildren(j)
	if r.flags.Periodic() && label.IsRemote(r.argv) { // TERM doesn't reach its work, so its exit code proves nothing
		j.FinishesOnTerm = false
	}
	j.Stop, j.Signals, j.IsRemote = stopRequested, r.signals, label.IsRemoteProcess
	j.Stuck = func(left []int) {
		a := cli.Advice{
			Means: "run keeps trying to kill them, and keeps renewing the lock.",
			Todo:  "Press Ctrl-C or send SIGTERM to give up; the lock is then free when its lease expires.",
		}
		unkillableFault(left, a).Print(r.p.Stderr, "ticketing run")
	}
	end, err := j.Run()
	r.end = end
	stopReaping := supervisor.ReapOrphans()
	defer stopReaping()
	defer func() { r.reportChildren(r.end) }() // as finish has judged it
	defer r.reportLostOutput(end)
	return r.finish(lock, end, err)
}

// newJob returns the command with the settings that don't depend on a lock.
func (r *runner) newJob(env []string) *supervisor.Job {
	j := &supervisor.Job{
		Key:            r.key,
		Argv:           r.argv,
		Env:            env,
		Stdin:          r.p.Stdin,
		Stdout:         r.p.Stdout,
		Stderr:         r.p.Stderr,
		Timeout:        r.flags.Timeout,
		KillAfter:      r.flags.KillAfter,
		FinishesOnTerm: r.flags.FinishesOnTerm,
		SuccessCodes:   r.flags.SuccessCodes,
		Notify:         func(message string) { r.warn(errors.New(message), cli.Advice{}) },
	}
	if r.flags.KeepOutput {
		j.KeepOutput = wire.MaxOutput
	}
	return j
}

// withoutClientToken removes the client token from an environment, because the command would pass it
// on to all its child processes. Nested runs can use TICKETING_TOKEN_FILE.
func withoutClientToken(env []string) []string {
	return slices.DeleteFunc(slices.Clone(env), func(e string) bool { return strings.HasPrefix(e, cli.TokenEnv+"=") })
}

// jobEnviron returns the values of cli.JobEnv.
func (r *runner) jobEnviron(lock *client.Ticket) []string {
	token := strconv.FormatUint(lock.Token(), 10)
	env := []string{
		"TICKETING_KEY=" + lock.Key(),
		"TICKETING_FENCE=" + token,
		cli.HoldingEnv + "=" + strings.Join(append(slices.Clip(r.holding), token), ","),
		r.flags.Client.ForNested(r.p),
	}
	if r.start.Traced.Load() {
		env = append(env, r.span.environ())
	}
	return append(env, r.timesEnviron()...)
}

// timesEnviron returns the values of cli.JobEnv that need no lock.
func (r *runner) timesEnviron() (env []string) {
	if r.flags.Schedule != "" {
		env = append(env, "TICKETING_TICK="+r.tick())
	}
	if r.flags.Timeout > 0 {
		env = append(env, "TICKETING_DEADLINE="+time.Now().Add(r.flags.Timeout).UTC().Format(deadlineFormat))
	}
	return env
}

// notStarted returns the fault for a command that can't be executed.
func notStarted(err error) *cli.Fault {
	return cli.NewFault(exitcode.RunNotStarted, err, "The command was not started.", "Check its name, its path and its permissions.")
}

// newGuard returns the hidden command that run starts as its guard process. The package supervisor runs the guard before
// main, so the command only reports its failure.
func newGuard(p *cli.Program) *cobra.Command {
	return &cobra.Command{
		Use:                supervisor.GuardCommand,
		Hidden:             true,
		DisableFlagParsing: true,
		PersistentPreRun:   func(*cobra.Command, []string) {}, // run has already warned of unknown variables
		RunE: func(*cobra.Command, []string) error {
			f := guardFault(supervisor.GuardError())
			f.Print(p.Stderr, "ticketing run") // users know no guard
			return &cli.ExitCodeError{Code: f.Exit}
		},
	}
}

// guardFault returns the fault for the error of a guard. Without an error, a user has typed the command.
func guardFault(err error) *cli.Fault {
	if errors.Is(err, supervisor.ErrNotStarted) {
		return notStarted(err)
	}
	if err == nil {
		err = errors.New("internal command: use ticketing run")
	}
	return cli.NewFault(exitcode.RunError, err, "", `See "ticketing run --help".`)
}
