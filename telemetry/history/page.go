package history

import (
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

// page returns the first events before a Unix time, or 0, and that time for the next page, if there is one.
func page(all []Event, before int64, limit int) (_ []Event, more units.Micros) {
	if before > 0 {
		all = slices.DeleteFunc(all, func(e Event) bool { return e.At >= units.Micros(before) })
	}
	n := min(max(limit, 1), len(all))
	for n > 0 && n < len(all) && all[n].At == all[n-1].At {
		n++ // keep events of the same time on one page
	}
	if n < len(all) {
		more = all[n-1].At
	}
	return all[:n], more
}

// A pager finds a page among entries that arrive in any order. It keeps about two pages of them.
type pager struct {
	before units.Micros // as in a Query
	limit  int
	kept   []Event
	cut    int          // the length of kept after the last trim
	more   units.Micros // Unix time before which entries are on a later page; 0 until one is known to follow
}

// mayTake reports whether the entries that are made from some events can change the page.
func (p *pager) mayTake(list []Event) bool {
	for i := range list {
		if e := &list[i]; max(e.At, e.ended()) >= p.more {
			return true
		}
	}
	return false
}

func (p *pager) add(entries []Event) {
	for i := range entries {
		e := &entries[i]
		isOnEarlierPage := p.before > 0 && e.At >= p.before
		if !isOnEarlierPage && e.At >= p.more {
			p.kept = append(p.kept, *e)
		}
	}
	if len(p.kept) > 2*max(p.limit, p.cut) {
		p.trim()
	}
}

func (p *pager) trim() {
	slices.SortFunc(p.kept, newestFirst)
	kept, more := page(p.kept, 0, p.limit)
	p.kept, p.cut, p.more = kept, len(kept), max(p.more, more)
}

// events is like page, for all entries that were added.
func (p *pager) events() (_ []Event, more units.Micros) {
	p.trim()
	return p.kept, p.more
}
