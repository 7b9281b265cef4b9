package lockscmd

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

const (
	// reserveTime is how long acquire tries to reserve a lock that it was granted. It outlasts a failover.
	reserveTime = 30 * time.Second
	// reservePause is the time between two of those attempts.
	reservePause = 250 * time.Millisecond
)

// durationTodo is the advice for an acquire with neither --lease nor --for.
const durationTodo = "To hold it while one command runs: ticketing run KEY -- COMMAND\n" +
	"To hold it across the steps of a pipeline, for up to 7 days: add --for 2h\n" +
	`For a short lease of up to 250 seconds, which "ticketing renew" extends: add --lease 30s`

// acquisition is one execution of acquire.
type acquisition struct {
	p       *cli.Program
	broker  *client.Broker
	key     string
	order   clienthook.Order
	reserve time.Duration // 0 with --lease
	try     bool
	asJSON  bool
}

func newAcquire(p *cli.Program) *cobra.Command {
	var flags lockcli.Flags
	a := acquisition{p: p}
	cmd := &cobra.Command{
		Use:               "acquire KEY",
		Short:             "Acquire a lock for a given time, and print its fencing token",
		Args:              cli.ExactArgs("KEY"),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			a.key = args[0]
			if err := a.checkFlags(cmd); err != nil {
				return err
			}
			signals.SurvivePipes() // so that acquire can release the lock if printing the token fails
			if cli.IsClosed(p.Stdout) {
				return cli.NewFault(exitcode.Error, errors.New("cannot print the fencing token: stdout is closed"),
					"Nothing was acquired.", "Check where the output goes.")
			}
			lockcli.WarnOfKey(p, a.key)
			broker, err := flags.Connect(p, reserving(a.reserve))
			if err != nil {
				return lockcli.AcquireFault(cmd.Context(), err)
			}
			defer broker.Close()
			a.broker = broker
			ctx, stop := signals.Interruptible(lockcli.InTrace(cmd.Context(), p))
			defer stop()
			return a.run(ctx)
		},
	}
	fs := cmd.Flags()
	cli.DurationVar(fs, &a.reserve, "for", 0, "reserve the lock for this long, 1s to 7d")
	cli.DurationVar(fs, &a.order.Lease, "lease", 0, "let the lock expire after this time unless renewed, 1s to 250s")
	cli.TextVar(fs, &a.order.Note, "note", "TEXT", "tell others what the lock is for, such as a pipeline's URL")
	cli.DurationVar(fs, &a.order.Wait, "wait", lockcli.DefaultWait, "how long to wait for the lock, up to 365d")
	fs.BoolVar(&a.try, "try", false, "give up at once if the lock is held; same as --wait 0s")
	cli.NotBoth(cmd, "for", "lease")
	cli.NotBoth(cmd, "try", "wait")
	cli.JSONFlag(cmd, &a.asJSON)
	flags.Add(cmd)
	return cmd
}

// checkFlags checks the durations, and completes the order.
func (a *acquisition) checkFlags(cmd *cobra.Command) error {
	if !cmd.Flags().Changed("for") && !cmd.Flags().Changed("lease") {
		return cli.NewFault(exitcode.Usage, errors.New("missing --for or --lease: say how long the lock should last"),
			"Nothing was acquired.", jobs.WithKey(durationTodo, a.key))
	}
	if err := checkReserve(cmd, a.reserve); err != nil {
		return err
	}
	if a.order.Lease > wire.MaxLease*time.Second {
		err := fmt.Errorf("invalid --lease %s: must be 1s to 250s; for a longer lock, use --for", a.order.Lease)
		return cli.UsageFault(cmd, err)
	}
	if a.order.Wait < 0 || a.order.Wait > wire.MaxLongWait {
		return cli.UsageFault(cmd, fmt.Errorf("invalid --wait %s: must be 0s to 365d", a.order.Wait))
	}

	a.order.Wait = lockcli.WholeSeconds(a.order.Wait)
	if a.try {
		a.order.Wait = 0
	}
	if a.reserve != 0 { // if the grant's reply is lost, the key is blocked only for this long
		a.order.Lease = min(a.reserve, client.DefaultLease)
	}
	return nil
}

