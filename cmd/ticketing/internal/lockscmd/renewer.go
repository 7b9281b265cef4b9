package lockscmd

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/internal/background"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

const (
	// renewerCommand is the hidden command of the process that renews a lock for a shell.
	renewerCommand = "keep-renewed"
	// renewalInterval leaves two thirds of the lease for further attempts.
	renewalInterval = client.DefaultLease / 3
	// renewalPause is the time from a failed renewal to the next attempt.
	renewalPause = 2 * time.Second
	// shellInterval is how often a renewer checks that the shell still runs.
	shellInterval = time.Second
	// maxOrderSize is the size of an encoded renewalOrder in bytes. It has room for the largest client file.
	maxOrderSize = 8 << 20
)

// newRenewer returns the hidden command that acquire starts. It reads its order from stdin, and writes one byte to
// stdout when it has accepted it.
func newRenewer(p *cli.Program) *cobra.Command {
	return &cobra.Command{
		Use:                renewerCommand,
		Hidden:             true,
		DisableFlagParsing: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			var order renewalOrder
			input := json.NewDecoder(io.LimitReader(p.Stdin, maxOrderSize))
			if cli.IsTerminalStream(p.Stdin) || input.Decode(&order) != nil {
				err := errors.New("internal command: use ticketing acquire")
				return cli.NewFault(exitcode.Usage, err, "", `See "ticketing acquire --help".`)
			}
			background.NameProcess()
			config := order.config()
			clienthook.SetKnownFile(&config, order.File)
			broker, err := client.New(config)
			if err != nil {
				return err
			}
			defer broker.Close()
			signals.SurvivePipes()
			_, _ = p.Stdout.Write([]byte{1}) // acquire may have stopped waiting for it
			keepRenewed(cmd.Context(), broker, order.Key, order.FencingToken, order.Shell.Runs)
			return nil
		},
	}
}

// keepRenewed renews a lock until it is gone or the shell has ended. It never releases the lock, because the work may
// go on in another shell, such as that of a recipe's next line.
func keepRenewed(ctx context.Context, broker *client.Broker, key string, token uint64, shellRuns func() bool) {
	ctx, end := context.WithCancel(ctx)
	defer end()
	var tasks sync.WaitGroup
	tasks.Go(func() {
		defer end()
		renewUntilLost(ctx, broker, key, token)
	})
	tasks.Go(func() {
		defer end()
		for ctx.Err() == nil && shellRuns() {
			pause(ctx, shellInterval)
		}
	})
	// If the lock can't be observed, the next renewal notices its release.
	for seen, err := range broker.Observe(ctx, key) {
		isHeld := slices.ContainsFunc(seen.Holders, func(h client.Holder) bool { return h.Token == token })
		if err == nil && !isHeld {
			end()
		}
	}
	tasks.Wait()
}

// renewUntilLost outlasts any outage, because a lease stands still while no server runs.
func renewUntilLost(ctx context.Context, broker *client.Broker, key string, token uint64) {
	pause(ctx, renewalInterval)
	for ctx.Err() == nil {
		err := broker.Renew(ctx, key, token, client.DefaultLease)
		switch {
		case err == nil:
			pause(ctx, renewalInterval)
		case errors.Is(err, client.ErrNotCurrent):
			return
		default:
			pause(ctx, renewalPause)
		}
	}
}

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
