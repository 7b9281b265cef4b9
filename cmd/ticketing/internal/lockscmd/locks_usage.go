package lockscmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
)

func newLocksUsage(p *cli.Program) *cobra.Command {
	return admincli.Command(p, &cobra.Command{
		Use:   "usage",
		Short: "Show who has the most locks and waiters",
		Args:  cli.ExactArgs(),
	}, func(ctx context.Context, c *admincli.Call) error {
		var all struct {
			apitypes.Usage
			apitypes.NamespaceList
		}
		for _, path := range []string{"/usage", "/namespaces"} {
			if err := c.Get(ctx, path, nil, &all); err != nil {
				return err
			}
		}
		var b strings.Builder
		fmt.Fprintf(&b, "%d held%s, %d waiting\n", all.Locks.Total-all.Cooling, view.CoolingText(all.Cooling), all.Waiters.Total)
		printUsage(&b, "LOCKS", all.Locks)
		printUsage(&b, "WAITERS", all.Waiters)
		view.PrintNamespaces(&b, "NAMESPACE", all.Namespaces, all.TotalsSince)
		return c.Show(all, b.String())
	})
}

// printUsage prints a table of clients and one of prefixes. Names are complete, because commands take them.
func printUsage(b *strings.Builder, unit string, s apitypes.UsageSummary) {
	list := func(title string, parts []apitypes.UsagePart) {
		if len(parts) == 0 {
			return
		}
		fmt.Fprintf(b, "\n%7s  %s\n", unit, title)
		rest := s.Total
		for _, p := range parts {
			fmt.Fprintf(b, "%7d  %s\n", p.Count, cli.Printable(p.Name))
			rest -= p.Count
		}
		if rest > 0 {
			fmt.Fprintf(b, "%7d  (others)\n", rest)
		}
	}
	list("CLIENT", s.Clients)
	list("PREFIX", s.Prefixes)
}
