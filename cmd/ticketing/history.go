package main

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"net/url"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/api"
)

// maxHistory is the number of events after which history requests no more pages.
const maxHistory = 2000

// timelineSpans are the time ranges that the API supports.
var timelineSpans = []struct {
	name string
	time.Duration
}{{"15m", 15 * time.Minute}, {"1h", time.Hour}, {"24h", 24 * time.Hour}}

func newHistory(p *program) *cobra.Command {
	var (
		since  time.Duration
		client string
	)
	cmd := &cobra.Command{
		Use:     "history [KEY]",
		Short:   "Show who held a lock in the past, and who waited for it",
		GroupID: groupServer,
		Long: `Show what happened to a key: who held it, who waited for it and behind whom, timeouts, expired leases
and forced releases. Without KEY, show everything unusual on the server, such as waits of a second or
more.

The server keeps unusual events for hours, and the last 16 holders of each key. Older grants are only
counted. A cluster remembers them after a change of leader; a single server forgets them when it is
restarted.`,
		Example: `  ticketing history order-42
  ticketing history order-42 --since 15m --json
  ticketing history --client web-3 --since 24h`,
		Args: optionalArg("KEY"),
	}
	fs := cmd.Flags()
	durationVar(fs, &since, "since", time.Hour, "how far to look back, at most 24h")
	textVar(fs, &client, "client", "NAME", "only this client: its name, or its address without the port")
	return remoteCommand(p, cmd, func(ctx context.Context, c *call) error {
		query := url.Values{}
		for _, span := range slices.Backward(timelineSpans) {
			if since > 0 && since <= span.Duration {
				query.Set("since", span.name)
			}
		}
		if !query.Has("since") {
			return usageFault(cmd, fmt.Errorf("invalid --since %s: use a duration up to 24h", since))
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
		if page.Next == "" || len(all.Events) >= maxHistory {
			break
		}
		query.Set("before", page.Next)
	}
	all.From = since.Milliseconds()
	all.Events = slices.DeleteFunc(all.Events, func(e api.TimelineEvent) bool { return e.Ago > all.From })
	all.Minutes = slices.DeleteFunc(all.Minutes, func(m api.Minute) bool { return m.Ago > all.From })
	return all, nil
}

// timelineText returns the output of history without --json. The newest event comes last, as in a log.
func timelineText(t *api.Timeline, now time.Time) string {
	var b strings.Builder
	at := func(ago int64) string { return now.Add(-millis(ago)).Format("15:04:05") }
	if t.CompleteSince < t.From {
		fmt.Fprintf(&b, "The history before %s is incomplete or lost.\n", at(t.CompleteSince))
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
	var sum api.Minute
	for _, m := range t.Minutes {
		sum.Granted, sum.Timeout, sum.Busy, sum.Expired = sum.Granted+m.Granted, sum.Timeout+m.Timeout, sum.Busy+m.Busy, sum.Expired+m.Expired
		sum.MaxWait = max(sum.MaxWait, m.MaxWait)
	}
	longest := int64(sum.MaxWait)
	if sum.MaxWait == math.MaxUint32 { // only the events have longer waits
		for i := range t.Events {
			longest = max(longest, t.Events[i].Waited)
		}
	}
	if len(t.Minutes) > 0 {
		fmt.Fprintf(&b, "\nin total: %d granted, %d expired, %d timed out, %d rejected; the longest wait took %s\n",
			sum.Granted, sum.Expired, sum.Timeout, sum.Busy, roundedToMillis(longest))
	}
	return b.String()
}

// details returns the last column of an event: waiting time, time held and text.
func details(e *api.TimelineEvent) string {
	var list []string
	if e.Waited > 0 {
		text := "waited " + roundedToMillis(e.Waited)
		if h := cmp.Or(e.Holder, e.CooldownAfter); h != nil {
			if text += " for "; e.Holder == nil {
				text += "the cooldown after "
			}
			text += cmp.Or(h.Client, h.Address, "token "+h.Token)
		}
		list = append(list, text)
	}
	if e.HeldFor > 0 {
		list = append(list, "held for "+roundedToMillis(e.HeldFor))
	}
	if e.Cooldown > 0 {
		list = append(list, "cooling down for "+roundedToMillis(e.Cooldown))
	}
	if e.Text != "" {
		list = append(list, e.Text)
	}
	return strings.Join(list, ", ")
}

// roundedToMillis is like rounded, but shows durations below one second in milliseconds.
func roundedToMillis(ms int64) string {
	if ms < 1000 {
		return millis(ms).String()
	}
	return rounded(ms)
}
