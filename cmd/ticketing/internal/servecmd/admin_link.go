package servecmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
)

func newAdminLink(p *cli.Program) *cobra.Command {
	return admincli.Command(p, &cobra.Command{
		Use:   "link",
		Short: "Print a new one-time sign-in link",
		Args:  cli.ExactArgs(),
	}, func(ctx context.Context, c *admincli.Call) error {
		if err := c.KeepNamedServer(); err != nil { // a link of another node opens only on that node's machine
			return cli.UsageFault(c.Cmd, err)
		}
		p.KeepStdoutPrivate()
		var made linkJSON
		if err := c.Ask(ctx, &adminclient.Request{Path: "/session/link", Body: []byte{}, Timeout: adminclient.RequestTimeout}, adminclient.Decode(&made)); err != nil {
			return err
		}
		return c.Show(made, cli.Printable(made.Link))
	})
}

// linkJSON is the output of admin link --json.
type linkJSON struct {
	Link string `json:"link"`
}
