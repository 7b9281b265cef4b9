package main

import (
	"strconv"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/signals"
)

func newRelease(p *program) *cobra.Command {
	var (
		flags   clientFlags
		options client.ReleaseOptions
		asJSON  bool
	)
	cmd := &cobra.Command{
		Use:               "release KEY TOKEN",
		Short:             "Release a lock",
		Args:              exactArgs("KEY", "TOKEN"),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			key := args[0]
			token, err := parseToken(args[1])
			if err == nil {
				err = checkCooldown("cooldown", options.Cooldown)
			}
			if err != nil {
				return usageFault(cmd, err)
			}
			warnOfKey(p, args[0])
			broker, err := flags.connect(p)
			if err != nil {
				return releaseFault(cmd.Context(), err)
			}
			defer broker.Close()
			ctx, stop := signals.Interruptible(inTrace(cmd.Context(), p))
			defer stop()
			if err := broker.ReleaseWith(ctx, key, token, options); err != nil {
				return releaseFault(ctx, err)
			}
			if asJSON {
				return printJSON(p.stdout, releaseJSON{key, strconv.FormatUint(token, 10), true})
			}
			return printText(p.stdout, "released %q", key)
		},
	}
	durationVar(cmd.Flags(), &options.Cooldown, "cooldown", 0, "keep the key unavailable for this time, up to 7d")
	jsonFlag(cmd, &asJSON)
	flags.add(cmd)
	return cmd
}

// releaseJSON is the output of release --json.
type releaseJSON struct {
	Key      string `json:"key"`
	Token    string `json:"token"`
	Released bool   `json:"released"`
}
