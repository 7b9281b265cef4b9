package inspectcmd

import (
	"cmp"
	"context"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

// maxHistory is the number of events after which history requests no more pages.
const maxHistory = 2000

const oldHistoryNote = "The server is older than 0.4.0. It knows neither pile-ups nor the causes of waits, and doesn't say which events it left out.\n"

const noJournalNote = "The server is older than 0.7.0. It knows only the last 16 holders of recently used keys, and doesn't count failed tries.\n"

// timelineSpans are the time ranges that the API supports.
var timelineSpans = []struct {
	name string
	time.Duration
}{{"15m", 15 * time.Minute}, {"1h", time.Hour}, {"24h", 24 * time.Hour}, {"7d", 7 * 24 * time.Hour}, {"30d", 30 * 24 * time.Hour}}

// historyJSON is the output of history --json. Its events have each wait.
type historyJSON struct {
	apitypes.Timeline
	PileUps []apitypes.TimelineEvent `json:"pile_ups,omitempty"`
}

func newHistory(p *cli.Program) *cobra.Command {
	var (
		when   timeRange
		client string
	)
	cmd := &cobra.Command{
		Use:   "history [KEY]",
		Short: "Show who held a lock in the past, and who waited for it",
		Args:  cli.OptionalArg("KEY"),
	}
	fs := cmd.Flags()
	when.add(fs)
	cli.TextVar(fs, &client, "client", "NAME", "show only clients with this name or IP address; * matches any text")
	return admincli.Command(p, cmd, func(ctx context.Context, c *admincli.Call) error {
		if _, _, err := when.resolve(time.Now()); err != nil {
			return cli.UsageFault(cmd, err)
		}
		when.warn(p.Stderr)
		h, err := openHistory(ctx, c.Remote, historyFilter(c.Args, client), &when)
		if err != nil {
			return err
		}
		return showHistory(ctx, c, h)
	})
}

// historyFilter returns the parameters that select the keys and clients. It uses those that older servers reject only if it must.
func historyFilter(keys []string, client string) url.Values {
	filter := url.Values{}
	for _, key := range keys {
		if grouping.IsPattern(key) {
			filter.Set("match", key)
		} else {
			filter.Set("key", key)
		}
	}
	unnamed := grouping.ProgramOf(lock.Holder{})
	switch {
	case grouping.IsPattern(client), client == unnamed:
		filter.Set("program", client)
	case client != "":
		filter.Set("client", client)
	}
	return filter
}

func showHistory(ctx context.Context, c *admincli.Call, h *historyReader) error {
	if h.isOld() {
		all, err := h.read(ctx, false)
		if err != nil {
			return err
		}
		return c.Show(all, oldHistoryNote+timelineText(&all, h.now))
	}

	grouped, err := h.read(ctx, true)
	if err != nil {
		return err
	}
	if len(h.filter) == 0 && !c.AsJSON {
		hint := c.Hints.Complete(waitersHint(grouped.Events, h.now))
		return c.Show(nil, historyText(&grouped, grouped.Now.Time(), foldedTable(foldByKey))+hint)
	}

	single, err := h.read(ctx, false)
	if err != nil {
		return err
	}
	pileUps := slices.DeleteFunc(grouped.Events, func(e apitypes.TimelineEvent) bool { return e.PileUp == nil })
	for i := range pileUps {
		pileUps[i].Ago = max(0, single.Now-pileUps[i].At)
	}
	if single.Next != "" { // it doesn't reach further back
		oldest := single.Events[len(single.Events)-1].Ago
		pileUps = slices.DeleteFunc(pileUps, func(e apitypes.TimelineEvent) bool { return e.Ago > oldest })
	}
	both := single
	both.Events = slices.Concat(pileUps, single.Events)
	slices.SortStableFunc(both.Events, func(a, b apitypes.TimelineEvent) int { return cmp.Compare(a.Ago, b.Ago) })
	text := timelineText(&both, both.Now.Time())
	if !both.Journal {
		text = noJournalNote + text
	}
	return c.Show(historyJSON{single, pileUps}, text)
}

// historyReader reads the timeline of a range.
type historyReader struct {
	remote   *admincli.Remote
	filter   url.Values
	span     string            // the shortest of timelineSpans that contains the range
	first    apitypes.Timeline // the first page of span
	now      time.Time         // by the server's clock, if it tells that
	from, to time.Time
}

// openHistory asks in the way that all releases understand. The answer shows what else the server can do.
func openHistory(ctx context.Context, r *admincli.Remote, filter url.Values, when *timeRange) (*historyReader, error) {
	h := &historyReader{remote: r, filter: filter, now: time.Now()}
	var err error
	h.from, h.to, err = when.resolve(h.now)
	if err != nil {
		return nil, err
	}
	for _, span := range slices.Backward(timelineSpans) {
		if h.now.Sub(h.from) <= span.Duration {
			h.span = span.name
		}
	}
	query := maps.Clone(filter)
	query.Set("since", h.span)
	if err := r.Get(ctx, "/timeline", query, &h.first); err != nil {
		if admincli.IsUnknownParameter(err) {
			return nil, cli.NewFault(exitcode.Error, err, "The server is older than 0.8.0, and can't search for a pattern.",
				"Name one key or client, or upgrade all nodes. To find the matching keys, run: ticketing locks list --past --match PATTERN")
		}
		return nil, err
	}
	if h.isOld() {
		return h, nil
	}

	h.now = h.first.Now.Time()
	h.from, h.to, err = when.resolve(h.now)
	return h, err
}

// isOld reports whether the server is of a release up to 0.3.0, which takes neither from and to nor group.
func (h *historyReader) isOld() bool { return h.first.Now == 0 }

// read returns all pages as one.
func (h *historyReader) read(ctx context.Context, group bool) (apitypes.Timeline, error) {
	query := maps.Clone(h.filter)
	if h.isOld() {
		query.Set("since", h.span)
		return h.readOld(ctx, query)
	}

	query.Set("from", unixMillis(h.from))
	if h.to.Before(h.now) {
		query.Set("to", unixMillis(h.to))
	}
	if group {
		query.Set("group", "1")
	}
	var all apitypes.Timeline
	if err := h.remote.Get(ctx, "/timeline", query, &all); err != nil {
		return all, err
	}
	err := h.addPages(ctx, query, &all)
	for i := range all.Events {
		all.Events[i].Ago = max(0, all.Now-all.Events[i].At)
	}
	return all, err
}

// readOld cuts the range out of a longer one.
func (h *historyReader) readOld(ctx context.Context, query url.Values) (apitypes.Timeline, error) {
	all := h.first
	all.From, all.To = units.MillisOf(h.now.Sub(h.from)), units.MillisOf(h.now.Sub(h.to))
	if all.To > 0 {
		all.Events, all.Next = []apitypes.TimelineEvent{}, strconv.FormatInt(h.to.UnixMicro(), 10)
	}
	if err := h.addPages(ctx, query, &all); err != nil {
		return all, err
	}

	all.Events = slices.DeleteFunc(all.Events, func(e apitypes.TimelineEvent) bool { return e.Ago > all.From })
	all.Minutes = slices.DeleteFunc(all.Minutes, func(m apitypes.Minute) bool { return m.Ago >= all.From+units.MillisOf(time.Minute) || m.Ago < all.To })
	all.Outages = slices.DeleteFunc(all.Outages, func(o apitypes.Outage) bool {
		return o.To < units.UnixMillis(h.from) || all.To > 0 && o.From > units.UnixMillis(h.to)
	})
	switch counted := all.Totals; {
	case counted != nil:
		all.Totals = apitypes.TotalsOf(all.Minutes, all.From, counted.Since)
		all.Totals.Program = counted.Program
	case len(all.Minutes) > 0: // from a server before 0.3.0
		all.Totals = apitypes.TotalsOf(all.Minutes, all.From, all.Minutes[len(all.Minutes)-1].Ago)
	}
	return all, nil
}

// addPages adds the events of the further pages.
func (h *historyReader) addPages(ctx context.Context, query url.Values, all *apitypes.Timeline) error {
	for all.Next != "" {
		n := len(all.Events)
		if h.isOld() && n > 0 && all.Events[n-1].Ago > all.From { // further pages have only older events
			all.Next = ""
			break
		}
		if n >= maxHistory {
			break
		}

		var page apitypes.Timeline
		query.Set("before", all.Next)
		if err := h.remote.Get(ctx, "/timeline", query, &page); err != nil {
			return err
		}
		all.Events, all.Next = append(all.Events, page.Events...), page.Next
	}
	return nil
}
