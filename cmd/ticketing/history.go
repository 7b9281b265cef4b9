package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/url"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/duration"
)

// maxHistory is the number of events after which history requests no more pages.
const maxHistory = 2000

// datedSpan is the range above which times have their dates.
const datedSpan = 24 * time.Hour

// timelineSpans are the time ranges that the API supports.
var timelineSpans = []struct {
	name string
	time.Duration
}{{"15m", 15 * time.Minute}, {"1h", time.Hour}, {"24h", 24 * time.Hour}, {"7d", 7 * 24 * time.Hour}, {"30d", 30 * 24 * time.Hour}}

func newHistory(p *program) *cobra.Command {
	var (
		since  time.Duration
		client string
	)
	cmd := &cobra.Command{
		Use:     "history [KEY]",
		Short:   "Show who held a lock in the past, and who waited for it",
		GroupID: groupServer,
		Long: `Show what happened to a key: who held it and how their work ended, who waited for it and behind whom,
timeouts, expired leases and forced releases. Without KEY, show everything unusual on the server, such
as outages, deadlocks, failed runs and waits of a second or more. To find a key, use "locks list --past".

The server keeps unusual events for hours, and the last 16 holders of each key. Older grants are only
counted. With a data directory, the history survives a restart.`,
		Example: `  ticketing history order-42
  ticketing history order-42 --since 15m --json
  ticketing history --client web-3 --since 24h`,
		Args: optionalArg("KEY"),
	}
	fs := cmd.Flags()
	durationVar(fs, &since, "since", time.Hour, "how far to look back, at most 30d")
	textVar(fs, &client, "client", "NAME", "only this client: its name, with or without [PID], or its address without the port")
	return remoteCommand(p, cmd, func(ctx context.Context, c *call) error {
		query := url.Values{}
		for _, span := range slices.Backward(timelineSpans) {
			if since > 0 && since <= span.Duration {
				query.Set("since", span.name)
			}
		}
		if !query.Has("since") {
			return usageFault(cmd, errors.New("invalid --since: it must be longer than 0 and at most 30d"))
		}
		if client != "" {
			query.Set("client", client)
		}
		for _, key := range c.args {
			query.Set("key", key)
		}
		t, err := timeline(ctx, c.remote, query, since)
		if err != nil {
			return err
		}
		return c.show(t, timelineText(&t, time.Now()))
	})
}

// timeline reads all pages of a timeline, and removes events that are older than since.
func timeline(ctx context.Context, r *remote, query url.Values, since time.Duration) (all api.Timeline, err error) {
	for {
		var page api.Timeline
		if err := r.Get(ctx, "/timeline", query, &page); err != nil {
			return all, err
		}
		if all.Events == nil {
			all = page
		} else {
			all.Events, all.Next = append(all.Events, page.Events...), page.Next
		}
		if page.Next == "" || len(all.Events) >= maxHistory || isOlder(page.Events, since.Milliseconds()) {
			break
		}
		query.Set("before", page.Next)
	}
	all.From = since.Milliseconds()
	if isOlder(all.Events, all.From) { // further pages have only older events
		all.Next = ""
	}
	all.Events = slices.DeleteFunc(all.Events, func(e api.TimelineEvent) bool { return e.Ago > all.From })
	all.Minutes = slices.DeleteFunc(all.Minutes, func(m api.Minute) bool { return millis(m.Ago) >= since+time.Minute })
	first := time.Now().Add(-since).UnixMilli()
	all.Outages = slices.DeleteFunc(all.Outages, func(o api.Outage) bool { return o.To < first })
	switch counted := all.Totals; {
	case counted != nil:
		all.Totals = api.TotalsOf(all.Minutes, all.From, counted.Since)
		all.Totals.Program = counted.Program
	case len(all.Minutes) > 0: // from a server of an earlier release
		all.Totals = api.TotalsOf(all.Minutes, all.From, all.Minutes[len(all.Minutes)-1].Ago)
	}
	return all, nil
}

// isOlder reports whether the last of the events is more than ago ms old.
func isOlder(list []api.TimelineEvent, ago int64) bool {
	return len(list) > 0 && list[len(list)-1].Ago > ago
}

