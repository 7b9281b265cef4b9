package deploycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/adminclient"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
)

func newMembersList(p *cli.Program) *cobra.Command {
	return admincli.Command(p, &cobra.Command{
		Use:   "list",
		Short: "List the members of a cluster and their health",
		Args:  cli.ExactArgs(),
	}, func(ctx context.Context, c *admincli.Call) error {
		var list membersJSON
		c.Once = true
		err := c.Get(ctx, "/cluster", nil, &list.Cluster)
		if adminclient.IsNoLeader(err) {
			list.Nodes = adminclient.LocalViews[apitypes.Cluster](ctx, &c.Client, "/cluster")
		}
		if len(list.Nodes) > 0 {
			list.Cluster = list.Nodes[0]
		} else if err != nil {
			return err
		}
		return errors.Join(err, c.Show(list, list.text()))
	})
}

// membersJSON is the output of members list --json.
type membersJSON struct {
	apitypes.Cluster
	Nodes []apitypes.Cluster `json:"nodes,omitempty"` // without a leader: the cluster as each node sees it
}

func (m *membersJSON) text() string {
	if !m.Clustered {
		return "This is a single server, not a cluster."
	}
	var b strings.Builder
	view.PrintMembers(&b, m.Members)
	for _, one := range m.Members {
		if one.Reason != "" {
			fmt.Fprintf(&b, "%s: %s\n", cli.Printable(one.ID), cli.Printable(one.Reason))
		}
	}
	if len(m.Nodes) > 0 {
		printLogs(&b, m.Nodes)
	}
	return b.String()
}

// printLogs prints the last log entry of each node. To recover a cluster, you need the newest log.
func printLogs(b *strings.Builder, nodes []apitypes.Cluster) {
	t := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	defer t.Flush()
	fmt.Fprintln(t, "\nNODE\tLOG TERM\tLAST\tCOMMIT\tAPPLIED")
	for _, c := range slices.SortedFunc(slices.Values(nodes), func(a, b apitypes.Cluster) int { return cmp.Compare(a.Self, b.Self) }) {
		fmt.Fprintf(t, "%s\t%d\t%d\t%d\t%d\n", cli.Printable(c.Self), c.Indexes["last_term"], c.Indexes["last"], c.Indexes["commit"], c.Indexes["applied"])
	}
}
