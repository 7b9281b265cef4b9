package main

import (
	"fmt"

	"github.com/spf13/cobra"
)

func newWaive(p *program) *cobra.Command {
	return changeCommand(p, &cobra.Command{
		Use:     "waive-grace-period " + waiver,
		Short:   "End the wait of a first start on an empty data directory",
		GroupID: groupServer,
		Long: `A server or cluster that starts on an empty data directory waits ` + gracePeriod + ` if it may have served
before, because clients may still hold its locks. "ticketing status" names the sign, such as an
installer that is more than a day old.

This command ends the wait. The argument confirms that no client still uses an old lock, and that
the old cluster no longer runs. Otherwise a key can be held twice.

Send it to one node: it counts for all nodes that start the cluster together, and for this start
only. It does not end the grace period of a restore or a recovery.`,
		Example: "  ticketing waive-grace-period " + waiver,
		Args:    exactArgs(waiver),
	}, change{
		action: "waive-grace-period",
		fields: func(args []string) (fields, error) {
			if args[0] != waiver {
				return nil, fmt.Errorf("a key could be held twice: if no client still uses an old lock, confirm that with %s", waiver)
			}
			return fields{"confirm": waiver}, nil
		},
		done: "grace period waived: the first start continues",
	})
}
