package main

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/adminclient"
)

func newAdminLink(p *program) *cobra.Command {
	return remoteCommand(p, &cobra.Command{
		Use:   "link",
		Short: "Print a new one-time sign-in link",
		Long: `Print a new one-time link to sign in to the console. The previous link becomes invalid.

This works only for a server without admin credentials. Such a server also prints a link when it
starts.`,
		Example: "  ticketing admin link",
		Args:    exactArgs(),
	}, func(ctx context.Context, c *call) error {
		if err := c.KeepNamedServer(); err != nil { // a link of another node opens only on that node's machine
			return usageFault(c.cmd, err)
		}
		var made linkJSON
		if err := c.Ask(ctx, &adminclient.Request{Path: "/session/link", Body: []byte{}, Timeout: adminclient.RequestTimeout}, adminclient.Decode(&made)); err != nil {
			return err
		}
		return c.show(made, printable(made.Link))
	})
}

// linkJSON is the output of admin link --json.
type linkJSON struct {
	Link string `json:"link"`
}
