package notify

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/telemetry/jobs/runs"
)

// maxLinkedRuns is how many runs are kept for one problem: the first, which PagerDuty shows on the incident, and the newest.
const maxLinkedRuns = 5

// runOf returns the run that a page of the console shows.
func runOf(page string) (id runs.ID, isRun bool) {
	text, isRun := strings.CutPrefix(page, "run?")
	query, errQuery := url.ParseQuery(text)
	token, errToken := strconv.ParseUint(query.Get("token"), 10, 64)
	return runs.ID{Key: query.Get("key"), Token: token}, isRun && errQuery == nil && errToken == nil
}

// pagesBefore returns the pages of runs to which the problem's events link, once an event with another page follows.
func (p *problem) pagesBefore(next string) []string {
	_, isRun := runOf(p.Last.Page)
	if !isRun || p.Last.Page == next || slices.Contains(p.Earlier, p.Last.Page) {
		return p.Earlier
	}
	pages := append(slices.Clone(p.Earlier), p.Last.Page)
	if len(pages) >= maxLinkedRuns {
		return slices.Delete(pages, 1, 2)
	}
	return pages
}

// linkedRuns returns the runs to which the open problems link.
func (l *ledger) linkedRuns() (ids []runs.ID) {
	for _, p := range l.Open {
		for _, page := range append([]string{p.Last.Page}, p.Earlier...) {
			if id, isRun := runOf(page); isRun {
				ids = append(ids, id)
			}
		}
	}
	return sortedRuns(ids)
}

func sortedRuns(ids []runs.ID) []runs.ID {
	slices.SortFunc(ids, func(a, b runs.ID) int { return cmp.Or(cmp.Compare(a.Token, b.Token), strings.Compare(a.Key, b.Key)) })
	return slices.Compact(ids)
}

// linkKeeper passes on the runs to which the open problems of all receivers link.
type linkKeeper struct {
	keep func([]runs.ID)
	from map[string]*snapshot // by receiver; nil before the first call of keep
	kept []runs.ID
}

// update calls keep if the runs have changed. They are unknown until each sender has read its file.
func (k *linkKeeper) update(senders map[string]*sender) {
	from := make(map[string]*snapshot, len(senders))
	for name, s := range senders {
		from[name] = s.published.Load()
		if from[name] == nil {
			return
		}
	}
	isFirst := k.from == nil
	if !isFirst && maps.Equal(from, k.from) {
		return
	}

	var ids []runs.ID
	for _, published := range from {
		ids = append(ids, published.linked...)
	}
	ids = sortedRuns(ids)
	if isFirst || !slices.Equal(ids, k.kept) {
		k.keep(ids)
	}
	k.from, k.kept = from, ids
}

// SavedLinks returns the runs to which open problems linked when the server stopped. The server needs them before it loads
// its runs. A file that can't be read is skipped: its sender reports that.
func SavedLinks(filePrefix string, receivers []config.Target) (ids []runs.ID) {
	for _, r := range receivers {
		_, cluster, _ := readLedgers(filePrefix + r.Name)
		ids = append(ids, cluster.linkedRuns()...)
	}
	return sortedRuns(ids)
}
