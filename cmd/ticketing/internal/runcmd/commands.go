// Package runcmd has the command run: it runs a command under a lock, or only watches it. The package supervisor
// below it supervises that command's processes.
package runcmd

import (
	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
)

// Commands returns the commands of this group.
func Commands(p *cli.Program) []*cobra.Command {
	return []*cobra.Command{newRun(p), newGuard(p), newSender(p)}
}
