// Package inspectcmd has the commands that show what a server does: status, history, watch, profile and connections.
// support is here too, because its archive has their output.
package inspectcmd

import (
	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
)

// Commands returns the commands of this group.
func Commands(p *cli.Program) []*cobra.Command {
	return []*cobra.Command{newStatus(p), newHistory(p), newWatchEvents(p), newProfile(p), newConnections(p), newSupport(p)}
}
