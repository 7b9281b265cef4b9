package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/adminclient"
)

func newMembersList(p *program) *cobra.Command {
	return remoteCommand(p, &cobra.Command{
		Use:   "list",
		Short: "List the members of a cluster and their health",
		Args:  exactArgs(),
	}, func(ctx context.Context, c *call) error {
		var list membersJSON
		c.Once = true
		err := c.Get(ctx, "/cluster", nil, &list.Cluster)
		if adminclient.IsNoLeader(err) {
			list.Nodes = adminclient.LocalViews[api.Cluster](ctx, &c.Client, "/cluster")
		}
		if len(list.Nodes) > 0 {
			list.Cluster = list.Nodes[0]
		} else if err != nil {
			return err
		}
		return errors.Join(err, c.show(list, list.text()))
	})
}

// membersJSON is the output of members list --json.
type membersJSON struct {
	api.Cluster
	Nodes []api.Cluster `json:"nodes,omitempty"` // without a leader: the cluster as each node sees it
}

func (m *membersJSON) text() string {
	if !m.Clustered {
		return "This is a single server, not a cluster."
	}
	var b strings.Builder
	printMembers(&b, m.Members)
	for _, one := range m.Members {
		if one.Reason != "" {
			fmt.Fprintf(&b, "%s: %s\n", printable(one.ID), printable(one.Reason))
		}
	}
	if len(m.Nodes) > 0 {
		printLogs(&b, m.Nodes)
	}
	return b.String()
}

// local is the query that asks a node for its own state, instead of the leader's.
var local = url.Values{"local": {"1"}}

// printMembers prints a table of members, and the number of failures that the cluster tolerates.
func printMembers(b *strings.Builder, list []api.Member) {
	t := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "MEMBER\tROLE\tHEALTH\tINDEX\tBEHIND\tLEVEL\tRAFT\tCLIENT\tADMIN")
	voters, healthy := 0, 0
	for _, m := range list {
		if m.Votes() {
			voters++
			if m.Health == api.Healthy || m.Health == api.Draining {
				healthy++
			}
		}
		log := fmt.Sprintf("%d\t%d\t%d", m.Applied, m.Lag, m.Level)
		if m.Level == 0 { // the member has not answered yet
			log = "-\t-\t-"
		}
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\t%s\t%s\n", printable(m.ID), printable(m.Role), healthOf(&m), log,
			printable(m.Raft), printable(cmp.Or(m.Client, "-")), printable(cmp.Or(m.Admin, "-")))
	}
	t.Flush()
	needed := voters/2 + 1
	fmt.Fprintf(b, "\nhealthy voters: %d of %d, quorum: %d, tolerated failures: %d\n", healthy, voters, needed, max(healthy-needed, 0))
}

// healthOf returns the health of a member, and for how long it has been in this state.
func healthOf(m *api.Member) string {
	health := map[string]string{
		api.Healthy: "healthy", api.Behind: "behind", api.Draining: "draining", api.NotJoined: "waiting to join",
		api.Unreachable: "UNREACHABLE", api.OutOfService: "OUT OF SERVICE", api.Unheard: "not known yet",
	}[m.Health]
	if m.Starting {
		health = "starting"
	}
	if m.For > 0 {
		health += " " + measured(m.For)
	}
	return cmp.Or(health, printable(m.Health))
}

// printLogs prints the last log entry of each node. To recover a cluster, you need the newest log.
func printLogs(b *strings.Builder, nodes []api.Cluster) {
	t := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	defer t.Flush()
	fmt.Fprintln(t, "\nNODE\tLOG TERM\tLAST\tCOMMIT\tAPPLIED")
	for _, c := range slices.SortedFunc(slices.Values(nodes), func(a, b api.Cluster) int { return cmp.Compare(a.Self, b.Self) }) {
		fmt.Fprintf(t, "%s\t%d\t%d\t%d\t%d\n", printable(c.Self), c.Indexes["last_term"], c.Indexes["last"], c.Indexes["commit"], c.Indexes["applied"])
	}
}
