package inspectcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/internal/observe/recent"
	"github.com/ticketing-io/ticketing/internal/observe/requests"
)

const (
	// lastHourTimeout is short, because scripts wait for the exit code, which doesn't depend on the answer.
	lastHourTimeout = 3 * time.Second
	// A row's text stands between these columns, unless one word is longer.
	rowIndent = 10
	rowWidth  = 100
	// maxStatusChanges is how many neutral changes the status lists.
	maxStatusChanges = 5
)

// lastHour is the answer to GET /problems. It names keys, so support archives don't have it. The zero value prints nothing.
type lastHour struct {
	Rows     []statusRow      `json:"rows"`
	Gaps     []recent.Gap     `json:"gaps"`
	Requests *requests.Report `json:"requests"`
	err      error
}

type statusRow struct {
	recent.Row
	Concern *struct{ Lines []struct{ Name string } } `json:"concern"`
}

// isExplainedBelow reports whether the status prints the row's text anyway, together with its advice.
func (r *statusRow) isExplainedBelow() bool {
	if r.Concern == nil {
		return false
	}
	isOfHealth := len(r.Concern.Lines) > 0 && r.Concern.Lines[0].Name != ""
	return isOfHealth || r.Kind == "deadlock" || slices.Contains(kindsOfJobs, r.Kind)
}

func askLastHour(ctx context.Context, r *admincli.Remote) (h lastHour) {
	ctx, cancel := context.WithTimeout(ctx, lastHourTimeout)
	defer cancel()
	h.err = r.Get(ctx, "/problems", url.Values{"requests": {"1"}}, &h)
	problem, _ := errors.AsType[*answer.Problem](h.err)
	if problem != nil && problem.Status == http.StatusNotFound {
		return askOlderServer(ctx, r)
	}
	return h
}

// askOlderServer returns what a server of 0.7.0 knows.
func askOlderServer(ctx context.Context, r *admincli.Remote) (h lastHour) {
	var report recent.Report
	err := r.Get(ctx, "/recent", nil, &report)
	if err != nil {
		return lastHour{err: errors.New("the server runs an older version")}
	}
	for _, f := range report.Facts {
		brief := recent.Brief{Title: f.Headline, Summary: strings.ReplaceAll(f.Detail, "\n", " ")}
		h.Rows = append(h.Rows, statusRow{Row: recent.Row{Brief: brief, To: f.To}})
	}
	earlier := recent.Gap{From: report.To - time.Hour.Milliseconds(), To: report.From, Text: "The server runs an older version."}
	h.Gaps = append(report.Gaps, earlier)
	return h
}

// printProblems prints the rows of Overview.
func (h *lastHour) printProblems(w io.Writer, zone *time.Location) {
	if h.err != nil {
		fmt.Fprintf(w, "\nThe problems of the last hour are unknown: %s\n", cli.Printable(h.err.Error()))
		return
	}
	clock := func(ms int64) string { return time.UnixMilli(ms).In(zone).Format(time.TimeOnly) }
	zoneName, _ := time.Now().In(zone).Zone()
	problems := slices.DeleteFunc(slices.Clone(h.Rows), func(r statusRow) bool { return r.Neutral })
	changes := slices.DeleteFunc(slices.Clone(h.Rows), func(r statusRow) bool { return !r.Neutral })
	printProblemRows(w, "PROBLEMS IN THE LAST HOUR ("+zoneName+")", problems, clock)
	printProblemRows(w, "OTHER CHANGES ("+zoneName+")", changes[:min(len(changes), maxStatusChanges)], clock)
	if len(changes) > maxStatusChanges {
		printBeside(w, "", fmt.Sprintf("The console lists %d more.", len(changes)-maxStatusChanges))
	}
	unknown := slices.DeleteFunc(slices.Clone(h.Gaps), func(g recent.Gap) bool { return g.Partial })
	partial := slices.DeleteFunc(slices.Clone(h.Gaps), func(g recent.Gap) bool { return !g.Partial })
	printRecordGaps(w, "NOT KNOWN ("+zoneName+")", unknown, clock)
	heading := "PARTLY CHECKED (" + zoneName + ")"
	if len(problems) == 0 {
		heading = "NO PROBLEMS FOUND IN THE LAST HOUR, " + heading
	}
	printRecordGaps(w, heading, partial, clock)
}

func printRecordGaps(w io.Writer, heading string, gaps []recent.Gap, clock func(ms int64) string) {
	if len(gaps) > 0 {
		fmt.Fprintf(w, "\n%s\n", heading)
	}
	for _, g := range gaps {
		printBeside(w, clock(g.From), "to "+clock(g.To)+": "+g.Text)
	}
}

func printProblemRows(w io.Writer, heading string, rows []statusRow, clock func(ms int64) string) {
	if len(rows) > 0 {
		fmt.Fprintf(w, "\n%s\n", heading)
	}
	for i := range rows {
		r := &rows[i]
		last := clock(r.To)
		if r.Current {
			last = "now"
		}
		printBeside(w, last, r.headline())
		if !r.isExplainedBelow() {
			printBeside(w, "", r.Summary)
		}
	}
}

func (r *statusRow) headline() string {
	text := r.Title
	if r.Where != "" {
		text += ": " + r.Where
	}
	if r.Who != "" && r.Who != r.Where {
		text += " (" + r.Who + ")"
	}
	if r.Count == 0 || r.Unit == "" {
		return text
	}
	if r.AtLeast {
		return text + ", at least " + recent.Count(int(r.Count), r.Unit)
	}
	return text + ", " + recent.Count(int(r.Count), r.Unit)
}

// printBeside prints a text from the server beside a label. It breaks lines only at spaces, so keys stay whole.
func printBeside(w io.Writer, label, text string) {
	line := ""
	for word := range strings.FieldsSeq(cli.Printable(text)) {
		longer := strings.TrimPrefix(line+" "+word, " ")
		if line == "" || rowIndent+utf8.RuneCountInString(longer) <= rowWidth {
			line = longer
			continue
		}
		fmt.Fprintf(w, "%-*s%s\n", rowIndent, label, line)
		label, line = "", word
	}
	fmt.Fprintf(w, "%-*s%s\n", rowIndent, label, line)
}

// printRequests prints the figures above Overview's charts, as rows of a table.
func (h *lastHour) printRequests(w io.Writer) {
	if h.Requests == nil || h.Requests.Counted == 0 {
		return
	}
	total := &h.Requests.Total
	fmt.Fprintf(w, "requests\t%d in %s, of which %d failed\n", total.Requests, view.Measured(h.Requests.Counted), total.Failed())
	if total.Wait.Max > 0 {
		fmt.Fprintf(w, "wait time\tp99 %s, longest %s\n", view.Measured(total.Wait.P99), view.Measured(total.Wait.Max))
	}
}
