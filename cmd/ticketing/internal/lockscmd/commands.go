// Package lockscmd implements the commands that work with individual locks. Scripts use acquire, renew, release and holder, and
// admins use the subcommands of "ticketing locks".
package lockscmd

import (
	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
)

// Commands returns the commands of this group.
func Commands(p *cli.Program) []*cobra.Command {
	return []*cobra.Command{newAcquire(p), newRenew(p), newRelease(p), newHolder(p), newLocks(p)}
}
