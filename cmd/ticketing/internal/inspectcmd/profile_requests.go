package inspectcmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/requests"
)

// The text of the requests has at most this many rows, and names this many gaps.
const (
	shownRequestRows = 12
	shownGaps        = 5
)

func spanText(s units.Span) string {
	from, to := s.From.Time(), s.To.Time()
	if from.YearDay() == to.YearDay() {
		return from.Format(time.DateTime) + " to " + to.Format(time.TimeOnly)
	}
	return from.Format(time.DateTime) + " to " + to.Format(time.DateTime)
}

// printOutcomes prints how the requests went, and what that covers. pattern is what the user asked for, or empty.
func printOutcomes(b *strings.Builder, r *requests.Report, pattern string) {
	if r.Counted == 0 && len(r.Rows) == 0 {
		fmt.Fprintf(b, "The requests from %s are unknown.\n", spanText(r.Span))
		return
	}
	isInseparable := len(r.Wider) > 0 && len(r.Programs) == 0
	if !isInseparable {
		printParagraph(b, "", outcomesText(r))
	}
	fmt.Fprintf(b, "This covers %s.\n", spanText(r.Span))
	printCoverage(b, r, pattern)
	printSpans(b, "Requests are unknown", r.Gaps)
	printSpans(b, `Small rows were merged into "other"`, r.Merged)
}

// printRequestTables prints the programs, or else the clients, keys and blockers of a pattern.
func printRequestTables(b *strings.Builder, r *requests.Report, pattern string) {
	if pattern == "" {
		printRequestRows(b, "PROGRAM", programRows(r))
		printFurtherPatterns(b, r.Programs)
		return
	}
	printRequestRows(b, "CLIENT", r.Clients)
	printBusiestKeys(b, r.Keys)
	printBlockers(b, r.Blockers)
}

func outcomesText(r *requests.Report) string {
	total := &r.Total
	failed := total.Timeouts + total.Rejected
	text := fmt.Sprintf("%d of %s timed out or were rejected", failed, cli.Plural(int(total.Requests), "request"))
	if failed > 0 {
		text += fmt.Sprintf(" (%s, %d rejected)", cli.Plural(int(total.Timeouts), "timeout"), total.Rejected)
	}
	text += ", and " + cli.Plural(int(total.Expired), "lock") + " expired."
	if total.FailedTries > 0 {
		text += fmt.Sprintf(" Another %d ended in a failed try.", total.FailedTries)
	}
	if others := total.Skipped + total.Cancelled; others > 0 {
		text += fmt.Sprintf(" %d ended without the lock for other reasons (%d skipped, %d cancelled).",
			others, total.Skipped, total.Cancelled)
	}
	return text
}

// printCoverage says so if the figures aren't about exactly the keys that the user asked for.
func printCoverage(b *strings.Builder, r *requests.Report, pattern string) {
	switch {
	case len(r.Wider) > 0:
		printParagraph(b, "", "Matching keys may be counted under "+firstOf(r.Wider, "(other keys)")+". Those can't be separated, and aren't included here.")
	case pattern != "" && len(r.Clients) == 0:
		b.WriteString("No request was counted for this pattern. Run the command without it to list the patterns.\n")
	case r.Pattern != pattern:
		printParagraph(b, "", pattern+" isn't counted separately, so these figures are for "+r.Pattern+".")
	}
}

// programRows returns one row for each program.
func programRows(r *requests.Report) (rows []requests.Row) {
	for _, p := range r.Programs {
		keys := firstOf(p.Patterns, "(other keys)")
		rows = append(rows, requests.Row{Pattern: keys, Program: p.Program, Client: p.Client, Current: p.Current, Previous: p.Previous})
	}
	return rows
}

// printFurtherPatterns names some of the patterns that the programs' rows only count.
func printFurtherPatterns(b *strings.Builder, programs []requests.ProgramRow) {
	const perProgram, inAll = 4, 12
	var further []string
	for _, p := range programs {
		for i, pattern := range p.Patterns[:min(len(p.Patterns), perProgram)] {
			if i > 0 && pattern != "" && !slices.Contains(further, pattern) {
				further = append(further, pattern)
			}
		}
	}
	if len(further) > 0 {
		printParagraph(b, "", "Their other keys include: "+strings.Join(further[:min(len(further), inAll)], ", "))
	}
}

