package repaircmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
)

func newWaive(p *cli.Program) *cobra.Command {
	return admincli.ChangeCommand(p, &cobra.Command{
		Use:   "waive-grace-period " + waiver,
		Short: "Skip the wait after a crash, or a start without data",
		Args:  cli.ExactArgs(waiver),
	}, admincli.Change{
		Action: "waive-grace-period",
		Fields: func(args []string) (admincli.Fields, error) {
			if args[0] != waiver {
				return nil, fmt.Errorf("a key could be held twice: if no client still uses an old lock, confirm that with %s", waiver)
			}
			return admincli.Fields{"confirm": waiver}, nil
		},
		Done: "grace period waived: the server goes on with the locks and records that it has",
	})
}
