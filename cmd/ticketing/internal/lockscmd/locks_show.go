package lockscmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/url"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/core/lock"
)

func newLocksShow(p *cli.Program) *cobra.Command {
	return admincli.Command(p, &cobra.Command{
		Use:   "show KEY",
		Short: "Show a lock's holder, queue and recent holders",
		Args:  cli.ExactArgs("KEY"),
	}, func(ctx context.Context, c *admincli.Call) error {
		k, err := keyWithAllHolders(ctx, c.Remote, c.Args[0])
		if err != nil {
			return err
		}
		return c.Show(k, keyText(&k))
	})
}

// keyWithAllHolders reads all pages of a key's holders.
func keyWithAllHolders(ctx context.Context, r *admincli.Remote, key string) (apitypes.KeyDetails, error) {
	var k apitypes.KeyDetails
	if err := r.Get(ctx, "/key", url.Values{"key": {key}}, &k); err != nil {
		return k, err
	}
	for k.NextHolder != "" {
		query := url.Values{"key": {key}, "after_holder": {k.NextHolder}}
		var page apitypes.KeyDetails
		if err := r.Get(ctx, "/key", query, &page); err != nil {
			return k, err
		}
		k.Holders, k.NextHolder = append(k.Holders, page.Holders...), page.NextHolder
		if len(page.Holders) == 0 {
			break
		}
	}
	return k, nil
}

// keyText returns the output of locks show without --json.
func keyText(k *apitypes.KeyDetails) string {
	var b strings.Builder
	t := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	client := func(name, address string) string {
		return cli.Printable(cmp.Or(name, "-")) + "\t" + cli.Printable(cmp.Or(address, "-"))
	}
	switch row := &k.Row; {
	case row.Holders > 0:
		printSharedKey(t, k)
	case row.Held:
		fmt.Fprintf(t, "%s\theld for %s\n", cli.Printable(row.Key), view.Measured(row.HeldFor))
		fmt.Fprintf(t, "token\t%s\n", row.Token)
		fmt.Fprintf(t, "holder\t%s\n", cli.Printable(cmp.Or(row.Client, "-")))
		fmt.Fprintf(t, "address\t%s\n", cli.Printable(cmp.Or(row.Address, "-")))
		if row.Reserved {
			end := view.ZonedTime(time.UnixMilli(k.Now+row.Expires), time.Local)
			fmt.Fprintf(t, "reserved\tfor another %s, until %s\n", view.Measured(row.Expires), end)
		} else {
			fmt.Fprintf(t, "connection\t%s\n", cli.Printable(cmp.Or(k.Holder.Connection, "closed, or on another node")))
			fmt.Fprintf(t, "lease\texpires in %s, renewed %d times\n", view.Measured(row.Expires), row.Renewals)
		}
		if row.Note != "" {
			fmt.Fprintf(t, "note\t%s\n", cli.Printable(strconv.Quote(row.Note)))
		}
		if row.Stop != nil {
			fmt.Fprintf(t, "asked to stop\t%s\n", view.StopText(row.Stop, time.Local))
		}
	case row.Cooldown > 0:
		fmt.Fprintf(t, "%s\tcooling down, %s left\n", cli.Printable(row.Key), view.Measured(row.Cooldown))
		fmt.Fprintf(t, "last token\t%s\n", cli.Printable(row.CooldownToken))
	default:
		fmt.Fprintf(t, "%s\tnot held\n", cli.Printable(row.Key))
	}
	if k.Pause != nil {
		fmt.Fprintf(t, "paused\t%s\n", view.PauseText(k.Pause, time.Local))
	}
	t.Flush()
	if len(k.Queue) > 0 {
		head, shared := "\nWAITER\tCLIENT\tADDRESS\tWAITED\tTIMES OUT IN", k.Row.Holders > 0
		for _, w := range k.Queue {
			shared = shared || w.Slots > 1
		}
		if shared {
			head += "\tMODE"
		}
		fmt.Fprintln(t, head)
		for _, w := range k.Queue {
			left := view.Measured(w.Left)
			if w.Unlimited {
				left = "no limit"
			}
			if shared {
				left += "\t" + view.LockMode(w.Slots)
			}
			fmt.Fprintf(t, "%s\t%s\t%s\t%s\n", cli.Printable(w.ID), client(w.Client, w.Address), view.Measured(w.Waited), left)
		}
		t.Flush()
		if more := k.Total - len(k.Queue); more > 0 {
			fmt.Fprintf(&b, "and %d more waiters\n", more)
		}
	}
	if len(k.Grants) > 0 {
		fmt.Fprintln(t, "\nRECENT GRANTS\tCLIENT\tADDRESS\tHELD FOR\tENDED")
		for _, g := range k.Grants {
			ended := cli.Printable(g.End) + " " + view.Measured(g.Ago) + " ago"
			for _, fact := range view.GrantFacts(&g.Details) {
				ended += ", " + cli.Printable(fact)
			}
			if g.Cooldown > 0 {
				ended += ", cooldown " + view.Measured(g.Cooldown)
			}
			fmt.Fprintf(t, "%s\t%s\t%s\t%s\n", g.Token, client(g.Client, g.Address), view.Measured(g.HeldFor), ended)
		}
		t.Flush()
	}
	return b.String()
}

// printSharedKey prints the limit and the holders of a key that is not held exclusively.
func printSharedKey(t io.Writer, k *apitypes.KeyDetails) {
	row := &k.Row
	fmt.Fprintf(t, "%s\theld by %d\n", cli.Printable(row.Key), row.Holders)
	if row.Slots == lock.Unlimited {
		fmt.Fprintln(t, "limit\tnone")
	} else {
		fmt.Fprintf(t, "limit\t%d, set by %s (token %s)\n", row.Slots, cli.Printable(cmp.Or(row.Client, row.Address)), cli.Printable(row.Token))
	}
	fmt.Fprintln(t, "\nTOKEN\tHOLDER\tADDRESS\tMODE\tHELD FOR\tEXPIRES IN\tNOTE")
	for _, h := range k.Holders {
		note := "-"
		if h.Note != "" {
			note = strconv.Quote(h.Note)
		}
		if h.Stop != nil {
			note = strings.TrimPrefix(note+" (asked to stop by "+h.Stop.By+")", "- ")
		}
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\t%s\t%s\n", cli.Printable(h.Token), cli.Printable(cmp.Or(h.Client, "-")), cli.Printable(cmp.Or(h.Address, "-")),
			view.LockMode(h.Slots), view.Measured(h.HeldFor), view.Measured(h.Expires), cli.Printable(note))
	}
}
