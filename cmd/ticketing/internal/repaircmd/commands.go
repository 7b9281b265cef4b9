// Package repaircmd has the commands that save and bring back a cluster's data: snapshot, recover and waive-grace-period.
package repaircmd

import (
	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
)

// Commands returns the commands of this group.
func Commands(p *cli.Program) []*cobra.Command {
	return []*cobra.Command{newSnapshot(p), newRecover(p), newWaive(p)}
}
