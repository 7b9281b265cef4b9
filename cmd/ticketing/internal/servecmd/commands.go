// Package servecmd implements "ticketing serve", and the commands that work with a server's local configuration: check-config,
// reload, admin and webhook. The server itself is in cmd/internal/instance.
package servecmd

import (
	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
)

// Commands returns the commands of this group.
func Commands(p *cli.Program) []*cobra.Command {
	return []*cobra.Command{newServe(p), newCheckConfig(p), newReload(p), newAdmin(p), newWebhook(p)}
}
