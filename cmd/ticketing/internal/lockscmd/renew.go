package lockscmd

import (
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
)

func newRenew(p *cli.Program) *cobra.Command {
	var (
		flags  lockcli.Flags
		lease  time.Duration
		asJSON bool
	)
	cmd := &cobra.Command{
		Use:               "renew KEY TOKEN",
		Short:             "Renew a lock",
		Args:              cli.ExactArgs("KEY", "TOKEN"),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			key := args[0]
			token, err := lockcli.ParseToken(args[1])
			if err != nil {
				return cli.UsageFault(cmd, err)
			}
			lockcli.WarnOfKey(p, args[0])
			broker, err := flags.Connect(p)
			if err != nil {
				return lockcli.RenewFault(cmd.Context(), err)
			}
			defer broker.Close()
			ctx, stop := signals.Interruptible(cmd.Context())
			defer stop()
			if err := broker.Renew(ctx, key, token, lease); err != nil {
				return lockcli.RenewFault(ctx, err)
			}
			lease = lockcli.WholeSeconds(lease)
			if asJSON {
				return cli.PrintJSON(p.Stdout, renewJSON{key, strconv.FormatUint(token, 10), cli.Seconds(lease)})
			}
			return cli.PrintText(p.Stdout, "renewed %q for %s", key, lease)
		},
	}
	cli.DurationVar(cmd.Flags(), &lease, "lease", client.DefaultLease, "minimum time until the lock expires, 1s to 250s")
	cli.JSONFlag(cmd, &asJSON)
	flags.Add(cmd)
	return cmd
}

// renewJSON is the output of renew --json.
type renewJSON struct {
	Key   string      `json:"key"`
	Token string      `json:"token"`
	Lease cli.Seconds `json:"lease"`
}