// timelineText returns the output of history without --json. The newest event comes last, as in a log.
func timelineText(t *api.Timeline, now time.Time) string {
	var b strings.Builder
	layout := time.TimeOnly
	if millis(t.From) > datedSpan {
		layout = time.DateTime
	}
	at := func(ago int64) string { return now.Add(-millis(ago)).Format(layout) }
	switch {
	case t.CompleteSince >= t.From:
	case t.NothingLost:
		fmt.Fprintf(&b, "The server has recorded its history since %s.\n", at(t.CompleteSince))
	default:
		fmt.Fprintf(&b, "Events from before %s may be missing.\n", at(t.CompleteSince))
	}
	if t.Next != "" {
		fmt.Fprintf(&b, "Only the last %d events are shown. For fewer, use KEY, --client or a shorter --since.\n", len(t.Events))
	}
	if len(t.Events) == 0 {
		b.WriteString("no events\n")
	} else {
		w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
		fmt.Fprintln(w, "TIME\tEVENT\tKEY\tCLIENT\tADDRESS\tDETAILS")
		for _, e := range slices.Backward(t.Events) {
			fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\n", at(e.Ago), printable(e.Kind), printable(cmp.Or(e.Key, "-")),
				shortened(printable(cmp.Or(e.Client, "-")), maxClient), printable(cmp.Or(e.Address, "-")), printable(cmp.Or(details(&e), "-")))
		}
		w.Flush()
	}
	if t.Totals != nil {
		fmt.Fprintf(&b, "\nsince %s%s\n", at(t.Totals.Since), totalsText(t))
	}
	return b.String()
}

// totalsText returns the counts of a timeline, as the rest of a line that says what they cover.
func totalsText(t *api.Timeline) string {
	sum, text := t.Totals, ""
	if sum.Program != "" {
		text = ", for all processes of " + printable(sum.Program)
	}
	text += fmt.Sprintf(": %d ended (", sum.Grants)
	if sum.Succeeded+sum.Failed > 0 {
		text += fmt.Sprintf("%d succeeded, %d failed, ", sum.Succeeded, sum.Failed)
	}
	longest := int64(sum.MaxWait)
	if sum.MaxWait == math.MaxUint32 { // only the events have longer waits
		for i := range t.Events {
			longest = max(longest, t.Events[i].Waited)
		}
	}
	text += fmt.Sprintf("%d expired), %d timed out, %d rejected", sum.Expired, sum.Timeout, sum.Rejected)
	if longest > 0 {
		text += "; the longest wait took " + measured(longest)
	}
	return text
}

// details returns the last column of an event: outcome, waiting time, time held and text.
func details(e *api.TimelineEvent) string {
	list := grantFacts(&e.Details)
	if e.Waited > 0 {
		text := "waited " + measured(e.Waited)
		if h := cmp.Or(e.Holder, e.CooldownAfter); h != nil {
			if text += " for "; e.Holder == nil {
				text += "the cooldown after "
			}
			text += cmp.Or(h.Client, h.Address, "token "+h.Token)
		}
		list = append(list, text)
	}
	switch kind := events.Kind(e.Kind); {
	case e.HeldFor == 0:
	case kind.OfNode():
		list = append(list, "was down for "+measured(e.HeldFor))
	case kind.OfDeadlock() || kind == events.Outage:
		list = append(list, "lasted "+measured(e.HeldFor))
	default:
		list = append(list, "held for "+measured(e.HeldFor))
	}
	if o := e.Outage; o != nil && e.Key != "" {
		list = append(list, "because of an outage of "+measured(o.To-o.From))
	}
	if e.Cooldown > 0 {
		list = append(list, "cooling down for "+measured(e.Cooldown))
	}
	if e.Operator != nil {
		list = append(list, operatorFacts(e.Operator.Complete(e.Text))...)
	}
	if e.Text != "" {
		list = append(list, e.Text)
	}
	return strings.Join(list, ", ")
}

// operatorFacts says who carried out an action, and how long its pause is. The texts are not escaped.
func operatorFacts(o events.Operator) []string {
	list := []string{"by " + cmp.Or(o.User, "an operator")}
	if o.Pause > 0 {
		list = append(list, "with a pause of "+duration.Flag(millis(o.Pause)))
	}
	return list
}

// grantFacts describes the details of a grant or an acquire. The texts are not escaped.
func grantFacts(d *events.Details) (list []string) {
	switch {
	case d.ExitCode != 0:
		list = append(list, fmt.Sprintf("failed with exit code %d", d.ExitCode))
	case d.Signal != 0 && d.Outcome == lock.Interrupted.String():
		list = append(list, fmt.Sprintf("interrupted by signal %d", d.Signal))
	case d.Signal != 0:
		list = append(list, fmt.Sprintf("ended by signal %d", d.Signal))
	case d.Outcome == lock.CutShort.String():
		list = append(list, "cut short (warning: its child processes had to be stopped)")
	case d.Outcome != "":
		list = append(list, strings.ReplaceAll(d.Outcome, "_", " "))
	}
	if by := d.ReleasedBy; by != (events.Client{}) {
		list = append(list, "released by "+cmp.Or(by.Client, "another client")+" @ "+by.Address)
	}
	if d.Slots > 1 {
		list = append(list, lockMode(d.Slots))
	}
	if d.Note != "" {
		list = append(list, fmt.Sprintf("note %q", d.Note))
	}
	return list
}

// lockMode describes the slots of a grant or an acquire.
func lockMode(slots uint32) string {
	switch slots {
	case 0, 1:
		return "exclusive"
	case lock.Unlimited:
		return "shared"
	}
	return fmt.Sprintf("%d slots", slots)
}
