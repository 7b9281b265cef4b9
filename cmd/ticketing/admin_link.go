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
		Args:  exactArgs(),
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
