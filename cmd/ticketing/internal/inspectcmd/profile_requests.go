package inspectcmd

import (
	"cmp"
	"fmt"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/internal/requests"
)

// The text of the requests has at most this many rows, and names this many gaps.
const (
	shownRequestRows = 20
	shownGaps        = 5
)

func spanText(s requests.Span) string {
	from, to := time.UnixMilli(s.From), time.UnixMilli(s.To)
	if from.YearDay() == to.YearDay() {
		return from.Format(time.DateTime) + " to " + to.Format(time.TimeOnly)
	}
	return from.Format(time.DateTime) + " to " + to.Format(time.DateTime)
}

// requestsText returns the first part of the output of profile. pattern is the selected one, or empty.
func requestsText(r *requests.Report, pattern string) string {
	if r == nil {
		return "The requests are unknown, because the server is older than 0.7.0.\n"
	}
	var b strings.Builder
	if r.Counted == 0 && len(r.Rows) == 0 {
		return fmt.Sprintf("The requests from %s are unknown.\n", spanText(r.Span))
	}
	fmt.Fprintf(&b, "From %s: %s, %d failed, %s expired.\n",
		spanText(r.Span), cli.Plural(int(r.Total.Requests), "request"), r.Total.Failed(), cli.Plural(int(r.Total.Expired), "lock"))
	printSpans(&b, "Requests are unknown", r.Gaps)
	printSpans(&b, `Small rows were merged into "other"`, r.Merged)
	printChanges(&b, r.Changes, r.Pattern)
	if pattern == "" {
		printRequestRows(&b, r, r.Rows)
		b.WriteString("Add a pattern to this command to see its clients, its busiest keys and who blocked them.\n")
		return b.String()
	}
	if len(r.Clients) == 0 {
		b.WriteString("No request was counted for this pattern. Run the command without it to list the patterns.\n")
	}
	printRequestRows(&b, r, r.Clients)
	printBusiestKeys(&b, r.Keys)
	printBlockers(&b, r.Blockers)
	return b.String()
}

func printSpans(b *strings.Builder, what string, spans []requests.Span) {
	earlier := max(0, len(spans)-shownGaps)
	for _, s := range spans[earlier:] {
		fmt.Fprintf(b, "%s from %s.\n", what, spanText(s))
	}
	if earlier > 0 {
		fmt.Fprintf(b, "%s at earlier times too; --json lists all %d.\n", what, len(spans))
	}
}

func printChanges(b *strings.Builder, changes []requests.Change, pattern string) {
	heading := "\nWhat changed:\n"
	for _, c := range changes {
		isOther := pattern != "" && c.Pattern != "" && c.Pattern != pattern
		if isOther {
			continue
		}
		subject, text := "all keys", c.Text
		if c.Pattern != "" {
			subject = c.Pattern + ", " + c.Program
		}
		if c.Client != "" && c.Client != c.Program {
			text += " This mostly affected " + c.Client + "."
		}
		if c.Key != "" && c.Key != c.Pattern {
			text += " Key: " + c.Key + "."
		}
		if c.Holder != "" {
			text += " Held by " + c.Holder + "."
		}
		fmt.Fprintf(b, "%s  %s  %s\n    %s\n", heading, spanText(c.Span), cli.Printable(subject), cli.Printable(text))
		heading = ""
	}
}

// figureTable starts a table whose last column has the names.
func figureTable(b *strings.Builder, heading string) *tabwriter.Writer {
	t := tabwriter.NewWriter(b, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(t, "\n"+heading)
	return t
}

func printRequestRows(b *strings.Builder, r *requests.Report, rows []requests.Row) {
	if len(rows) == 0 {
		return
	}
	t := figureTable(b, "REQUESTS\tPER SEC\tFAILED TRIES\tTIMEOUTS\tREJECTED\tEXPIRED\tWAIT\tHOLD\tCOMMIT\t  KEYS, PROGRAM")
	line := func(f *requests.Figures, counted int64, name string) {
		fmt.Fprintf(t, "%d\t%.2f\t%d\t%d\t%d\t%d\t%s\t%s\t%s\t  %s\n", f.Requests, 1000*float64(f.Requests)/float64(max(1000, counted)),
			f.FailedTries, f.Timeouts, f.Rejected, f.Expired, timesText(f.Wait), timesText(f.Hold), timesText(f.Commit), cli.Printable(name))
	}
	for _, row := range rows[:min(len(rows), shownRequestRows)] {
		line(&row.Current, r.Counted, cmp.Or(row.Pattern, "(other keys)")+"  "+cmp.Or(row.Client, row.Program, "(other programs)"))
		if r.Previous.Counted > 0 {
			line(&row.Previous, r.Previous.Counted, "  before")
		}
	}
	t.Flush()

	b.WriteString("\nTimes are the median and the longest. ")
	switch {
	case r.Previous.Counted == 0:
		b.WriteString("The previous period is unknown.\n")
	case len(r.Previous.Gaps) > 0:
		fmt.Fprintf(b, "\"before\" is %s, of which only %s is known.\n", spanText(r.Previous.Span), view.Measured(r.Previous.Counted))
	default:
		fmt.Fprintf(b, "\"before\" is %s.\n", spanText(r.Previous.Span))
	}
	if len(rows) > shownRequestRows {
		fmt.Fprintf(b, "--json lists all %d rows.\n", len(rows))
	}
}

func timesText(t requests.Times) string {
	if t.Count == 0 {
		return "-"
	}
	return view.Measured(t.P50) + "/" + view.Measured(t.Max)
}

func printBusiestKeys(b *strings.Builder, keys []requests.Key) {
	if len(keys) == 0 {
		return
	}
	t := figureTable(b, "REQUESTS\tFAILED\tEXPIRED\tWAITED\t  BUSIEST KEYS (AT LEAST)")
	defer t.Flush()
	for _, k := range keys {
		fmt.Fprintf(t, "%d\t%d\t%d\t%s\t  %s\n", k.Requests, k.Failed, k.Expired, view.Measured(k.Wait), cli.Printable(k.Key))
	}
}

func printBlockers(b *strings.Builder, blockers []requests.Blocker) {
	if len(blockers) == 0 {
		return
	}
	t := figureTable(b, "FAILED TRIES\tTIMEOUTS\t  HELD BY")
	defer t.Flush()
	for _, blocker := range blockers {
		name := cmp.Or(blocker.Holder, "(other or unknown holders)")
		if blocker.Cause != "holder" {
			name = "(" + strings.ReplaceAll(blocker.Cause, "_", " ") + ")"
		}
		if blocker.Key != "" {
			name += ", mostly " + blocker.Key
		}
		fmt.Fprintf(t, "%d\t%d\t  %s\n", blocker.FailedTries, blocker.Timeouts, cli.Printable(name))
	}
}
