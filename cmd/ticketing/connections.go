package main

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/api"
)

func newConnections(p *program) *cobra.Command {
	return group("connections", "List and close client connections", newConnectionsList(p), newConnectionsClose(p))
}

func newConnectionsList(p *program) *cobra.Command {
	return remoteCommand(p, &cobra.Command{
		Use:   "list",
		Short: "List open client connections, newest first",
		Args:  exactArgs(),
	}, func(ctx context.Context, c *call) error {
		var list api.ConnectionList
		if err := c.Get(ctx, "/connections", nil, &list); err != nil {
			return err
		}
		return c.show(list, connectionsText(&list))
	})
}

func connectionsText(c *api.ConnectionList) string {
	var b strings.Builder
	t := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "ID\tCLIENT\tADDRESS\tTLS\tSTATE\tOPEN FOR\tPENDING")
	for _, o := range c.Open {
		fmt.Fprintf(t, "%s\t%s\t%s\t%t\t%s\t%s\t%d\n", printable(o.ID), shortened(printable(cmp.Or(o.Client, "-")), maxClient),
			printable(o.Address), o.TLS, printable(o.State), measured(o.Age), o.Pending)
	}
	t.Flush()
	fmt.Fprintf(&b, "\n%d of %d connections, the limit is %d", len(c.Open), c.Total, c.Limit)
	return b.String()
}

func newConnectionsClose(p *program) *cobra.Command {
	return changeCommand(p, &cobra.Command{
		Use:   "close ID",
		Short: "Close a client connection",
		Args:  exactArgs("ID"),
	}, change{
		action: "close-connection",
		fields: func(args []string) (fields, error) { return fields{"connection": args[0]}, nil },
		done:   "closed connection {connection}",
	})
}
