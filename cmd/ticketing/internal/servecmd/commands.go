// Package servecmd has serve, and the commands for a server's own files: check-config, reload, admin and webhook.
// The process that serve starts is in internal/server.
package servecmd

import (
	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
)

// Commands returns the commands of this group.
func Commands(p *cli.Program) []*cobra.Command {
	return []*cobra.Command{newServe(p), newCheckConfig(p), newReload(p), newAdmin(p), newWebhook(p)}
}
