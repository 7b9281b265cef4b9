package main

import (
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/signals"
)

func newRenew(p *program) *cobra.Command {
	var (
		flags  clientFlags
		lease  time.Duration
		asJSON bool
	)
	cmd := &cobra.Command{
		Use:               "renew KEY TOKEN",
		Short:             "Renew a lock",
		Args:              exactArgs("KEY", "TOKEN"),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			key := args[0]
			token, err := parseToken(args[1])
			if err != nil {
				return usageFault(cmd, err)
			}
			warnOfKey(p, args[0])
			broker, err := flags.connect(p)
			if err != nil {
				return renewFault(cmd.Context(), err)
			}
			defer broker.Close()
			ctx, stop := signals.Interruptible(cmd.Context())
			defer stop()
			if err := broker.Renew(ctx, key, token, lease); err != nil {
				return renewFault(ctx, err)
			}
			lease = wholeSeconds(lease)
			if asJSON {
				return printJSON(p.stdout, renewJSON{key, strconv.FormatUint(token, 10), seconds(lease)})
			}
			return printText(p.stdout, "renewed %q for %s", key, lease)
		},
	}
	durationVar(cmd.Flags(), &lease, "lease", client.DefaultLease, "minimum time until the lock expires, 1s to 250s")
	jsonFlag(cmd, &asJSON)
	flags.add(cmd)
	return cmd
}

// renewJSON is the output of renew --json.
type renewJSON struct {
	Key   string  `json:"key"`
	Token string  `json:"token"`
	Lease seconds `json:"lease"`
}
