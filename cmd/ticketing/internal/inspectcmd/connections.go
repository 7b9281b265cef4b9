package inspectcmd

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
)

func newConnections(p *cli.Program) *cobra.Command {
	group := cli.Group("connections", "List and close client connections", newConnectionsList(p), newConnectionsClose(p))
	return cli.ListByDefault(group, newConnectionsList(p))
}

func newConnectionsList(p *cli.Program) *cobra.Command {
	var allNodes bool
	cmd := admincli.Command(p, &cobra.Command{
		Use:   "list",
		Short: "List open client connections, newest first",
		Args:  cli.ExactArgs(),
	}, func(ctx context.Context, c *admincli.Call) error {
		query := url.Values{}
		if allNodes {
			query.Set("all_nodes", "1")
		}
		var list apitypes.ConnectionList
		if err := c.Get(ctx, "/connections", query, &list); err != nil {
			return err
		}
		return c.Show(list, connectionsText(&list, allNodes))
	})
	cmd.Flags().BoolVar(&allNodes, "all-nodes", false, "include the followers, and show each connection's port and node")
	return cmd
}

func connectionsText(c *apitypes.ConnectionList, allNodes bool) string {
	var b strings.Builder
	t := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	endRow := func(port, node string) {
		if allNodes {
			fmt.Fprintf(t, "\t%s\t%s", port, node)
		}
		fmt.Fprintln(t)
	}
	fmt.Fprint(t, "ID\tCLIENT\tADDRESS\tTLS\tSTATE\tOPEN FOR\tPENDING")
	endRow("PORT", "NODE")
	for _, o := range c.Open {
		port := "lock"
		if o.HTTP {
			port = "http"
		}
		fmt.Fprintf(t, "%s\t%s\t%s\t%t\t%s\t%s\t%d", cli.Printable(o.ID), view.Shortened(cli.Printable(cmp.Or(o.Client, "-")), view.MaxClient),
			cli.Printable(o.Address), o.TLS, cli.Printable(o.State), view.Measured(o.Age), o.Pending)
		endRow(port, cli.Printable(cmp.Or(o.Node, "-")))
	}
	t.Flush()
	fmt.Fprintf(&b, "\n%d of %d connections, the limit is %d", len(c.Open), c.Total, c.Limit)
	for _, n := range c.Nodes {
		if n.Error != "" {
			fmt.Fprintf(&b, "\nthe connections of node %s are unknown: %s", cli.Printable(n.ID), cli.Printable(n.Error))
		}
	}
	return b.String()
}

func newConnectionsClose(p *cli.Program) *cobra.Command {
	return admincli.ChangeCommand(p, &cobra.Command{
		Use:   "close ID",
		Short: "Close a client connection",
		Args:  cli.ExactArgs("ID"),
	}, admincli.Change{
		Action: "close-connection",
		Fields: func(args []string) (admincli.Fields, error) { return admincli.Fields{"connection": args[0]}, nil },
		Done:   "closed connection {connection}",
	})
}
