package main

import (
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
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/job"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/signals"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clienthook"
	"github.com/ticketing-io/ticketing/internal/schedule"
)

// jobEnv are the environment variables that run sets for its command.
var jobEnv = []envVar{
	{"TICKETING_KEY", "key of the lock"},
	{"TICKETING_FENCE", "fencing token, a decimal number"},
	{"TICKETING_DEADLINE", "with --timeout: time at which run stops the command, RFC 3339 in UTC with milliseconds"},
	{"TICKETING_TICK", "with --schedule: tick that the run counts for, RFC 3339 in the schedule's zone"},
	{holdingEnv, "fencing tokens of this run and the enclosing ones, comma-separated, for deadlock detection"},
}

const holdingEnv = "TICKETING_HOLDING"

// deadlineFormat is RFC 3339 with milliseconds.
const deadlineFormat = "2006-01-02T15:04:05.000Z07:00"

// signalQueue is the capacity of a channel for signals. If the channel is full, further signals are
// dropped.
const signalQueue = 16

func newRun(p *program) *cobra.Command {
	var flags runFlags
	cmd := &cobra.Command{
		Use:   "run KEY [flags] -- COMMAND [ARG...]",
		Short: "Run a command under a lock, or a job once among machines",
		Args: func(cmd *cobra.Command, args []string) error {
			if lacksQuotes(flags.schedule) && cmd.ArgsLenAtDash() > 1 {
				return usageFault(cmd, errors.New("invalid arguments: expected KEY -- COMMAND. Put the five fields in quotes: --schedule '0 2 * * 1-5'"))
			}
			if cmd.ArgsLenAtDash() != 1 || len(args) < 2 {
				return usageFault(cmd, errors.New("invalid arguments: expected KEY -- COMMAND"))
			}
			return nil
		},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := flags.check(cmd.Flags().Changed); err != nil {
				return usageFault(cmd, err)
			}
			warnOfKey(p, args[0])
			r := &runner{p: p, flags: flags, key: args[0], argv: args[1:], startedAt: time.Now()}
			if flags.watchOnly {
				return r.watch(cmd.Context())
			}
			if err := r.findTick(); err != nil {
				return err
			}
			// Check this first, so that other clients don't wait for a misspelled command.
			if _, err := job.LookPath(args[1]); err != nil {
				r.recordNotStarted(cmd.Context(), err)
				return notStarted(err)
			}
			if len(args) > 2 && filepath.Base(args[1]) == "setsid" && !strings.HasPrefix(args[2], "-") {
				fmt.Fprintln(p.stderr, `ticketing run: setsid exits at once, so its program runs without the lock: use "setsid -w", or "setsid -f" for a daemon`)
			}
			err := r.run(inTrace(cmd.Context(), p))
			if e, ok := errors.AsType[*exitCodeError](err); ok && e.warning == nil {
				r.end.PassOnCtrlC()
			}
			return err
		},
	}
	flags.add(cmd)
	return cmd
}

// runner runs a command while it holds a lock.
type runner struct {
	p           *program
	flags       runFlags
	key         string
	argv        []string
	startedAt   time.Time       // before anything that can be slow
	period      schedule.Period // zero without --schedule
	start       clienthook.Start
	cronDiffers *schedule.Schedule // the schedule as Kubernetes reads it, if that has other days
	broker      *client.Broker
	signals     chan os.Signal
	dials       dialErrors
	denial      atomic.Pointer[error] // of the last answered renewal, or nil
	holding     []string              // tokens of the enclosing runs
	nested      bool                  // an enclosing run holds the same key
	domain      client.Domain         // of the lock
	end         job.End
}

