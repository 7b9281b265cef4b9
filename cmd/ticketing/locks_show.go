package main

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/api"
)

func newLocksShow(p *program) *cobra.Command {
	return remoteCommand(p, &cobra.Command{
		Use:     "show KEY",
		Short:   "Show the holder, the queue and the recent grants of a key",
		Long:    "Show who holds a key, who waits for it, and its recent grants.",
		Example: "  ticketing locks show order-42",
		Args:    exactArgs("KEY"),
	}, func(ctx context.Context, c *call) error {
		var k api.KeyDetails
		if err := c.Get(ctx, "/key", url.Values{"key": {c.args[0]}}, &k); err != nil {
			return err
		}
		return c.show(k, keyText(&k))
	})
}

// keyText returns the output of locks show without --json.
func keyText(k *api.KeyDetails) string {
	var b strings.Builder
	t := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	client := func(name, address string) string {
		return printable(cmp.Or(name, "-")) + "\t" + printable(cmp.Or(address, "-"))
	}
	switch row := &k.Row; {
	case row.Held:
		fmt.Fprintf(t, "%s\theld for %s\n", printable(row.Key), rounded(row.HeldFor))
		fmt.Fprintf(t, "token\t%s\n", row.Token)
		fmt.Fprintf(t, "holder\t%s\n", printable(cmp.Or(row.Client, "-")))
		fmt.Fprintf(t, "address\t%s\n", printable(cmp.Or(row.Address, "-")))
		fmt.Fprintf(t, "connection\t%s\n", printable(cmp.Or(k.Holder.Connection, "closed, or on another node")))
		fmt.Fprintf(t, "lease\texpires in %s, renewed %d times\n", rounded(row.Expires), row.Renewals)
	case row.Cooldown > 0:
		fmt.Fprintf(t, "%s\tcooling down, %s left\n", printable(row.Key), rounded(row.Cooldown))
		fmt.Fprintf(t, "last token\t%s\n", printable(row.CooldownToken))
	default:
		fmt.Fprintf(t, "%s\tnot held\n", printable(row.Key))
	}
	t.Flush()
	if len(k.Queue) > 0 {
		fmt.Fprintln(t, "\nWAITER\tCLIENT\tADDRESS\tWAITED\tTIMES OUT IN")
		for _, w := range k.Queue {
			left := rounded(w.Left)
			if w.Unlimited {
				left = "no limit"
			}
			fmt.Fprintf(t, "%s\t%s\t%s\t%s\n", printable(w.ID), client(w.Client, w.Address), rounded(w.Waited), left)
		}
		t.Flush()
		if more := k.Total - len(k.Queue); more > 0 {
			fmt.Fprintf(&b, "and %d more waiters\n", more)
		}
	}
	if len(k.Grants) > 0 {
		fmt.Fprintln(t, "\nRECENT GRANTS\tCLIENT\tADDRESS\tHELD FOR\tENDED")
		for _, g := range k.Grants {
			ended := printable(g.End) + " " + rounded(g.Ago) + " ago"
			if g.Cooldown > 0 {
				ended += ", cooldown " + roundedToMillis(g.Cooldown)
			}
			fmt.Fprintf(t, "%s\t%s\t%s\t%s\n", g.Token, client(g.Client, g.Address), rounded(g.HeldFor), ended)
		}
		t.Flush()
	}
	return b.String()
}