// grantJSON is the output of acquire --json. Token and Owner are strings, because many JSON parsers
// keep only 53 bits of a number.
type grantJSON struct {
	Key       string      `json:"key"`
	Token     string      `json:"token"`
	Owner     string      `json:"owner"`
	Domain    string      `json:"domain"`
	Lease     cli.Seconds `json:"lease"`
	Remaining cli.Seconds `json:"remaining"`
	Renewing  bool        `json:"renewing"` // always false
	Reserved  bool        `json:"reserved,omitempty"`
}

// run acquires the lock and prints its token. Without that, the caller couldn't release the lock, so after an error
// run does.
func (a *acquisition) run(ctx context.Context) error {
	a.order.Waiting = a.waitReporter(ctx)
	grant, err := clienthook.ScriptOf(a.broker).Acquire(ctx, a.key, a.order)
	if err != nil {
		f := lockcli.AcquireFault(ctx, err)
		f.Todo = jobs.WithKey(f.Todo, a.key)
		return f
	}

	lease := lockcli.WholeSeconds(a.order.Lease)
	if a.reserve != 0 {
		lease = a.reserve
		grant.Remaining, err = a.reserveGrant(ctx, grant.Token)
		if err != nil {
			return a.giveBack(ctx, grant.Token, reserveFault(ctx, err))
		}
	}
	if err := a.print(grant, lease); err != nil {
		return a.giveBack(ctx, grant.Token, cli.NewFault(exitcode.Error, err, "", "Check where the output goes."))
	}
	return nil
}

// reserveGrant makes the lock a reservation, and returns how long that certainly lasts.
func (a *acquisition) reserveGrant(ctx context.Context, token uint64) (time.Duration, error) {
	giveUp := time.Now().Add(reserveTime)
	for {
		began := time.Now()
		_, err := clienthook.ScriptOf(a.broker).Reserve(ctx, a.key, token, a.reserve)
		switch {
		case ctx.Err() != nil: // even after a success, because the caller may no longer read the token
			return 0, fmt.Errorf("%w: %w", client.ErrCancelled, context.Cause(ctx))
		case !clienthook.WorthRetrying(err) || time.Now().After(giveUp):
			return max(a.reserve-time.Since(began), 0), err
		}
		lockcli.Sleep(ctx, reservePause)
	}
}

func reserveFault(ctx context.Context, err error) *cli.Fault {
	f := lockcli.AcquireFault(ctx, err)
	f.Err = fmt.Errorf("the lock was granted, but no reservation was confirmed: %w", err)
	return f
}

func (a *acquisition) print(g clienthook.Grant, lease time.Duration) error {
	token := strconv.FormatUint(g.Token, 10)
	if !a.asJSON {
		return cli.PrintText(a.p.Stdout, "%s", token)
	}
	return cli.PrintJSON(a.p.Stdout, grantJSON{
		Key: a.key, Token: token, Owner: strconv.FormatUint(g.Owner, 10), Domain: g.Domain,
		Lease: cli.Seconds(lease), Remaining: cli.Seconds(g.Remaining), Reserved: a.reserve != 0,
	})
}

// giveBack releases a lock whose token the caller won't get because of f, and adds the result to f.
func (a *acquisition) giveBack(ctx context.Context, token uint64, f *cli.Fault) *cli.Fault {
	err := a.broker.Release(context.WithoutCancel(ctx), a.key, token)
	switch {
	case err == nil:
		f.Means = "The lock was released."
	case errors.Is(err, client.ErrNotCurrent):
		f.Means = "The lock is no longer held."
	default:
		f.Means = "The lock could not be released, and may stay held for as long as you asked for: " +
			cli.Printable(err.Error())
		f.Todo = fmt.Sprintf("Release it when a server answers: %s %d", view.CommandFor("release", a.key), token)
	}
	return f
}
