package main

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/api"
)

func newLocksUsage(p *program) *cobra.Command {
	return remoteCommand(p, &cobra.Command{
		Use:   "usage",
		Short: "Show which clients, prefixes and namespaces have the locks and waiters",
		Args:  exactArgs(),
	}, func(ctx context.Context, c *call) error {
		var all struct {
			api.Usage
			api.NamespaceList
		}
		for _, path := range []string{"/usage", "/namespaces"} {
			if err := c.Get(ctx, path, nil, &all); err != nil {
				return err
			}
		}
		var b strings.Builder
		fmt.Fprintf(&b, "%d held%s, %d waiting\n", all.Locks.Total-all.Cooling, coolingText(all.Cooling), all.Waiters.Total)
		printUsage(&b, "LOCKS", all.Locks)
		printUsage(&b, "WAITERS", all.Waiters)
		printNamespaces(&b, "NAMESPACE", all.Namespaces, all.TotalsSince)
		return c.show(all, b.String())
	})
}

// printUsage prints a table of clients and one of prefixes. Names are complete, because commands take them.
func printUsage(b *strings.Builder, unit string, s api.UsageSummary) {
	list := func(title string, parts []api.UsagePart) {
		if len(parts) == 0 {
			return
		}
		fmt.Fprintf(b, "\n%7s  %s\n", unit, title)
		rest := s.Total
		for _, p := range parts {
			fmt.Fprintf(b, "%7d  %s\n", p.Count, printable(p.Name))
			rest -= p.Count
		}
		if rest > 0 {
			fmt.Fprintf(b, "%7d  (others)\n", rest)
		}
	}
	list("CLIENT", s.Clients)
	list("PREFIX", s.Prefixes)
}

// printNamespaces prints a table of namespaces, if there are any. title is the heading of the first column.
func printNamespaces(b *strings.Builder, title string, list []api.Namespace, since time.Time) {
	if len(list) == 0 {
		return
	}
	t := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "\n%s\tLOCKS\tWAITERS\tGRANTED\tOVER QUOTA\tBUSY\tDENIED\n", title)
	for _, n := range list {
		fmt.Fprintf(t, "%s*\t%s\t%s\t%d\t%d\t%d\t%d\n", printable(n.Prefix), quotaText(n.Locks), quotaText(n.Waiters),
			n.Granted, n.Locks.Rejected+n.Waiters.Rejected, n.Busy, n.Denied)
	}
	t.Flush()
	fmt.Fprintf(b, "The last four columns count since %s.\n", totalsSinceText(since))
}

// totalsSinceText names the time from which a server's totals count. A server of 0.2.0 sends none.
func totalsSinceText(since time.Time) string {
	if since.IsZero() {
		return "start"
	}
	return since.Local().Format(time.DateTime + " MST")
}

func quotaText(q api.Quota) string {
	switch {
	case q.Limit == 0:
		return strconv.Itoa(q.Use)
	case q.Use >= q.Limit:
		return fmt.Sprintf("%d of %d, FULL", q.Use, q.Limit)
	}
	return fmt.Sprintf("%d of %d", q.Use, q.Limit)
}
