package view

import (
	"cmp"
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
)

// PrintMembers prints a table of members, and the number of failures that the cluster tolerates.
func PrintMembers(b *strings.Builder, list []apitypes.Member) {
	t := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "MEMBER\tROLE\tHEALTH\tINDEX\tBEHIND\tLEVEL\tRAFT\tCLIENT\tADMIN")
	for _, m := range list {
		log := fmt.Sprintf("%d\t%d\t%d", m.Applied, m.Lag, m.Level)
		if m.Level == 0 { // the member has not answered yet
			log = "-\t-\t-"
		}
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\t%s\t%s\n", cli.Printable(m.ID), cli.Printable(m.Role), HealthOf(&m), log,
			cli.Printable(m.Raft), cli.Printable(cmp.Or(m.Client, "-")), cli.Printable(cmp.Or(m.Admin, "-")))
	}
	t.Flush()
	printTolerance(b, list)
}

// PrintMembersBriefly is PrintMembers without the details of the log, and with only one address.
func PrintMembersBriefly(b *strings.Builder, list []apitypes.Member) {
	t := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "MEMBER\tROLE\tHEALTH\tRAFT")
	for _, m := range list {
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\n", cli.Printable(m.ID), cli.Printable(m.Role), HealthOf(&m), cli.Printable(m.Raft))
	}
	t.Flush()
	printTolerance(b, list)
}

func printTolerance(b *strings.Builder, list []apitypes.Member) {
	voters, healthy := 0, 0
	for _, m := range list {
		if m.Votes() {
			voters++
			if m.Health == apitypes.Healthy || m.Health == apitypes.Draining {
				healthy++
			}
		}
	}
	needed := voters/2 + 1
	fmt.Fprintf(b, "\nhealthy voters: %d of %d, quorum: %d, tolerated failures: %d\n", healthy, voters, needed, max(healthy-needed, 0))
}

// HealthOf returns the health of a member, and for how long it has been in this state.
func HealthOf(m *apitypes.Member) string {
	health := map[string]string{
		apitypes.Healthy: "healthy", apitypes.Behind: "behind", apitypes.Draining: "draining", apitypes.NotJoined: "waiting to join",
		apitypes.Unreachable: "UNREACHABLE", apitypes.OutOfService: "OUT OF SERVICE", apitypes.Unheard: "not known yet",
	}[m.Health]
	if m.Starting {
		health = "starting"
	}
	if m.For > 0 {
		health += " " + Measured(m.For)
	}
	return cmp.Or(health, cli.Printable(m.Health))
}

// Verdicts are the first lines of status by health state.
var Verdicts = map[string]string{
	apitypes.StateHealthy:     "healthy: locks are granted",
	apitypes.StateDegraded:    "DEGRADED: locks are granted, but something needs attention",
	apitypes.StateUnavailable: "UNAVAILABLE: no locks are granted",
}
