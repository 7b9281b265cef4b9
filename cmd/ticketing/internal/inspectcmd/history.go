package inspectcmd

import (
	"cmp"
	"context"
	"maps"
	"net/url"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
)

// maxHistory is the number of events after which history requests no more pages.
const maxHistory = 2000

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

// historyFilter returns the parameters that select the keys and clients.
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
	return c.Show(historyJSON{single, pileUps}, timelineText(&both, both.Now.Time()))
}

// historyReader reads the timeline of a range.
type historyReader struct {
	remote   *admincli.Remote
	filter   url.Values
	now      time.Time // by the server's clock
	from, to time.Time
}

// openHistory resolves a range by the server's clock.
func openHistory(ctx context.Context, r *admincli.Remote, filter url.Values, when *timeRange) (*historyReader, error) {
	query := maps.Clone(filter)
	query.Set("since", "15m")
	var latest apitypes.Timeline
	if err := r.Get(ctx, "/timeline", query, &latest); err != nil {
		return nil, err
	}

	h := &historyReader{remote: r, filter: filter, now: latest.Now.Time()}
	var err error
	h.from, h.to, err = when.resolve(h.now)
	return h, err
}

// read returns all pages as one.
func (h *historyReader) read(ctx context.Context, group bool) (apitypes.Timeline, error) {
	query := maps.Clone(h.filter)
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

// addPages adds the events of the further pages.
func (h *historyReader) addPages(ctx context.Context, query url.Values, all *apitypes.Timeline) error {
	for all.Next != "" && len(all.Events) < maxHistory {
		var page apitypes.Timeline
		query.Set("before", all.Next)
		if err := h.remote.Get(ctx, "/timeline", query, &page); err != nil {
			return err
		}
		all.Events, all.Next = append(all.Events, page.Events...), page.Next
	}
	return nil
}
