// Package lockscmd has the commands for single locks: acquire, renew, release and holder for clients, and locks for admins.
package lockscmd

import (
	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
)

// Commands returns the commands of this group.
func Commands(p *cli.Program) []*cobra.Command {
	return []*cobra.Command{newAcquire(p), newRenew(p), newRelease(p), newHolder(p), newLocks(p)}
}
