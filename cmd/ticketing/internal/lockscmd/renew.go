package lockscmd

import (
	"cmp"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
	"github.com/ticketing-io/ticketing/internal/base/duration"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

func newRenew(p *cli.Program) *cobra.Command {
	var (
		flags          lockcli.Flags
		lease, reserve time.Duration
		asJSON         bool
	)
	cmd := &cobra.Command{
		Use:               "renew KEY TOKEN",
		Short:             "Renew a lock, or extend a reservation",
		Args:              cli.ExactArgs("KEY", "TOKEN"),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			key := args[0]
			token, err := lockcli.ParseToken(args[1])
			if err != nil {
				return cli.UsageFault(cmd, err)
			}
			if err := checkReserve(cmd, reserve); err != nil {
				return err
			}
			lockcli.WarnOfKey(p, args[0])
			broker, err := flags.Connect(p, reserving(reserve))
			if err != nil {
				return lockcli.RenewFault(cmd.Context(), err)
			}
			defer broker.Close()
			ctx, stop := signals.Interruptible(cmd.Context())
			defer stop()

			var reserved time.Duration
			if reserve != 0 {
				reserved, err = clienthook.ScriptOf(broker).Reserve(ctx, key, token, reserve)
			} else {
				reserved, err = clienthook.ScriptOf(broker).Renew(ctx, key, token, lease)
			}
			if err != nil {
				return lockcli.RenewFault(ctx, err)
			}
			asked := cmp.Or(reserve, lockcli.WholeSeconds(lease))
			switch {
			case asJSON:
				result := renewJSON{key, strconv.FormatUint(token, 10), cli.Seconds(asked), cli.Seconds(reserved)}
				return cli.PrintJSON(p.Stdout, result)
			case reserved != 0:
				return cli.PrintText(p.Stdout, "%q is reserved for another %s", key, duration.Measured(reserved))
			}
			return cli.PrintText(p.Stdout, "renewed %q for %s", key, asked)
		},
	}
	cli.DurationVar(cmd.Flags(), &lease, "lease", client.DefaultLease, "minimum time until the lock expires, 1s to 250s")
	cli.DurationVar(cmd.Flags(), &reserve, "for", 0, "reserve the lock for at least this long from now, 1s to 7d")
	cli.NotBoth(cmd, "for", "lease")
	cli.JSONFlag(cmd, &asJSON)
	flags.Add(cmd)
	return cmd
}

// renewJSON is the output of renew --json.
type renewJSON struct {
	Key   string      `json:"key"`
	Token string      `json:"token"`
	Lease cli.Seconds `json:"lease"`

	ReservedFor cli.Seconds `json:"reserved_for,omitempty"`
}
