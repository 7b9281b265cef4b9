package inspectcmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
)

// The text of a profile has at most this many patterns, causes of each, and waiters of each cause.
const (
	shownPatterns = 8
	shownCauses   = 4
	shownWaiters  = 3
)

// otherCauses describes the causes that are not holders: in a table, and as the subject of a sentence.
var otherCauses = map[string]struct{ name, subject string }{
	"cooldown": {"(cooldown)", "Cooldowns"},
	"pause":    {"(pause)", "Pauses"},
	"election": {"(election)", "Time without a leader"},
	"handover": {"(hand-over)", "The server's commits"},
}

func patternName(r *api.ContentionRow) string {
	if r.Pattern == "" && r.Namespace != "" {
		return "(other keys in " + cli.Printable(r.Namespace) + ")"
	}
	return cli.Printable(cmp.Or(r.Pattern, "(other keys)"))
}

func causeName(r *api.ContentionRow) string {
	if r.Cause == "holder" {
		return cli.Printable(cmp.Or(r.Holder, "(other holders)"))
	}
	return cmp.Or(otherCauses[r.Cause].name, "("+cli.Printable(r.Cause)+")")
}

func waiterName(r *api.ContentionRow) string {
	return cli.Printable(cmp.Or(r.Waiter, "(other waiters)"))
}

// profileGroup is the sum of some rows.
type profileGroup struct {
	name string
	rows []api.ContentionRow
	api.ContentionRow
}

func (g *profileGroup) add(r api.ContentionRow) {
	g.rows = append(g.rows, r)
	g.Wait += r.Wait
	g.Hold, g.Holds = g.Hold+r.Hold, g.Holds+r.Holds
}

// largestGroups sums rows by name. It returns the limit groups with the most waiting, and one for the rest.
func largestGroups(rows []api.ContentionRow, nameOf func(*api.ContentionRow) string, limit int) (list []*profileGroup) {
	byName := map[string]*profileGroup{}
	for _, r := range rows {
		name := nameOf(&r)
		if byName[name] == nil {
			byName[name] = &profileGroup{name: name}
			list = append(list, byName[name])
		}
		byName[name].add(r)
	}
	list = slices.DeleteFunc(list, func(g *profileGroup) bool { return g.Wait == 0 })
	slices.SortStableFunc(list, func(a, b *profileGroup) int { return cmp.Compare(b.Wait, a.Wait) })
	if len(list) <= limit+1 {
		return list
	}
	rest := &profileGroup{name: fmt.Sprintf("(%d more)", len(list)-limit)}
	for _, g := range list[limit:] {
		rest.add(g.ContentionRow)
	}
	rest.rows = nil
	return append(list[:limit], rest)
}

// profileText returns the output of profile without --json.
func profileText(c *api.Contention) string {
	var b strings.Builder
	at := func(ms int64) string { return time.UnixMilli(ms).Format(time.DateTime) }
	fmt.Fprintf(&b, "%s\n\nFrom %s to %s: %s of waiting; %d waits ended, %d of them in a timeout.\n",
		topSentence(c), at(c.From), at(c.To), view.Measured(c.Waiting.Wait), c.Waiting.Waits, c.Waiting.Timeouts)
	if c.KnownSince > c.From {
		fmt.Fprintf(&b, "Nothing is known about the time before %s.\n", at(c.KnownSince))
	}
	printProfile(&b, c, false)
	if c.Standbys.Wait > 0 {
		fmt.Fprintf(&b, "\nStandbys of elections and jobs waited another %s, on purpose:\n", view.Measured(c.Standbys.Wait))
		printProfile(&b, c, true)
	}
	return b.String()
}

// printProfile prints the standbys, or all other waiting.
func printProfile(b *strings.Builder, c *api.Contention, standbys bool) {
	total := c.Waiting.Wait
	if standbys {
		total = c.Standbys.Wait
	}
	if total == 0 {
		return
	}
	t := tabwriter.NewWriter(b, 0, 0, 2, ' ', tabwriter.AlignRight)
	defer t.Flush()
	fmt.Fprintln(t, "\nWAITING\tSHARE\tMEAN HOLD\t  KEYS, HOLDER, WAITER")
	line := func(g *profileGroup, prefix string, withHold bool) {
		hold := ""
		if withHold && g.Holds > 0 {
			hold = view.Measured(g.Hold / float64(g.Holds))
		}
		fmt.Fprintf(t, "%s\t%s\t%s\t  %s%s\n", view.Measured(g.Wait), percent(g.Wait/total), hold, prefix, g.name)
	}
	rows := slices.DeleteFunc(slices.Clone(c.Rows), func(r api.ContentionRow) bool { return r.Standby != standbys })
	for _, pattern := range largestGroups(rows, patternName, shownPatterns) {
		line(pattern, "", true)
		for _, cause := range largestGroups(pattern.rows, causeName, shownCauses) {
			line(cause, "  ", true)
			for _, waiter := range largestGroups(cause.rows, waiterName, shownWaiters) {
				line(waiter, "    <- ", false)
			}
		}
	}
}

// topSentence says who caused the most waiting.
func topSentence(c *api.Contention) string {
	top := c.Top // a server before 0.7.0 doesn't group the copies of a program
	if len(c.Causes) > 0 {
		top = &c.Causes[0].TopCause
	}
	if top == nil && c.KnownSince > c.To {
		return "The waiting at that time is unknown."
	}
	if top == nil {
		return "No client had to wait for a lock."
	}
	share, keys := percent(top.Share), cli.Printable(cmp.Or(top.Pattern, "many different keys"))
	if top.Cause != "holder" {
		subject := cmp.Or(otherCauses[top.Cause].subject, cli.Printable(top.Cause))
		return fmt.Sprintf("%s caused %s of all waiting, for %s.", subject, share, keys)
	}
	who := cli.Printable(cmp.Or(top.Holder, "Many different programs"))
	if host, command, found := strings.Cut(top.Holder, " "); found {
		who = cli.Printable(command) + " on " + cli.Printable(host)
	}
	if top.MeanHold > 0 {
		keys += " for " + view.Measured(top.MeanHold) + " on average"
	}
	return fmt.Sprintf("%s caused %s of all waiting, by holding %s.", who, share, keys)
}

func percent(part float64) string {
	if part > 0 && part < 0.005 {
		return "<1 %"
	}
	return fmt.Sprintf("%.0f %%", 100*part)
}
