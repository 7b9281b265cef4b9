package main

import (
	"errors"

	"github.com/spf13/cobra"
)

func newDrain(p *program) *cobra.Command {
	turn := restartTurn{timeout: defaultTurnTimeout}
	cmd := &cobra.Command{
		Use:   "drain",
		Short: "Take a server or a cluster node out of service",
		Args:  exactArgs(),
	}
	cmd.Flags().BoolVar(&turn.on, "in-turn", false, "wait until no other member is down or restarts")
	durationVar(cmd.Flags(), &turn.timeout, "timeout", turn.timeout, "with --in-turn: longest time to wait")
	return changeCommand(p, cmd, change{
		action: "drain",
		fields: func([]string) (fields, error) {
			if !turn.on && cmd.Flags().Changed("timeout") {
				return nil, errors.New("--timeout requires --in-turn")
			}
			return fields{}, nil
		},
		before:    turn.await,
		done:      "drained: the node is out of service until it is restarted",
		namedOnly: true,
	})
}
