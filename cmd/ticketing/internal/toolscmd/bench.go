package toolscmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/toolscmd/bench"
	"github.com/ticketing-io/ticketing/core/wire"
)

// Limits for the flags of bench. Beyond them, it would mainly measure its own memory.
const (
	maxBenchLoops       = 1 << 16 // limit for workers times pipeline
	maxBenchKeys        = 1 << 20
	maxBenchConnections = 1024
)

// benchReadyTimeout is how long bench waits for a connection to the server.
const benchReadyTimeout = 5 * time.Second

func newBench(p *cli.Program) *cobra.Command {
	var (
		flags  lockcli.Flags
		plan   bench.Plan
		asJSON bool
	)
	cmd := &cobra.Command{
		Use:               "bench",
		Short:             "Benchmark a server and verify mutual exclusion",
		Args:              cli.ExactArgs(),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkPlan(plan); err != nil {
				return cli.UsageFault(cmd, err)
			}
			return runBench(cmd.Context(), p, &flags, plan, asJSON)
		},
	}
	fs := cmd.Flags()
	fs.IntVar(&plan.Workers, "workers", 16, "number of concurrent workers")
	fs.IntVar(&plan.Keys, "keys", 0, "number of keys that all workers share; 0 gives each worker its own key")
	plan.Prefix = "bench-"
	cli.TextVar(fs, &plan.Prefix, "prefix", "TEXT", "prefix for the keys, which end with a number")
	cli.DurationVar(fs, &plan.Duration, "duration", 5*time.Second, "duration of the benchmark")
	fs.Int64Var(&plan.Count, "count", 0, "stop after this many pairs, instead of after --duration")
	cli.DurationVar(fs, &plan.Wait, "wait", lockcli.DefaultWait, "how long to wait for each lock, 0s to 255s")
	cli.DurationVar(fs, &plan.Lease, "lease", client.DefaultLease, "lease of each lock, 1s to 250s")
	cli.DurationVar(fs, &plan.Hold, "hold", 0, "how long to hold each lock")
	fs.IntVar(&plan.Connections, "connections", 1, "number of clients that the workers are spread over")
	fs.IntVar(&plan.Pipeline, "pipeline", 1, "number of pairs that each worker has in flight")
	cli.NotBoth(cmd, "count", "duration")
	cli.JSONFlag(cmd, &asJSON)
	flags.Add(cmd)
	return cmd
}

// checkPlan returns all errors in a plan.
func checkPlan(b bench.Plan) error {
	var faults []error
	bound := func(flag string, n, low, high int) {
		if n < low || n > high {
			faults = append(faults, fmt.Errorf("invalid --%s %d: must be %d to %d", flag, n, low, high))
		}
	}
	bound("workers", b.Workers, 1, maxBenchLoops)
	bound("pipeline", b.Pipeline, 1, maxBenchLoops)
	bound("keys", b.Keys, 0, maxBenchKeys)
	bound("connections", b.Connections, 1, maxBenchConnections)
	if !wire.ValidKey(fmt.Sprint(b.Prefix, maxBenchKeys)) {
		faults = append(faults, fmt.Errorf("invalid --prefix %.80q: keys have up to %d bytes, and no spaces", b.Prefix, wire.MaxKey))
	}
	if b.Count < 0 {
		faults = append(faults, fmt.Errorf("invalid --count %d: must not be negative", b.Count))
	}
	if b.Count == 0 && b.Duration <= 0 {
		faults = append(faults, fmt.Errorf("invalid --duration %s: must be greater than 0s", b.Duration))
	}
	if b.Hold < 0 {
		faults = append(faults, fmt.Errorf("invalid --hold %s: must not be negative", b.Hold))
	}
	if len(faults) == 0 && b.Loops() > maxBenchLoops {
		faults = append(faults, fmt.Errorf("too many pairs in flight: --workers times --pipeline is %d, the limit is %d", b.Loops(), maxBenchLoops))
	}
	return errors.Join(faults...)
}

// runBench runs a benchmark and prints the result.
func runBench(ctx context.Context, p *cli.Program, flags *lockcli.Flags, plan bench.Plan, asJSON bool) error {
	ctx, stop := signals.Interruptible(ctx)
	defer stop()
	brokers, err := benchBrokers(ctx, p, flags, plan)
	defer func() {
		for _, b := range brokers {
			b.Close()
		}
	}()
	if err != nil {
		return lockcli.AcquireFault(ctx, err)
	}
	result := bench.Run(ctx, plan, brokers, func(err error) string { return lockcli.OutcomeOf(err).Kind }, p.Stderr)
	if asJSON {
		err = cli.PrintJSON(p.Stdout, result)
	} else {
		err = printBench(p.Stdout, result)
	}
	return errors.Join(benchFault(result), err)
}

// benchBrokers creates the brokers and waits until each is connected. After an error, it also returns the
// brokers that it has created, so that the caller can close them.
func benchBrokers(ctx context.Context, p *cli.Program, flags *lockcli.Flags, plan bench.Plan) ([]*client.Broker, error) {
	perBroker := (plan.Loops() + plan.Connections - 1) / plan.Connections
	var brokers []*client.Broker
	for range plan.Connections {
		broker, err := flags.Connect(p, func(c *client.Config) {
			c.MaxPending = min(max(perBroker, client.DefaultMaxPending), client.MaxPendingLimit)
		})
		if err != nil {
			return brokers, err
		}
		brokers = append(brokers, broker)
	}
	ctx, cancel := context.WithTimeout(ctx, benchReadyTimeout)
	defer cancel()
	for _, broker := range brokers {
		if err := broker.WaitReady(ctx); err != nil {
			return brokers, err
		}
	}
	return brokers, nil
}
