package view

import (
	"fmt"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
)

// PrintNamespaces prints a table of namespaces, if there are any. title is the heading of the first column.
func PrintNamespaces(b *strings.Builder, title string, list []apitypes.Namespace, since time.Time) {
	if len(list) == 0 {
		return
	}
	t := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "\n%s\tLOCKS\tWAITERS\tGRANTED\tOVER QUOTA\tBUSY\tDENIED\n", title)
	for _, n := range list {
		fmt.Fprintf(t, "%s*\t%s\t%s\t%d\t%d\t%d\t%d\n", cli.Printable(n.Prefix), quotaText(n.Locks), quotaText(n.Waiters),
			n.Granted, n.Locks.Rejected+n.Waiters.Rejected, n.Busy, n.Denied)
	}
	t.Flush()
	fmt.Fprintf(b, "The last four columns count since %s.\n", TotalsSinceText(since))
}

// TotalsSinceText names the time from which a server's totals count.
func TotalsSinceText(since time.Time) string {
	return since.Local().Format(time.DateTime + " MST")
}

func quotaText(q apitypes.Quota) string {
	switch {
	case q.Limit == 0:
		return strconv.Itoa(q.Use)
	case q.Use >= q.Limit:
		return fmt.Sprintf("%d of %d, FULL", q.Use, q.Limit)
	}
	return fmt.Sprintf("%d of %d", q.Use, q.Limit)
}
