package inspectcmd

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
)

// kindsOfJobs are the kinds of the overview's items that are about jobs.
var kindsOfJobs = []string{"job", "line", "machine", "machines", "victims"}

// hasCauses reports whether the overview knows incidents.
func hasCauses(o *apitypes.Overview) bool { return o.Attention != nil && o.Attention.Causes != nil }

// openIncidents returns the number of incidents that a pager has for jobs.
func openIncidents(o *apitypes.Overview) int {
	if !hasCauses(o) {
		return 0
	}
	return o.Attention.Causes.Incidents
}

// jobsVerdict says in a few words what is wrong with the jobs, or returns "".
func jobsVerdict(o *apitypes.Overview) string {
	open := openIncidents(o)
	switch {
	case open == 1:
		return "1 incident is open"
	case open > 1:
		return fmt.Sprintf("%d incidents are open", open)
	case o.Health.Jobs != nil:
		return cli.Printable(o.Health.Jobs.Message)
	}
	return ""
}

// printJobProblems prints the overview's items about jobs: each open incident with what to do, and one line for each other problem.
func printJobProblems(w io.Writer, o *apitypes.Overview, zone *time.Location, hints cli.Hints) {
	if !hasCauses(o) {
		return
	}
	heading := "\nProblems that have not opened an incident yet:\n"
	for _, item := range o.Attention.Items {
		if !slices.Contains(kindsOfJobs, item.Kind) || len(item.Lines) == 0 {
			continue
		}
		cause := cli.Printable(item.Lines[0].Message)
		switch {
		case item.Incident != nil:
			fmt.Fprintf(w, "\nINCIDENT: %s, since %s\n", cli.Printable(item.Headline), view.ZonedTime(item.Incident.Since, zone))
			printNotices(w, item.Lines, hints)
			for _, c := range item.Commands {
				fmt.Fprintf(w, "   %s %s\n", cli.Printable(c.Text), hintText(c.Command, hints))
			}
		case item.Severe: // it counts the further incidents
			fmt.Fprintf(w, "\n%s: %s\n", cli.Printable(item.Label), cause)
		default:
			title := cmp.Or(item.Headline, item.Label)
			if item.Key != "" && item.Headline == "" {
				title = fmt.Sprintf("job %q is %s", item.Key, item.Label)
			}
			fmt.Fprintf(w, "%s   %s: %s\n", heading, cli.Printable(title), cause)
			heading = ""
		}
	}
}

func printNotices(w io.Writer, notices []apitypes.Notice, hints cli.Hints) {
	for _, n := range notices {
		fmt.Fprintf(w, "   %s\n", cli.Printable(n.Message))
		if n.Hint != "" {
			fmt.Fprintf(w, "   %s\n", hintText(n.Hint, hints))
		}
	}
}
