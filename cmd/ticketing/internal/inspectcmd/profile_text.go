package inspectcmd

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/requests"
)

// shownCauses is how many causes of waiting, keys or blockers a table has.
const shownCauses = 6

// shownProblems is how many problems the profile lists.
const shownProblems = 10

// namedKeys is how many keys or patterns the first sentence names.
const namedKeys = 3

// otherCauses describes the causes that are not holders: in a pprof file, and in the console's words.
var otherCauses = map[string]struct{ name, subject string }{
	"cooldown": {"(cooldown)", "Cooldowns"},
	"pause":    {"(pause)", "Pauses"},
	"election": {"(election)", "Time without a leader"},
	"handover": {"(hand-over)", "The server's commits"},
}

// profileText returns the output of profile without --json. pattern is what the user asked for, or empty.
func profileText(c *apitypes.Contention, r *requests.Report, problems *problemList, pattern string) string {
	var b strings.Builder
	hasCause := len(c.Causes) > 0
	if hasCause {
		printParagraph(&b, "", topSentence(c, pattern))
	}
	printOutcomes(&b, r, pattern)
	problems.print(&b, listStyle{zone: time.Local, namesRange: true, onlyLocks: true, most: shownProblems})
	printRequestTables(&b, r, pattern)
	if !hasCause {
		fmt.Fprintf(&b, "\n%s\n", topSentence(c, pattern))
	}
	printCauses(&b, c, r)
	if pattern == "" && len(r.Rows) > 0 {
		b.WriteString("\nAdd a pattern to this command to see its clients, its busiest keys and who blocked them.\n")
	}
	return b.String()
}

// printCauses prints who caused the waiting. It names its time only if that differs from the requests' by more than rounding.
func printCauses(b *strings.Builder, c *apitypes.Contention, r *requests.Report) {
	if c.Waiting.Wait > 0 || c.Waiting.Waits > 0 {
		fmt.Fprintf(b, "\nClients waited for %s in all, and %s ended.\n", view.Measured(c.Waiting.Wait), cli.Plural(int(c.Waiting.Waits), "wait"))
	}
	known := units.Span{From: max(c.From, c.KnownSince), To: c.To}
	isNear := func(x, y units.Millis) bool { return max(x-y, y-x).Duration() <= time.Minute }
	isSameTime := isNear(known.From, max(r.From, r.KnownSince)) && isNear(known.To, r.To)
	if !isSameTime && known.From < known.To {
		fmt.Fprintf(b, "The waiting is known from %s.\n", spanText(known))
	}
	if c.Standbys.Wait > 0 {
		fmt.Fprintf(b, "Standbys stood by for %s, which doesn't count as waiting.\n", view.Measured(c.Standbys.Wait))
	}
	var rows [][]string
	for _, cause := range c.Causes {
		who := cmp.Or(cause.Holder, otherCauses[cause.Cause].subject, "(other holders)")
		keys := patternName(&apitypes.ContentionRow{Blame: cause.Blame})
		rows = append(rows, []string{keys, who, view.Measured(cause.Wait), percent(cause.Share), firstOf(cause.Waiters, "-")})
	}
	printFirstRows(b, []string{"KEYS", "CAUSED BY", "WAITING", "SHARE", "WHO WAITED"}, rows, shownCauses)
}

// firstOf returns the first name of a list, and how many follow. other stands for an empty name.
func firstOf(names []string, other string) string {
	switch len(names) {
	case 0:
		return other
	case 1:
		return cmp.Or(names[0], other)
	}
	return fmt.Sprintf("%s +%d", cmp.Or(names[0], other), len(names)-1)
}

func printFirstRows(b *strings.Builder, headings []string, rows [][]string, limit int) {
	if len(rows) == 0 {
		return
	}
	b.WriteString("\n")
	printColumns(b, append([][]string{headings}, rows[:min(len(rows), limit)]...), false)
	if len(rows) > limit {
		fmt.Fprintf(b, "--json lists all %d rows.\n", len(rows))
	}
}

func patternName(r *apitypes.ContentionRow) string {
	if r.Pattern == "" && r.Namespace != "" {
		return "(other keys in " + cli.Printable(r.Namespace) + ")"
	}
	return cli.Printable(cmp.Or(r.Pattern, "(other keys)"))
}

// topSentence says who caused the most waiting.
func topSentence(c *apitypes.Contention, pattern string) string {
	var top *apitypes.TopCause
	if len(c.Causes) > 0 {
		top = &c.Causes[0].TopCause
	}
	if len(c.Programs) > 0 {
		top = &c.Programs[0].TopCause
	}
	if top == nil && len(c.Wider) > 0 {
		return "The waiting for these keys isn't counted separately."
	}
	if top == nil && c.KnownSince > c.To {
		return "The waiting at that time is unknown."
	}
	if top == nil && c.Standbys.Wait > 0 {
		return "Only standbys waited, which includes jobs behind a cooldown."
	}
	if top == nil {
		return "No client had to wait for a lock."
	}
	share, keys := percent(top.Share), cli.Printable(cmp.Or(top.Pattern, keysOf(top, c.Rows)))
	whole := "all waiting"
	if pattern != "" {
		whole = "the waiting for these keys"
	}
	if top.Cause != "holder" {
		subject := cmp.Or(otherCauses[top.Cause].subject, cli.Printable(top.Cause))
		return fmt.Sprintf("%s caused %s of %s, for %s.", subject, share, whole, keys)
	}
	who := cli.Printable(cmp.Or(top.Holder, "Many different programs"))
	if top.MeanHold > 0 {
		keys += " for " + view.Measured(top.MeanHold) + " on average"
	}
	return fmt.Sprintf("%s caused %s of %s, by holding %s.", who, share, whole, keys)
}

// keysOf names the keys of a cause that have no pattern in common, those with the most waiting first.
func keysOf(top *apitypes.TopCause, rows []apitypes.ContentionRow) string {
	waits := map[string]float64{}
	for _, row := range rows {
		isOfHolder := row.Holder == top.Holder || grouping.Program(row.Holder) == top.Holder
		if isOfHolder && row.Cause == top.Cause && !row.Standby && row.Wait > 0 {
			waits[row.Pattern] += row.Wait
		}
	}
	_, hasUnnamed := waits[""]
	delete(waits, "")
	names := slices.SortedFunc(maps.Keys(waits), func(a, b string) int {
		return cmp.Or(cmp.Compare(waits[b], waits[a]), cmp.Compare(a, b))
	})
	if len(names) == 0 {
		return "many different keys"
	}
	if hasUnnamed || len(names) > namedKeys {
		names = append(names[:min(len(names), namedKeys)], "other keys")
	}
	last := len(names) - 1
	if last == 0 {
		return names[0]
	}
	return strings.Join(names[:last], ", ") + " and " + names[last]
}

func percent(part float64) string {
	if part > 0 && part < 0.001 {
		return "<0.1 %"
	}
	if part > 0 && part < 0.0095 {
		return fmt.Sprintf("%.1f %%", 100*part)
	}
	return fmt.Sprintf("%.0f %%", 100*part)
}
