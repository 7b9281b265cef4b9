package main

import (
	"errors"

	"github.com/spf13/cobra"
)

func newDrain(p *program) *cobra.Command {
	turn := restartTurn{timeout: defaultTurnTimeout}
	cmd := &cobra.Command{
		Use:     "drain",
		Short:   "Take a server or a cluster node out of service",
		GroupID: groupServer,
		Long: `Take a server or a cluster node out of service before maintenance, until it is restarted. It
accepts no new connections, and waiting acquires fail as busy. A leader transfers its leadership.
The command returns when that is done.

Only the node that the flags name is drained. The other nodes of a cluster continue.

With --in-turn, the command first waits until all other members are healthy and no other node
restarts. If this takes too long, the node stays in service. Restart it right after the command
succeeds: then only one node at a time is down, even if all nodes run the command at the same time.
A server that keeps its locks in memory is not drained then, because a restart would lose them.
One of only two voters waits for a third, because the other cannot grant locks alone.`,
		Example: `  ticketing drain --reason "kernel update"
  ticketing drain --bundle locks --node b
  ticketing drain --in-turn && systemctl restart ticketing`,
		Args: exactArgs(),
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