func printSpans(b *strings.Builder, what string, spans []units.Span) {
	earlier := max(0, len(spans)-shownGaps)
	for _, s := range spans[earlier:] {
		fmt.Fprintf(b, "%s from %s.\n", what, spanText(s))
	}
	if earlier > 0 {
		fmt.Fprintf(b, "%s at earlier times too; --json lists all %d.\n", what, len(spans))
	}
}

// printRequestRows puts the rows with the most expired locks, failures and the longest times first, so that the limit doesn't hide them.
func printRequestRows(b *strings.Builder, who string, list []requests.Row) {
	worstFirst := slices.SortedStableFunc(slices.Values(list), func(x, y requests.Row) int {
		f, g := &x.Current, &y.Current
		return cmp.Or(cmp.Compare(g.Expired, f.Expired), cmp.Compare(g.Failed(), f.Failed()), cmp.Compare(g.Wait.P99+g.Hold.P50, f.Wait.P99+f.Hold.P50))
	})
	var rows [][]string
	for _, row := range worstFirst {
		f := &row.Current
		wait := "-"
		if f.Wait.Count > 0 {
			wait = view.Measured(f.Wait.P99)
		}
		rows = append(rows, []string{
			cmp.Or(row.Pattern, "(other keys)"), cmp.Or(row.Client, row.Program, "(other programs)"),
			fmt.Sprint(f.Requests), fmt.Sprint(f.FailedTries), fmt.Sprint(f.Timeouts), fmt.Sprint(f.Rejected),
			fmt.Sprint(f.Expired), wait, holdText(f.Hold),
		})
	}
	headings := []string{"KEYS", who, "REQUESTS", "FAILED TRIES", "TIMEOUTS", "REJECTED", "EXPIRED", "WAIT P99", "TYPICAL HOLD"}
	hasRejections := slices.ContainsFunc(list, func(row requests.Row) bool { return row.Current.Rejected > 0 })
	if !hasRejections { // they are rare, and the table is wide
		at := slices.Index(headings, "REJECTED")
		headings = slices.Delete(headings, at, at+1)
		for i := range rows {
			rows[i] = slices.Delete(rows[i], at, at+1)
		}
	}
	printFirstRows(b, headings, rows, shownRequestRows)
}

func holdText(holds requests.Times) string {
	if holds.Count == 0 {
		return "-"
	}
	return view.Measured(holds.P50)
}

// printBusiestKeys has a column for tries only if it knows of any, because old stored counts add them to the rest.
func printBusiestKeys(b *strings.Builder, keys []requests.Key) {
	hasTries := slices.ContainsFunc(keys, func(k requests.Key) bool { return k.FailedTries > 0 })
	headings := []string{"BUSIEST KEYS (AT LEAST)", "REQUESTS", "NOT GRANTED", "EXPIRED", "WAITING"}
	if hasTries {
		headings = slices.Replace(headings, 2, 3, "FAILED TRIES", "TIMED OUT OR REJECTED")
	}
	var rows [][]string
	for _, k := range keys {
		row := []string{k.Key, fmt.Sprint(k.Requests)}
		if hasTries {
			row = append(row, fmt.Sprint(k.FailedTries))
		}
		row = append(row, fmt.Sprint(k.Failed-k.FailedTries), fmt.Sprint(k.Expired), view.Measured(k.Wait))
		rows = append(rows, row)
	}
	printFirstRows(b, headings, rows, shownCauses)
}

func printBlockers(b *strings.Builder, blockers []requests.Blocker) {
	var rows [][]string
	for _, blocker := range blockers {
		name := cmp.Or(blocker.Holder, "(other or unknown holders)")
		if blocker.Cause != "holder" {
			name = "(" + strings.ReplaceAll(blocker.Cause, "_", " ") + ")"
		}
		rows = append(rows, []string{name, fmt.Sprint(blocker.FailedTries), fmt.Sprint(blocker.Timeouts), cmp.Or(blocker.Key, "-")})
	}
	printFirstRows(b, []string{"WHO WAS IN THE WAY", "FAILED TRIES", "TIMEOUTS", "MOSTLY ON"}, rows, shownCauses)
}