// run acquires the lock and runs the command. Its error has run's exit code.
func (r *runner) run(ctx context.Context) error {
	enclosing, sameKey := job.Enclosing(r.key)
	r.holding = splitList(r.p.getenv(holdingEnv))
	for _, token := range slices.Backward(enclosing) {
		if text := strconv.FormatUint(token, 10); !slices.Contains(r.holding, text) {
			r.holding = append(r.holding, text)
		}
	}
	broker, err := r.flags.client.connect(r.p, func(c *client.Config) {
		c.Name = r.processName()
		c.Events, c.Holding = r.record, strings.Join(r.holding, ",")
	})
	if err != nil {
		return runFault(ctx, err)
	}
	defer broker.Close()
	r.broker = broker

	r.signals = make(chan os.Signal, signalQueue)
	signals.Catch(r.signals, job.PassedOn)
	// A signal cancels the acquire. Once the lock is acquired, signals go to the command.
	ctx, stop := signals.CancelOn(ctx, r.signals)
	defer signals.Restore(ctx, r.signals)
	stop = sync.OnceFunc(stop)
	defer stop()
	stopReaping := job.ReapOrphans()
	defer stopReaping()
	if r.nested, err = r.isNested(ctx, sameKey); err != nil {
		return err
	}
	if r.nested && r.flags.exclusive() {
		return r.waitsForParent()
	}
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

// processName returns the name under which operators see this run.
func (r *runner) processName() string { return client.ProcessName(filepath.Base(r.argv[0])) }

func (r *runner) holdOptions() client.HoldOptions {
	o := r.jobOptions()
	o.Lease, o.Wait, o.Try = r.flags.lease, r.flags.wait, r.flags.wait == 0 || r.nested
	o.Minimum, o.Record = r.flags.minimum, r.flags.cooldown > 0
	o.Shared, o.Note = r.flags.shared, r.flags.note
	o.Warn, o.Watch, o.SkipPaused = r.warnOfJob, true, true
	o.WaitForParent = true // isNested has decided, and can tell a detached run from a nested one
	// The default of a third is too late to survive an outage of half a lease, because run needs the last
	// fifth to stop the command.
	o.RenewAfter = wholeSeconds(r.flags.lease) / 4
	r.limitWait(&o)
	if !o.Shared {
		o.Slots = r.flags.slots
	}
	if r.flags.cooldown > maxLease {
		o.Cooldown = r.flags.cooldown // no renewal can replace it, so Hold must refuse an old server
	}
	return o
}

// runUnder runs the command while the lock is held. When it returns, the command has ended, and the
// lock is released or no longer renewed. work is the context that Hold gives to its function.
func (r *runner) runUnder(work context.Context, lock *client.Ticket) error {
	plan := job.PlanFor(wholeSeconds(r.flags.lease), r.flags.killAfter)
	if lock.Remaining() < 2*plan.Term {
		// After a wait, a short lease may be almost over. If the renewal fails, job.Run sees the
		// short remaining time.
		_ = lock.Renew(context.Background(), r.flags.lease)
	}
	stopRequested, endWatch := r.watchForStop(work)
	defer endWatch() // after the release, because a write can block
	j := r.newJob(slices.Concat(withoutClientToken(r.p.env), r.jobEnviron(lock)))
	j.Token, j.Remaining, j.Lost, j.Plan = lock.Token(), lock.Remaining, lock.Expired(), plan
	j.WaitChildren, j.WatchKeys = r.flags.waitChildren, r.flags.isJob()
	j.Stop, j.Signals = stopRequested, r.signals
	j.Stuck = func(left []int) {
		a := advice{
			means: "run keeps trying to kill them, and keeps renewing the lock.",
			todo:  "Press Ctrl-C or send TERM to give up; the lock is then free when its lease expires.",
		}
		unkillableFault(left, a).print(r.p.stderr, "ticketing run")
	}
	end, err := j.Run()
	r.end = end
	stopReaping := job.ReapOrphans()
	defer stopReaping()
	defer r.reportChildren(end)
	defer r.reportLostOutput(end)
	return r.finish(lock, end, plan, err)
}

// newJob returns the command with the settings that don't depend on a lock.
func (r *runner) newJob(env []string) *job.Job {
	j := &job.Job{
		Key:            r.key,
		Argv:           r.argv,
		Env:            env,
		Stdin:          r.p.stdin,
		Stdout:         r.p.stdout,
		Stderr:         r.p.stderr,
		Timeout:        r.flags.timeout,
		KillAfter:      r.flags.killAfter,
		FinishesOnTerm: r.flags.finishesOnTerm,
		SuccessCodes:   r.flags.successCodes,
		Notify:         func(message string) { r.warn(errors.New(message), advice{}) },
	}
	if r.flags.keepOutput {
		j.KeepOutput = wire.MaxOutput
	}
	return j
}

// withoutClientToken removes the client token from an environment, because the command would pass it
// on to all its child processes. Nested runs can use TICKETING_TOKEN_FILE.
func withoutClientToken(env []string) []string {
	return slices.DeleteFunc(slices.Clone(env), func(e string) bool { return strings.HasPrefix(e, tokenEnv+"=") })
}

// jobEnviron returns the values of jobEnv.
func (r *runner) jobEnviron(lock *client.Ticket) []string {
	token := strconv.FormatUint(lock.Token(), 10)
	env := []string{
		"TICKETING_KEY=" + lock.Key(),
		"TICKETING_FENCE=" + token,
		holdingEnv + "=" + strings.Join(append(slices.Clip(r.holding), token), ","),
	}
	return append(env, r.timesEnviron()...)
}

// timesEnviron returns the values of jobEnv that need no lock.
func (r *runner) timesEnviron() (env []string) {
	if r.flags.schedule != "" {
		env = append(env, "TICKETING_TICK="+r.tick())
	}
	if r.flags.timeout > 0 {
		env = append(env, "TICKETING_DEADLINE="+time.Now().Add(r.flags.timeout).UTC().Format(deadlineFormat))
	}
	return env
}

// notStarted returns the fault for a command that can't be executed.
func notStarted(err error) *fault {
	return &fault{runNotStarted, err, advice{"The command was not started.", "Check its name, its path and its permissions."}}
}

// newGuard returns the hidden command that run starts as its guard process. The package job runs the guard before
// main, so the command only reports its failure.
func newGuard() *cobra.Command {
	return &cobra.Command{
		Use:                job.GuardCommand,
		Hidden:             true,
		DisableFlagParsing: true,
		RunE: func(*cobra.Command, []string) error {
			err := job.GuardError()
			if errors.Is(err, job.ErrNotStarted) {
				return notStarted(err)
			}
			if err == nil {
				err = errors.New("internal command: use ticketing run")
			}
			return &fault{runError, err, advice{todo: `See "ticketing run --help".`}}
		},
	}
}
