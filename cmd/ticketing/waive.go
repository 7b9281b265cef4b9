package main

import (
	"fmt"

	"github.com/spf13/cobra"
)

func newWaive(p *program) *cobra.Command {
	return changeCommand(p, &cobra.Command{
		Use:   "waive-grace-period " + waiver,
		Short: "Accept a start on an empty data directory, and end its wait",
		Args:  exactArgs(waiver),
	}, change{
		action: "waive-grace-period",
		fields: func(args []string) (fields, error) {
			if args[0] != waiver {
				return nil, fmt.Errorf("a key could be held twice: if no client still uses an old lock, confirm that with %s", waiver)
			}
			return fields{"confirm": waiver}, nil
		},
		done: "grace period waived: the server goes on without its earlier locks and records",
	})
}
